import Batches
import Coding
import Keys
import MVCC
import Operations
import Schema
import Values

/// A mutation for one tablet, as its leader gets it.
package struct MutateRequest: Sendable {
  package var tablet: TabletID
  package var id: RequestID
  /// The gateway has its answer for every sequence below this and will not retry it.
  package var floor: UInt64
  package var payload: Payload
  /// Nil for a write that is a transaction of its own.
  package var transaction: TransactionContext?

  /// Set where the request is all of a statement (`LeaderWrite`).
  package var whole: Whole?

  package struct Whole: Sendable {
    /// The gateway's: a leader that is behind may not know all that depends on the table.
    package var catalogVersion: UInt64
    package var keySource: TableRead?
    package var program: (any WriteProgram)?
    /// Set where the host has found that it takes too long, or cannot run its program.
    package internal(set) var mustDecline = false

    package init(catalogVersion: UInt64, keySource: TableRead? = nil, program: (any WriteProgram)? = nil) {
      (self.catalogVersion, self.keySource, self.program) = (catalogVersion, keySource, program)
    }
  }

  /// Boxed, as a request is copied many times on its way.
  package indirect enum Payload: Sendable {
    case rows(TableMutation)
    /// Locks rows and reads them: the rows are the answer's `returned`. Within a transaction only.
    case lock(TableRead, RowLocking)
    /// Only takes locks, for the program of a whole statement.
    case hold(HeldKeys)
    /// Documents already made (the catalog's own writes).
    case documents([DocumentWrite])
    /// Mutations that the tablet carries out in this order, each as a request of its own. Within a transaction only.
    case entries([EntryChange])
    /// A bulk write. Outside of transactions only.
    case run(Ingestion)
  }

  package struct EntryChange: Sendable {
    package var id: RequestID
    package var mutation: TableMutation
    package init(id: RequestID, mutation: TableMutation) {
      self.id = id
      self.mutation = mutation
    }
  }

  package init(
    tablet: TabletID, id: RequestID, floor: UInt64, payload: Payload, whole: Whole? = nil,
    transaction: TransactionContext? = nil
  ) {
    self.whole = whole
    self.tablet = tablet
    self.id = id
    self.floor = floor
    self.payload = payload
    self.transaction = transaction
  }
}

extension MutateRequest.Payload {
  /// Nil unless it takes `ProxyLocks`.
  package var proxyLocks: HeldKeys? { if case .hold(let held) = self, !held.proxyRanges.isEmpty { held } else { nil } }

  /// The same of other rows.
  package func restricted(to selection: KeySelection) -> Self {
    if case .lock(var read, let locking) = self {
      read.selection = selection
      return .lock(read, locking)
    }
    if case .hold(var held) = self, case .points(let keys) = selection {
      held.keys = keys
      return .hold(held)
    }
    guard case .rows(var mutation) = self else { return self }
    switch mutation.mutation {
    case .insert: break
    case .update(_, let filter, let assignments): mutation.mutation = .update(selection, filter: filter, assignments)
    case .delete(_, let filter): mutation.mutation = .delete(selection, filter: filter)
    }
    return .rows(mutation)
  }
}

extension MutateRequest {
  /// The table whose rows it is about, as the gateway knows it; nil for documents that are no rows.
  var table: (id: TableID, version: UInt32)? { payload.table }

  /// Where the rows have to be looked for before they can be locked; nil where the request names them.
  package var searchedSelection: KeySelection? {
    switch payload {
    case .documents, .entries, .hold, .run: nil
    case .lock(let read, _): read.selection
    case .rows(let mutation):
      switch mutation.mutation {
      case .insert, .update(.points, _, _), .delete(.points, _): nil
      case .update(let ranges, _, _), .delete(let ranges, _): ranges
      }
    }
  }
}

extension MutateRequest.Payload {
  var table: (id: TableID, version: UInt32)? {
    switch self {
    case .documents, .entries: nil
    case .run(let ingestion): (ingestion.relation, ingestion.version)
    case .rows(let mutation): (mutation.table, mutation.schemaVersion)
    case .lock(let read, _): (read.table, read.schemaVersion)
    case .hold(let held): (held.table, held.schemaVersion)
    }
  }
}

/// A read of one tablet's part of a `TableRead`, one batch at a time.
package struct ReadRequest: Sendable {
  package var tablet: TabletID
  package var read: TableRead
  /// Nil on the first batch of a read of one tablet: the leader picks its safe time. Otherwise the statement's time.
  package var time: HybridTime?
  /// Where the last batch stopped.
  package var resume: [UInt8]?
  package var maxRows: Int
  package var maxBytes: Int
  /// The reading transaction, if it has written here.
  package var transaction: TransactionReference?

  package init(
    tablet: TabletID, read: TableRead, time: HybridTime?, resume: [UInt8]?, maxRows: Int, maxBytes: Int,
    transaction: TransactionReference? = nil
  ) {
    self.transaction = transaction
    self.tablet = tablet
    self.read = read
    self.time = time
    self.resume = resume
    self.maxRows = maxRows
    self.maxBytes = maxBytes
  }
}

package struct ReadAnswer: Sendable {
  package var rows: [Row]
  /// In their place, the same column by column: for a reader that wants them so.
  package var columns: [Batch] = []
  /// Nil at the end.
  package var resume: [UInt8]?
  /// The time that the batch was read at; further batches ask for the same.
  package var time: HybridTime
  /// How many rows the tablet looked at.
  package var rowsRead: Int
  /// Those of them that its node's column cache had.
  package var rowsCached: Int
  /// The node that served the read.
  package var node: NodeID

  init(_ batch: ReadBatch, at time: HybridTime, on node: NodeID) {
    (rows, columns, resume, rowsRead) = (batch.rows, batch.columns, batch.resume, batch.rowsRead)
    rowsCached = batch.rowsCached
    self.time = time
    self.node = node
  }

  /// Adds its figures to those of its read.
  package func count(in meter: ReadMeter?) {
    meter?.countAnswer(
      of: node, rowsRead: rowsRead, rowsCached: rowsCached, rowsReturned: columns.reduce(rows.count) { $0 + $1.count })
  }
}

/// What a tablet's replica says to a request. Everything but `done` and `failed` is for the gateway to act on.
package enum TabletAnswer<Value: Sendable>: Sendable {
  case done(Value)
  /// The statement's own fault or fate; nothing was written.
  case failed(SQLError)
  /// Ask this node, or anybody if nil. Nothing was done.
  case notLeader(hint: NodeID?)
  /// The leader has not settled in, or is too busy: ask again soon. Nothing was done.
  case notReady
  /// This replica knows of no leader, or is one that cannot serve, and its own disk is full, so that it cannot become one:
  /// ask the others. Nothing was done.
  case noRoom
  /// This node has no such tablet: the catalog here or there is behind. Nothing was done.
  case unknownTablet
  /// The table's schema is another one; nothing was done.
  case schemaMismatch(version: UInt32)
  /// Another tablet has some of the keys since this one was cut in two; nothing was done.
  case moved
  /// It was proposed, and leadership was lost: ask again with the same request id.
  case outcomeUnknown
}
