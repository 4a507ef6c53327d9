import Backups
import KeyValueLayer
import Keys
import Node
import Operations
import Runtime
import Schema
import Transactions
import Values

/// How far a standby has followed. It is one row, as JSON, which commits together with the rows that it stands for.
struct Position: Codable, Sendable, Equatable {
  enum State: Codable, Sendable, Equatable {
    case following
    /// The cluster was the source, and has ended its writes for a planned switch or a rewind.
    case stopped(id: UInt64)
    /// No follower commits any more.
    case promoted(Takeover?)
  }

  var state: State
  /// The lineage of the other cluster.
  var source: UInt64
  /// The source's raw hybrid time; nil before the first copy has ended.
  var time: UInt64?
  /// When the standby asked for that time: microseconds of its own clock.
  var asked: UInt64 = 0
  /// True where the source's timeline has that time.
  var isRecorded: Bool?

  var recordedTime: HybridTime? { isRecorded == true ? time.map(HybridTime.init) : nil }

  init(_ state: State, source: UInt64) { (self.state, self.source) = (state, source) }
}

struct PositionStore: Sendable {
  let node: NodeCore

  /// Nil where the command that made the cluster a standby has not ended.
  func read(deadline: Deadline? = nil) async throws -> Position? {
    let table = try table(in: node.gateway.catalog)
    let read = table.read([1], of: .points([try key(in: table)]), where: nil)
    let rows = try await node.gateway.read(read, deadline: deadline).all()
    return try Self.position(in: rows.first?.first)
  }

  /// The last step before a commit, so that no transaction holds the row's lock while it waits for the source.
  /// - Throws: `SQLError.positionMoved` unless the row is as expected.
  func replace(_ old: Position?, by new: Position?, in transaction: any Transaction) async throws {
    let (table, keys) = (try table(in: node.gateway.catalog), KeyValueTransaction(transaction, deadline: nil))
    let (key, row): ([UInt8], Row) = (try key(in: table), [.int2(1), .bytes(try new.json)])
    let found = try await keys.lock([key], in: table, RowLocking(strength: .update, policy: .wait), seeing: .newest)
    guard try Self.position(in: found[key]?[1]) == old else { throw SQLError.positionMoved }
    var batch = WriteBatch()
    if found.isEmpty { batch.insert([row], into: table) } else { batch.put([row], into: table) }
    try await keys.write(batch)
  }

  /// - Parameter decide: runs again where a follower has moved the position meanwhile.
  @discardableResult
  func change(_ decide: (Position?) async throws -> Position) async throws -> Position {
    var attempt = 1
    while true {
      let old = try await read()
      let new = try await decide(old)
      do {
        if new != old { try await node.transact { try await replace(old, by: new, in: $0) } }
        return new
      } catch let error as SQLError where error.state == .serializationFailure && attempt < 20 {
        attempt += 1
      }
    }
  }

  private func table(in catalog: CatalogSnapshot) throws(SQLError) -> TableDescriptor {
    guard let table = catalog.tables[.standbyPosition] else { throw .refusal("this cluster is not a standby") }
    return table
  }

  private func key(in table: TableDescriptor) throws(SQLError) -> [UInt8] {
    try table.documentKey(keyValues: [.int2(1)])
  }

  private static func position(in value: Datum?) throws(SQLError) -> Position? {
    guard case .bytes(let json)? = value else { return nil }
    return try Position(json: json)
  }
}

extension SQLError {
  static var positionMoved: SQLError {
    SQLError(.serializationFailure, "the standby's position has moved meanwhile").with(.positionMoved)
  }
}

extension NodeCore {
  /// Commits what a body has done, or rolls it back, also where its task is cancelled.
  func transact(_ body: (any Transaction) async throws -> Void) async throws {
    let transaction = gateway.begin(TransactionOptions())
    do {
      try await body(transaction)
      try await transaction.commit(deadline: nil)
    } catch {
      await runtime.spawn { await transaction.rollback() }.value
      throw error
    }
  }
}
