import Keys
import MVCC
import Operations
import Runtime
import Schema
import Tablet
import Values

extension GatewayTransaction {
  package func ingestPaced(
    _ run: SortedRun, into relation: TableID, deadline: Deadline?
  ) async throws(SQLError) -> [SortedRun] {
    guard run.byteCount > 4 * RunPace.pieceBytesMin, await meetsClients(at: run.firstKey) else {
      return try await ingest(run, into: relation, deadline: deadline)
    }
    var pace = RunPace()
    var entries = SortedRun.Entries(of: run)
    var skipped: [SortedRun] = []
    while let piece = entries.nextPiece(bytes: pace.pieceBytes) {
      router.runtime.faults.probe("a piece of a run goes to a busy tablet")
      let began = router.now
      skipped += try await ingest(piece, into: relation, deadline: deadline)
      let nanoseconds = router.now - began
      pace.pieceTook(nanoseconds: nanoseconds)
      // So fewer of the clients' writes meet a piece in the log.
      await router.runtime.sleep(nanoseconds: min(nanoseconds, RunPace.pauseNanosecondsMax))
    }
    return skipped
  }

  private func meetsClients(at key: [UInt8]) async -> Bool {
    let catalog = catalog
    guard let tablet = catalog.map.tablet(of: key),
      let leader = router.knownLeader(of: tablet) ?? catalog.tablets[tablet]?.members.first
    else { return false }
    return await router.activity(of: tablet, at: leader).servesClients
  }
}
