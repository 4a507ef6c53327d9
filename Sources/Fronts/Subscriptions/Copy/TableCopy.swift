import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Values

/// One transaction that copies a table, or several partitions of one: only the first rows of a table can be loaded in bulk.
///
/// It has a snapshot of its own. An older one would keep the publisher's vacuum back.
final class TableCopy: Sendable {
  struct Part: Sendable {
    var table: TableDescriptor
    /// As `SubscriptionDescriptor.Table.number`.
    var number: Int64

    var name: TableName { TableName(schema: table.schema, name: table.name) }
  }

  private struct Reading {
    var partCount = 1
    var byteCount = 0
    var isAtEndOfPart = false
  }

  private let parts: [Part]
  private let publisher: Publisher
  private let context: WorkerContext
  private let reading = Mutex(Reading())

  /// No further partition joins beyond these. They bound what a failure repeats, and the locks at the publisher.
  private static let joinedMax = (bytes: 1 << 30, parts: 256)

  init(of parts: [Part], from publisher: Publisher, _ context: WorkerContext) {
    self.parts = Array(parts.prefix(Self.joinedMax.parts))
    self.publisher = publisher
    self.context = context
  }

  /// - Returns: how many of the parts it has copied, at least one.
  func run(in session: LocalSession) async throws(SQLError) -> Int {
    let catalog = context.dataPlane.catalog
    let first = parts[0]
    let slot = "\(context.own.slot?.prefix(32) ?? "apus")_copy_\(context.runtime.random.next())"
    let position = try await publisher.beginSnapshot(slot: slot)
    let selection = try await publisher.selection(of: first.name, in: context.own.publications)
    let columns = try TargetTable.columns(of: first.table, named: selection.columns, in: catalog).map(\.name).commas
    try await publisher.beginCopy(of: first.name, "SELECT \(columns) \(selection.clauses)")
    let whole = parts.count > 1 ? first.table.partition.flatMap { catalog.tables[$0.table] } : nil
    let target = whole.map { TableName(schema: $0.schema, name: $0.name) } ?? first.name
    try await session.run("BEGIN")
    try await session.run("COPY \(target.quoted) \(columns.isEmpty ? "" : "(\(columns)) ")FROM STDIN") {
      () throws(SQLError) in try await self.nextRows(of: columns)
    }
    let count = reading.withLock { $0.partCount }
    try await context.progress(in: session).store(copies: parts.prefix(count).map(\.number), at: position)
    try await session.run("COMMIT")
    try await publisher.dropSlot(slot)
    return count
  }

  /// At their end, it frees the publisher's locks: sorting the rows and building the indexes may still take long.
  private func nextRows(of columns: String) async throws(SQLError) -> [UInt8]? {
    while true {
      let state = reading.withLock { $0 }
      if state.isAtEndOfPart {
        guard state.partCount < parts.count, state.byteCount < Self.joinedMax.bytes else { break }
        let name = parts[state.partCount].name
        let selection = try await publisher.selection(of: name, in: context.own.publications)
        try await publisher.beginCopy(of: name, "SELECT \(columns) \(selection.clauses)")
        reading.withLock { $0.partCount += 1 }
      }
      let (bytes, isLast) = try await publisher.copyData()
      reading.withLock {
        $0.byteCount += bytes.count
        $0.isAtEndOfPart = isLast
      }
      if !bytes.isEmpty { return bytes }
    }
    try await publisher.endSnapshot()
    return nil
  }
}
