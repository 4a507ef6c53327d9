import Expressions
import Keys
import Operations
import Plan
import Runtime
import Schema
import Values

/// INSERT, UPDATE, DELETE or MERGE under way.
protocol WriteOperator: AnyObject {
  /// Writes the next rows.
  /// - Returns: false once it has written the last one, and queued its statement triggers.
  func advance() async throws(SQLError) -> Bool
}

/// How many rows a write has changed, and what RETURNING has made of them.
final class WriteOutput {
  private(set) var count = 0
  private let what: String
  private let limits: ExecutionLimits
  /// Nil until a row is returned.
  private(set) var rows: GrowingRows?

  init(_ what: String, _ limits: ExecutionLimits) {
    self.what = what
    self.limits = limits
  }

  var pieces: [KeptRows] { rows?.pieces ?? [] }

  /// Counts changed rows that return nothing.
  func add(count: Int) { self.count += count }

  /// Counts changed rows, and keeps what they return.
  func append(_ returned: [Row]) async throws(SQLError) {
    count += returned.count
    if returned.isEmpty { return }
    let kept = rows ?? GrowingRows(what, limits)
    rows = kept
    if !kept.add(returned[...]) { try await kept.spill() }
  }

  /// Takes the rows that tablets have changed.
  func append(_ result: MutationResult) async throws(SQLError) {
    if result.returned.isEmpty { add(count: result.affectedCount) } else { try await append(result.returned) }
  }
}

/// A table of WITH that changes data. The change runs as far as its readers need rows.
final class WrittenRows {
  private let output: WriteOutput
  /// Nil at its end.
  private var write: (any WriteOperator)?
  /// A change cannot go on after an error, so later readers get the same one.
  private var failure: SQLError?
  let changedTable: TableID
  /// Whether a caller is waiting for its next rows.
  private(set) var isRunning = false

  init(_ part: CompiledWrites.Part, named name: String, _ executor: Executor) throws(SQLError) {
    changedTable =
      switch part {
      case .insert(let insert): insert.table.id
      case .change(let change): change.table.id
      }
    output = WriteOutput("WITH \(name)", executor.limits)
    write = try executor.writeOperator(part, output: output)
  }

  var reader: any Operator {
    var position = 0
    return AwaitedRows(rows: { [self] () throws(SQLError) in
      while position == output.rows?.count ?? 0, write != nil { try await advance() }
      guard let kept = output.rows, position < kept.count else { return nil }
      let rows = try await kept.rows(from: position)
      position += rows.count
      return rows
    })
  }

  var changedCount: Int { output.count }

  func complete() async throws(SQLError) {
    while write != nil { try await advance() }
  }

  private func advance() async throws(SQLError) {
    if let failure { throw failure }
    isRunning = true
    defer { isRunning = false }
    do throws(SQLError) {
      if try await write?.advance() == false { write = nil }
    } catch {
      failure = error
      throw error
    }
  }
}

/// The keys that one command has changed in a table. A command changes a row once.
final class ChangedKeys {
  /// Where the rows were that it has updated or deleted.
  private var former: SmallSet<[UInt8]> = []
  /// Where the rows are that it has inserted or updated.
  private var present: SmallSet<[UInt8]> = []
  /// What it has made of the rows that another transaction had changed first.
  private(set) var followed: [[UInt8]: Row] = [:]
  private var byteCount = 0
  private let memory: MemoryShare

  private static let bytesPerKey = 64

  init(_ limits: ExecutionLimits) { memory = MemoryShare(of: limits.memory) }

  /// Whether a row that the command has found at this key is one that it has changed since.
  func hasChanged(_ key: [UInt8]) -> Bool { former.contains(key) || present.contains(key) }

  /// Whether the row that is at this key now is the command's own work.
  func hasWritten(_ key: [UInt8]) -> Bool { present.contains(key) }

  func note(former key: [UInt8]) throws(SQLError) {
    if former.insert(key) { try count(key) }
  }

  func note(present key: [UInt8]) throws(SQLError) {
    if present.insert(key) { try count(key) }
  }

  func note(followed row: Row, at key: [UInt8]) throws(SQLError) {
    followed[key] = row
    try count(key, with: row.sizeEstimate)
  }

  private func count(_ key: [UInt8], with bytes: Int = 0) throws(SQLError) {
    byteCount += key.count + bytes + Self.bytesPerKey
    guard memory.holds(byteCount) else { throw .tooMuchMemory("The keys that a statement has changed", memory) }
  }
}
