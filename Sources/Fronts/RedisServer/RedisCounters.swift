import Synchronization

/// What a node has counted of Redis clients since its start.
package final class RedisCounters: Sendable {
  package enum Name: Int, CaseIterable, Sendable {
    case connections, acceptedConnections, refusedConnections, protocolViolations, blockedClients, droppedSubscribers
    case commands, batches, transactions, unknownOutcomes, sweptRows
    case reruns, unorderedMessages, hits, misses, expiredKeys, errors, inputBytes, outputBytes
    case reads, readRows, readBytes
  }

  private final class Count: Sendable { let value = Atomic(0) }

  private let counts = Name.allCases.map { _ in Count() }

  package subscript(name: Name) -> Int { counts[name.rawValue].value.load(ordering: .relaxed) }

  func add(_ tally: KeyTally) {
    if tally.hits > 0 { add(.hits, tally.hits) }
    if tally.misses > 0 { add(.misses, tally.misses) }
    if tally.expired > 0 { add(.expiredKeys, tally.expired) }
  }

  func addRead(rows: Int, bytes: Int) {
    add(.reads)
    add(.readRows, rows)
    add(.readBytes, bytes)
  }

  func add(_ name: Name, _ count: Int = 1) { counts[name.rawValue].value.add(count, ordering: .relaxed) }
}
