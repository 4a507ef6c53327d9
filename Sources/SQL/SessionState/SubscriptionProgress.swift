import CatalogChanges
import Keys
import Operations
import Schema
import Values

/// How far a subscription has got: its rows of `sys.subscription_progress`.
///
/// They are ordinary rows, so a worker commits them together with the changes that it has applied. The row of the number 0 is about
/// the subscription; each one of a greater number says that a table is copied.
package struct SubscriptionProgress: Sendable {
  /// Behind all transactions that are applied; 0 before the first one.
  package var position = StreamPosition(0)
  /// The snapshot of each copied table, by its number.
  package var copies: [Int64: StreamPosition] = [:]
  /// What the operator has to know, although the worker goes on. It is the `error` of a row of its own.
  package var warning: String?
  private var row: Row = []

  package static let warningNumber: Int64 = -1

  package init() {}

  package enum Column: String, CaseIterable, Sendable {
    case subscription, number, lsn, revision, worker, changes, error
    case workerStart = "worker_start"
    case sendTime = "send_time"
    case receiptTime = "receipt_time"
    case applyErrors = "apply_errors"
    case copyErrors = "copy_errors"
    case errorDetail = "error_detail"
    case errorTime = "error_time"

    fileprivate var type: SQLType {
      switch self {
      case .subscription, .number, .revision, .changes, .workerStart, .applyErrors, .copyErrors: .int8
      case .lsn: SQLType(.lsn)
      case .worker: .int4
      case .error, .errorDetail: .text
      case .sendTime, .receiptTime, .errorTime: .timestampTZ
      }
    }
  }

  /// Of the subscription's own row.
  package subscript(column: Column) -> Datum {
    row.isEmpty ? .null : Column.allCases.firstIndex(of: column).map { row[$0] } ?? .null
  }

  package var error: String? { if case .text(let text) = self[.error] { text } else { nil } }

  /// The session of the worker that may commit, if it still lives.
  package func worker(among sessions: [SessionStatus]) -> SessionStatus? {
    guard case .int4(let processID) = self[.worker], case .int8(let start) = self[.workerStart] else { return nil }
    return sessions.first { $0.processID == processID && Int64(clamping: $0.start) == start }
  }

  // MARK: The table

  private static let name = TableName(schema: "sys", name: "subscription_progress")
  package static let table = "\(name.schema).\(name.name)"

  package static func table(in catalog: CatalogSnapshot) -> TableDescriptor? {
    catalog.table(schema: name.schema, name: name.name)
  }

  /// Of all subscriptions, as it is committed.
  package static func read(from dataPlane: any DataPlane) async throws(SQLError) -> [TableID: SubscriptionProgress] {
    guard let table = table(in: dataPlane.catalog) else { return [:] }
    let read = table.read(Array(table.columns.indices), of: .ranges([table.wholeRange]), where: nil)
    let batches = try await dataPlane.read(read, deadline: nil)
    var all: [TableID: SubscriptionProgress] = [:]
    while let rows = try await batches.next() {
      for row in rows {
        guard case .int8(let object) = row[0], case .int8(let number) = row[1] else { continue }
        let (id, position) = (TableID(UInt32(clamping: object)), StreamPosition(row[2]) ?? StreamPosition(0))
        if number == 0 {
          all[id, default: Self()].row = row
          all[id]?.position = position
        } else if number == warningNumber {
          var other = Self()
          other.row = row
          all[id, default: Self()].warning = other.error
        } else {
          all[id, default: Self()].copies[number] = position
        }
      }
    }
    return all
  }

  /// Outside of any transaction, so that no user owns it.
  package static func createTable(in dataPlane: any DataPlane, deadline: Deadline?) async throws(SQLError) {
    guard dataPlane.catalog.table(schema: name.schema, name: name.name) == nil else { return }
    let columns = Column.allCases.enumerated().map { place, column in
      ColumnDescriptor(
        id: UInt16(place + 1), name: column.rawValue, type: column.type, isNotNull: place < 2, defaultValue: nil)
    }
    let key = PrimaryKey(
      constraintName: "\(name.name)_pkey", hashColumnCount: 0,
      columns: [KeyColumn(column: 0, descending: false), KeyColumn(column: 1, descending: false)])
    let table = NewTable(
      name: name, columns: columns, primaryKey: key, checks: [], sequences: [], sharding: .range(splits: []))
    _ = try await dataPlane.change(.createTable(table, ifNotExists: true), deadline: deadline)
  }

  /// The statement that takes a subscription from its worker, and keeps workers of earlier revisions out.
  package static func fence(_ id: TableID, revision: Int64) -> String {
    """
    INSERT INTO \(table) (subscription, number, lsn, revision, changes, apply_errors, copy_errors)
    VALUES (\(id.rawValue), 0, '0/0', \(revision), 0, 0, 0)
    ON CONFLICT (subscription, number) DO UPDATE SET revision = \(revision), worker = NULL
    """
  }

  package static func removal(of id: TableID) -> String {
    "DELETE FROM \(table) WHERE subscription = \(id.rawValue)"
  }
}
