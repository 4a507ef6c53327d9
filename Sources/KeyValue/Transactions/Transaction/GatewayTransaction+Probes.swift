import Keys
import Operations
import Runtime
import Schema
import Tablet
import Values

extension GatewayTransaction {
  package func lock(_ reads: [TableRead], probing probe: KeyProbe, deadline: Deadline?) async throws(SQLError)
    -> [[Row]]
  {
    var asked: [(place: Int, relation: TableDescriptor, part: TabletStatement.Part)] = []
    for (place, read) in reads.enumerated() {
      let relation = try await newestTable(of: read, deadline: deadline)
      let shares = TabletShares(of: relation, in: catalog).shares(of: read.selection)
      try requireAtHome(shares.lazy.map(\.tablet), of: relation)
      for share in shares {
        var own = read
        own.selection = share.selection
        asked.append((place, relation, (share.tablet, .lock(own, probe.locking))))
      }
    }
    var found = [[Row]](repeating: [], count: reads.count)
    guard let first = asked.first else { return found }
    // The leaders yield their newest rows, so this time need not be a snapshot. It only has to be the same for all.
    let results = try await TabletStatement.run(
      asked.map(\.part), of: first.relation, in: self, searches: true,
      at: probe == .waiting ? nil : gateway.clock.now(), .readCommitted, deadline: deadline)
    for (own, result) in zip(asked, results) { found[own.place] += result.returned }
    if probe != .waiting, found.contains(where: { !$0.isEmpty }) {
      let error = await ReadValidation.reported(
        SQLError(.uniqueViolation, "duplicate key"), of: first.relation, by: first.part, in: self, deadline: deadline)
      guard error.state == .uniqueViolation else { throw error }
    }
    return found
  }
}
