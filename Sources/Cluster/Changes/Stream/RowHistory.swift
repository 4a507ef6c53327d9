import Keys
import MVCC
import Schema
import Values

/// Adds to a window what one commit has done to the rows of a leaf.
struct RowHistory {
  let leaf: Leaf
  let reader: VersionReader
  /// Set where the transaction has changed the table, so that its earlier steps have other columns. These count as one step at this
  /// place. So does a version without steps.
  var floor: StepPlace?
  /// For the rows from before the commit, where their definition was another one.
  var conversion: RowConversion?
  /// Set where the transaction has renamed the table: the leaf of the steps before that statement.
  var former: (leaf: Leaf, until: UInt32)?

  func add(_ version: VersionReader.Version, to window: Window) async throws(SQLError) {
    let old = try row(before: version, window)
    let new = try await addSteps(of: version, over: old, to: window)
    try await window.add(old: old, new: new, of: leaf, key: version.key, at: floor ?? StepPlace(time: version.time))
  }

  /// Adds the steps behind the floor.
  /// - Parameter first: the row before the commit.
  /// - Returns: the row before these steps.
  func addSteps(of version: VersionReader.Version, over first: Row?, to window: Window) async throws(SQLError) -> Row? {
    // Steps come newest first, so each waits for the row of the next one.
    var waiting: RowStep?
    var new = try leaf.row(version.row)
    var age: UInt32 = 0
    func add(_ step: RowStep, over old: Row?) async throws(SQLError) {
      let place = StepPlace(time: version.time, transaction: step.transaction, number: step.number, isRecorded: true)
      let named = former.flatMap { step.number < $0.until ? $0.leaf : nil } ?? leaf
      try await window.add(old: old, new: new, of: named, key: version.key, at: place, step, age: age)
      age += 1
      new = old
    }
    var page: VersionReader.Version? = version
    while let current = page, !window.isFull {
      guard let steps = try? RowStep.all(in: current.steps, own: version.row) else { throw Window.damage }
      for (step, row) in steps {
        if let waiting { try await add(waiting, over: try leaf.row(row)) }
        if let floor, step.number <= floor.number || step.isInternal { return new }
        waiting = step
      }
      page = try await reader.moreSteps(of: current)
    }
    if let waiting { try await add(waiting, over: first) }
    return new
  }

  private func row(before version: VersionReader.Version, _ window: Window) throws(SQLError) -> Row? {
    guard let conversion else { return try leaf.row(version.former) }
    return try conversion.row(version.former) { window.stop(at: version.time, by: $0) }
  }
}
