import Coding
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Transport
import Values

/// Sends the parts of a query to the leaders of their tablets, and runs the parts that other nodes send.
///
/// A part reads through its node's own gateway, at the snapshot of its query. So it gets the same rows wherever it runs, also after a
/// split or an election. The node keeps nothing of it.
final class PartService: Sendable {
  private struct Request: Sendable {
    var part: QueryPart
    var tablet: TabletID
    var snapshot: HybridTime
  }

  /// A closure that is a mutex's whole value would get two more thunks around it at each `withLock`.
  private struct Installed { var run: PartRunner? }

  private let runner = Mutex(Installed())

  /// A part may compute for long. The loss of its node shows sooner, by the connection.
  private static let timeoutNanoseconds: UInt64 = 3_600_000_000_000

  func install(_ runner: @escaping PartRunner) { self.runner.withLock { $0.run = runner } }

  /// - Returns: nil where the caller has to run the part, which also reports what is wrong.
  func ask(
    _ part: QueryPart, atLeaderOf tablet: TabletID, snapshot: HybridTime, through gateway: Gateway, deadline: Deadline?
  ) async -> PartAnswer? {
    let router = gateway.router
    let request = Request(part: part, tablet: tablet, snapshot: snapshot)
    guard let members = gateway.catalog.tablets[tablet]?.members,
      !router.runtime.faults.perturb("run a part of a query at its gateway")
    else { return nil }
    let answer: TabletAnswer<PartAnswer?>? = try? await router.ask(tablet, members: members, deadline: deadline) {
      node, _ in
      if node == router.node { return .answer(await self.answer(request, through: gateway)) }
      let attempt = await router.remote(
        node, leading: tablet, .queryPart, Self.encoded(request), timeout: Self.timeoutNanoseconds, isShipped: true
      ) { try Self.answer(decoding: $0, of: node) }
      // Another leader would begin anew, and might be lost as well.
      return if case .lost(mayHaveRun: true, _) = attempt { .answer(.moved) } else { attempt }
    }
    guard case .done(let found?)? = answer else { return nil }
    router.runtime.faults.probe("a leader runs a part of a query")
    return found
  }

  func serve(through gateway: Gateway) {
    let router = gateway.router
    router.transport.handle(NodeService.queryPart.rawValue, on: router.loop) { _, bytes, context in
      let answer =
        context.isFromSameBuild ? await self.answer(try Self.request(decoding: bytes), through: gateway) : .moved
      return answer.encoded { writer, found in
        writer.writeOptional(found) { writer, found in
          writer.write(found.rows)
          writer.write(found.counts)
        }
      }
    }
  }

  private func answer(_ request: Request, through gateway: Gateway) async -> TabletAnswer<PartAnswer?> {
    let host = gateway.router.tablets.host(of: request.tablet)
    let leadership = await host.membership(MembershipRequest(tablet: request.tablet))
    guard case .done = leadership, let run = runner.withLock({ $0.run }) else { return leadership.map { _ in nil } }
    let transaction = gateway.beginTransaction(TransactionOptions(isReadOnly: true))
    transaction.state.withLock { $0.snapshot.take(request.snapshot, of: nil) }
    var found = await run(request.part, transaction)
    found?.node = gateway.router.node
    await transaction.rollback()
    return .done(found)
  }

  private static func encoded(_ request: Request) -> [UInt8] {
    CodedPair(CodedPair(request.tablet, request.snapshot), request.part).encoded()
  }

  private static func request(decoding bytes: [UInt8]) throws(CodingError) -> Request {
    let fields = try CodedPair<CodedPair<TabletID, HybridTime>, QueryPart>(decodingStartOf: bytes)
    return Request(part: fields.second, tablet: fields.first.first, snapshot: fields.first.second)
  }

  private static func answer(decoding bytes: [UInt8], of node: NodeID) throws(CodingError) -> TabletAnswer<PartAnswer?>
  {
    try TabletAnswer(decoding: bytes) { reader throws(CodingError) in
      try reader.readOptional { reader throws(CodingError) in
        var found = PartAnswer(rows: try reader.readRows(), counts: try reader.readRows())
        found.node = node
        return found
      }
    }
  }
}

extension GatewayTransaction {
  package func ship(
    _ part: QueryPart, reading relations: [RelationUse], atLeaderOf tablet: TabletID, deadline: Deadline?
  )
    async -> PartAnswer?
  {
    guard let snapshot = sharedSnapshot(for: relations, in: tablet) else { return nil }
    hasRead(at: snapshot)
    return await gateway.parts.ask(part, atLeaderOf: tablet, snapshot: snapshot, through: gateway, deadline: deadline)
  }

  /// Nil unless another transaction that reads at this time sees the same rows of these relations, and this one need not know which.
  private func sharedSnapshot(for relations: [RelationUse], in tablet: TabletID) -> HybridTime? {
    guard options.readTime == nil, options.isolation < .serializable || options.isReadOnly, !isHomeRegionOnly,
      !seesOwnCatalog
    else { return nil }
    for use in relations {
      guard let relation = try? table(use.table, version: use.version),
        (try? requireSnapshot(has: use.columns, of: relation)) != nil, !needsProof(for: relation, in: tablet)
      else { return nil }
    }
    return state.withLock {
      $0.isActive && !$0.relations.hasWritten && $0.participants.all.isEmpty ? $0.snapshot.time : nil
    }
  }
}
