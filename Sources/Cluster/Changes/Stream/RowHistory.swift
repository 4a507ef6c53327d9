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

  func add(_ version: VersionReader.Version, to window: Window) async throws(SQLError) {
    // Steps come newest first, so each waits for the row of the next one.
    var step: RowStep?
    var new = try leaf.row(version.row)
    var age: UInt32 = 0
    func add(over old: Row?) async throws(SQLError) {
      let place = step.map {
        StepPlace(time: version.time, transaction: $0.transaction, number: $0.number, isRecorded: true)
      }
      try await window.add(
        old: old, new: new, of: leaf, key: version.key, at: place ?? floor ?? StepPlace(time: version.time), step,
        age: age)
      age += 1
      new = old
    }
    var page: VersionReader.Version? = version
    pages: while let current = page, !window.isFull {
      guard let steps = try? RowStep.all(in: current.steps, own: version.row) else { throw Window.damage }
      for (earlier, row) in steps {
        if step != nil { try await add(over: try leaf.row(row)) }
        let isFolded = floor.map { earlier.number <= $0.number || earlier.isInternal && conversion != nil } ?? false
        step = isFolded ? nil : earlier
        if isFolded { break pages }
      }
      page = try await reader.moreSteps(of: current)
    }
    guard let conversion else { return try await add(over: try leaf.row(version.former)) }
    try await add(over: try conversion.row(version.former) { window.stop(at: version.time, by: $0) })
  }
}
