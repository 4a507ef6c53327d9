import Keys
import Mutants
import Operations
import Runtime
import Scheduling
import Schema
import Tablet
import Values

/// Requests that change something and have no transaction around them that could take it back: mutations of their own, commits,
/// changes of the catalog. Each happens once, or it never does and an error says so, or its outcome is unknown (40003).
extension Router {
  /// How long a client that has stopped its statement, or whose time is over, waits to hear what became of it.
  static var briefTimeout: UInt64 { 1_000_000_000 }
  private static var timeout: UInt64 { 10_000_000_000 }

  /// Has a request carried out. Where the answer of an attempt was lost, any word but "done" is believed only when the tablet
  /// has settled the request: an earlier attempt may have run, or may be on its way.
  /// - Parameters:
  ///   - id: by which the tablet's retry table knows the request.
  ///   - mayHaveRun: whether the caller has made an attempt whose fate is not known.
  func execute<Value: Sendable>(
    _ id: RequestID, in tablet: TabletID, members: [NodeID], deadline: Deadline?, isLong: Bool = false,
    mayHaveRun: Bool = false, _ attempt: @escaping @Sendable (NodeID, UInt64) async -> Attempt<Value>
  ) async throws(SQLError) -> TabletAnswer<Value> {
    var mayHaveRun = mayHaveRun
    let result: Result<TabletAnswer<Value>, SQLError>
    do throws(SQLError) {
      result = .success(
        try await ask(
          tablet, members: members, deadline: deadline, needsRoom: true, isLong: isLong, mayHaveRun: &mayHaveRun,
          attempt))
    } catch {
      result = .failure(error)
    }
    if case .success(.done) = result {
      // A refusal would say that the statement has changed nothing.
      AdmissionPass.current?.endRefusals()
      return try result.get()
    }
    guard mayHaveRun, Rule.settlesLostRequests.holds else { return try result.get() }
    AdmissionPass.current?.endRefusals()
    let timeout = if case .success = result { Self.timeout } else { Self.briefTimeout }
    // In a task of its own: the statement's may be cancelled.
    return try await Task(executorPreference: loop) { () -> Result<TabletAnswer<Value>, SQLError> in
      switch await self.settle(id, in: tablet, members: members, timeout: timeout) {
      case .neverRuns:
        self.runtime.faults.probe("a request is settled: it never runs")
        return result
      case .hasRun:
        self.runtime.faults.probe("a request is settled: it has run")
        let soon = Deadline(nanoseconds: self.now + timeout)
        let answer = try? await self.ask(tablet, members: members, deadline: soon, attempt)
        if let answer, case .done = answer { return .success(answer) }
        return .failure(Self.unknown("It was carried out, and its answer was lost."))
      case .unknown: return .failure(Self.unknown("The time was over before the cluster could say."))
      }
    }.value.get()
  }

  /// Settles a request that another node may have made under this one's id.
  /// - Returns: its result; nil where it never runs.
  func result(of id: RequestID, in tablet: TabletDescriptor) async throws(SQLError) -> MutationResult? {
    var fate = await settle(id, in: tablet.id, members: tablet.members, timeout: settings.retryNanoseconds)
    if fate == .unknown, Task.isCancelled {
      fate = await Task(executorPreference: loop) {
        await self.settle(id, in: tablet.id, members: tablet.members, timeout: Self.briefTimeout)
      }.value
    }
    if fate == .neverRuns { return nil }
    guard fate == .hasRun else { throw Self.unknown("The time was over before the cluster could say.") }
    // The retry table answers any write that has this id.
    let request = MutateRequest(tablet: tablet.id, id: id, floor: 0, payload: .documents([]))
    let answer = await Task(executorPreference: loop) {
      try? await self.send(request, to: tablet, deadline: Deadline(nanoseconds: self.now + Self.timeout))
    }.value
    guard case .done(let done)? = answer else { throw Self.unknown("It was carried out, and its answer was lost.") }
    return done.result
  }

  enum Settlement: Sendable {
    case hasRun
    case neverRuns
    case unknown
  }

  /// Asks the tablet for the fate of a request. From then on one that has not run never will.
  func settle(_ id: RequestID, in tablet: TabletID, members: [NodeID], timeout: UInt64) async -> Settlement {
    let request = TransactionRequest(
      tablet: tablet, transaction: TransactionID(start: .zero, client: id.client, gateway: node), epoch: 0,
      step: .settle(id))
    let answer = try? await step(request, members: members, deadline: Deadline(nanoseconds: now + timeout))
    guard case .done(.settled(let hasRun)) = answer else { return .unknown }
    return hasRun ? .hasRun : .neverRuns
  }

  static func unknown(_ detail: String) -> SQLError {
    SQLError(
      .statementCompletionUnknown, "the outcome of the statement is unknown", detail: detail,
      hint: "It may or may not have taken effect: look before you run it again.")
  }
}
