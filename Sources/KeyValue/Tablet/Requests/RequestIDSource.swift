import DequeModule
import Keys
import Synchronization

/// Names the requests of one gateway and knows which of them still run, so that tablets can forget the others.
package final class RequestIDSource: Sendable {
  package struct Ticket: Sendable {
    package var id: RequestID
    /// The sequence below which this gateway will never ask again.
    package var floor: UInt64
    /// The same without statements of transactions: the floor for a retry table. Those statements are in none, and they may wait for
    /// a lock for days.
    package var loggedFloor: UInt64
  }

  /// Both lists ascend.
  private struct State {
    var next: UInt64 = 1
    var running: Deque<UInt64> = []
    var statements: Deque<(sequence: UInt64, transaction: TransactionID)> = []
  }

  package let client: UInt64
  private let state = Mutex(State())

  /// - Parameter client: drawn at random; tells this gateway's requests from all others.
  package init(client: UInt64, first: UInt64 = 1) {
    self.client = client
    state.withLock { $0.next = first }
  }

  /// The sequence of the next request.
  package var upcoming: UInt64 { state.withLock { $0.next } }

  /// Leaves some sequences to another node, for statements of one transaction.
  /// - Returns: the first of them.
  package func skip(_ count: UInt64) -> UInt64 {
    state.withLock { state in
      defer { state.next += count }
      return state.next
    }
  }

  /// - Parameter transaction: of which the request is a statement. Its `floor` then leaves out the statements of other transactions.
  package func next(in transaction: TransactionID? = nil) -> Ticket {
    state.withLock { state in
      let sequence = state.next
      state.next += 1
      let logged = state.running.first ?? sequence
      let statement = state.statements.first { $0.transaction == transaction ?? $0.transaction }?.sequence ?? sequence
      if let transaction { state.statements.append((sequence, transaction)) } else { state.running.append(sequence) }
      return Ticket(
        id: RequestID(client: client, sequence: sequence), floor: min(logged, statement), loggedFloor: logged)
    }
  }

  /// The request has its answer, or is given up: it will not be sent again.
  package func finished(_ id: RequestID) {
    guard id.client == client else { return }
    state.withLock { state in
      if let index = state.running.firstIndex(of: id.sequence) {
        state.running.remove(at: index)
      } else if let index = state.statements.lastIndex(where: { $0.sequence == id.sequence }) {
        state.statements.remove(at: index)
      }
    }
  }
}

extension TabletAnswer {
  package func map<Other: Sendable>(_ transform: (Value) -> Other) -> TabletAnswer<Other> {
    switch self {
    case .done(let value): .done(transform(value))
    case .failed(let error): .failed(error)
    case .notLeader(let hint): .notLeader(hint: hint)
    case .notReady: .notReady
    case .noRoom: .noRoom
    case .unknownTablet: .unknownTablet
    case .schemaMismatch(let version): .schemaMismatch(version: version)
    case .moved: .moved
    case .outcomeUnknown: .outcomeUnknown
    }
  }
}
