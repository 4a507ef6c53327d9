import Coding
import Keys
import Operations
import Schema

/// Which requests this tablet has carried out lately, and with what result, so that a retry does not apply twice.
///
/// It is a function of the log: an entry is added when its write is applied, and a client's entries below the floor that
/// came with a later write of that client are forgotten. A gateway never retries below its own floor, so it holds as
/// many entries as requests were in flight. The table is saved with each flush, and log entries behind it are replayed.
package struct RetryTable: Sendable {
  struct Client {
    var floor: UInt64
    /// By sequence: the encoded result.
    var results: SmallDictionary<UInt64, [UInt8]>
    /// The hybrid time of the client's last write here, to forget clients that never come back.
    var lastTime: HybridTime
  }

  private(set) var clients: [UInt64: Client] = [:]

  /// How long a silent client is remembered: far longer than any gateway retries one request.
  package static let clientLifetimeMicroseconds: UInt64 = 600_000_000

  /// The result of a request that was settled before it ran. No other result is this byte alone.
  package static let refusal: [UInt8] = [0xff]

  package init() {}

  init(clients: [UInt64: Client]) { self.clients = clients }

  package enum Lookup: Sendable {
    case new
    case done(result: [UInt8])
    /// It was settled before it ran: it must not run any more.
    case refused
    /// Below the client's floor: the client had its answer already. A message that late must not run.
    case forgotten
  }

  package func lookUp(_ id: RequestID) -> Lookup {
    guard let client = clients[id.client] else { return .new }
    if let result = client.results[id.sequence] { return result == Self.refusal ? .refused : .done(result: result) }
    return id.sequence < client.floor ? .forgotten : .new
  }

  package mutating func record(_ id: RequestID, floor: UInt64, result: [UInt8], time: HybridTime) {
    if id == LoggedWrite.nobody { return }
    var client = clients.removeValue(forKey: id.client) ?? Client(floor: 0, results: [:], lastTime: time)
    if floor > client.floor {
      client.floor = floor
      client.results.removeAll { $0.key < floor }
    }
    client.results[id.sequence] = result
    client.lastTime = time
    clients[id.client] = client
  }

  /// Forgets clients whose last write is older than `clientLifetimeMicroseconds` before `time`. Called with the time of
  /// an applied write, so that every replica forgets alike.
  package mutating func expire(at time: HybridTime) {
    guard time.microseconds > Self.clientLifetimeMicroseconds else { return }
    let limit = HybridTime(microseconds: time.microseconds - Self.clientLifetimeMicroseconds)
    clients = clients.filter { $0.value.lastTime >= limit }
  }

  /// The requests whose results have values of rows.
  package var answersWithRows: [RequestID] {
    clients.flatMap { id, client in
      client.results.compactMap { sequence, bytes -> RequestID? in
        guard let result = try? MutationResult(decoding: bytes) else { return nil }
        return result.returned.isEmpty && result.changes.isEmpty ? nil : RequestID(client: id, sequence: sequence)
      }
    }
  }

  /// Keeps that these requests have run, with an empty result: a retry does not apply twice, and does not learn its outcome.
  package mutating func eraseRows(of requests: [RequestID]) {
    for id in requests where clients[id.client]?.results[id.sequence] != nil {
      clients[id.client]?.results[id.sequence] = []
    }
  }

  package var entryCount: Int { clients.values.reduce(0) { $0 + $1.results.count } }
}
