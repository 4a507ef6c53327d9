import Keys
import MVCC
import Operations
import Schema
import Storage
import Values

/// One statement at the leader of one tablet. It has the steps of every write and every locking read: lock, compare with the snapshot,
/// evaluate and keep.
///
/// No step waits. One that cannot go on throws an ``Obstacle``, and its caller decides what follows: a request waits or answers,
/// and a call (``HeldTablet``) or a program (``ProgramRun``) gives up with nothing done.
struct Evaluation {
  let leader: TabletLeader
  let store: any Store
  /// Nil for a write outside of transactions.
  let context: TransactionContext?
  /// Also nil before a transaction's first statement in this tablet.
  var transaction: OpenTransaction?
  /// Names the statement's locks. No owner has the number 0, which stands for a transaction that the leader does not know yet.
  var owner: LockTable.Owner

  /// The newest versions of some rows, with the transaction's own writes and those that are not applied yet.
  func reader(of keys: [[UInt8]], _ codec: RowCodec) -> RowReader {
    RowReader(store: store, codec: codec, historyCutoff: .zero, overlay: leader.overlay(over: keys, of: transaction))
  }

  func target(_ relation: TableID, version: UInt32) throws(Obstacle) -> WriteTarget {
    switch leader.target(of: relation, version: version, in: context) {
    case .success(let target): return target
    case .failure: throw .schema
    }
  }

  /// The rows of a read, if the loop can find them all in a moment.
  func fewRows(of read: TableRead, at time: HybridTime) throws(Obstacle) -> [Row] {
    guard let rows = leader.fewRows(of: read, at: time, in: context) else { throw .needsRequest }
    return rows
  }

  /// Has the transaction commit these documents, which are of one relation.
  func keep(_ documents: [DocumentWrite], of table: TableID, version: UInt32, in storage: StorageID) {
    guard let transaction, let context, !documents.isEmpty else { return }
    transaction.note(writing: table, version: version, in: storage, statement: context.statement)
    transaction.add(documents, statement: context.statement, tellsDeletes: leader.tellsDeletes)
  }
}

extension Evaluation {
  /// Nil where the replica has no store now.
  init?(of operation: WriteOperation, at leader: TabletLeader) {
    guard let store = leader.tablet.store else { return nil }
    self.init(of: operation, at: leader, reading: store)
  }

  init(of operation: WriteOperation, at leader: TabletLeader, reading store: any Store) {
    self.init(
      leader: leader, store: store, context: operation.request.transaction, transaction: operation.transaction,
      owner: operation.owner)
  }
}

/// Why a statement cannot go on at a leader now.
package enum Obstacle: Error {
  /// Another transaction holds or awaits one of its keys, or the write of the last holder is not applied yet.
  case lock
  /// One of its rows has changed since its snapshot.
  case newerRow
  /// Some of its keys lie in another tablet.
  case otherTablet
  /// A bulk write is on its way to its keys.
  case bulkWrite
  /// The relation has another version, or a transaction is changing it.
  case schema
  /// It would pass a limit on locks.
  case limit(SQLError)
  /// It is too large or too costly for one turn of the loop, or it fails. A request evaluates it in steps, and reports the error.
  case needsRequest
}

/// What has become of a call of a ``HeldTablet``. Unless it is done, it has had no effect.
package enum CallOutcome {
  case done(MutateAnswer)
  case blocked(Obstacle)

  @inline(__always)
  init(_ call: () throws(Obstacle) -> MutateAnswer) {
    do { self = .done(try call()) } catch { self = .blocked(error) }
  }
}
