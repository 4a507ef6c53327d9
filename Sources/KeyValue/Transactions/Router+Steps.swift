import Keys
import Operations
import Runtime
import Scheduling
import Schema
import Tablet
import Values

/// A step, and the nodes of its tablet's replicas.
struct AddressedStep: Sendable {
  var request: TransactionRequest
  var members: [NodeID]
}

typealias StepResult = Result<TabletAnswer<TransactionAnswer>, SQLError>

/// Steps for several tablets, at the same time. Those that another node leads travel there in one message, so their entries
/// share that node's turn, its sync of the log and its frames.
extension Router {
  /// - Returns: the results, in the order of the steps.
  func steps(_ all: [AddressedStep], deadline: Deadline?) async -> [StepResult] {
    let trip = RoundTripMeter.begun()
    defer { trip?.end() }
    // The transaction is ending.
    AdmissionPass.current?.endRefusals()
    if all.count == 1 {
      do throws(SQLError) {
        return [.success(try await step(all[0].request, members: all[0].members, deadline: deadline))]
      } catch { return [.failure(error)] }
    }
    let groups = groups(of: all)
    let results = await groups.mapConcurrently { group in
      await self.steps(group.places.map { all[$0] }, at: group.leader, deadline: deadline)
    }
    return zip(groups.flatMap(\.places), results.joined()).sorted { $0.0 < $1.0 }.map(\.1)
  }

  /// The places of the steps that travel together. A step without a known leader on another node is alone.
  private func groups(of all: [AddressedStep]) -> [(leader: NodeID?, places: [Int])] {
    var groups: [(leader: NodeID?, places: [Int])] = []
    for (place, step) in all.enumerated() {
      let leader = knownLeader(of: step.request.tablet)
      if let leader, leader != node, let known = groups.firstIndex(where: { $0.leader == leader }) {
        groups[known].places.append(place)
      } else {
        groups.append((leader, [place]))
      }
    }
    return groups
  }

  /// One attempt for all; each step that has no final answer then goes on alone.
  private func steps(_ group: [AddressedStep], at leader: NodeID?, deadline: Deadline?) async -> [StepResult] {
    var attempts = [Attempt<TransactionAnswer>](repeating: .answer(.notReady), count: group.count)
    if let leader, group.count > 1 { attempts = await attempt(group.map(\.request), at: leader, deadline: deadline) }
    let final = attempts.compactMap(\.finalAnswer)
    if final.count == group.count { return final.map { .success($0) } }
    return await Array(zip(group, attempts)).mapConcurrently { step, first -> StepResult in
      if let answer = first.finalAnswer { return .success(answer) }
      do throws(SQLError) {
        return .success(
          try await self.step(step.request, members: step.members, deadline: deadline, mayHaveRun: first.mayHaveRun))
      } catch {
        return .failure(error)
      }
    }
  }

  private func attempt(
    _ requests: [TransactionRequest], at leader: NodeID, deadline: Deadline?
  ) async -> [Attempt<TransactionAnswer>] {
    let result = await attempt(
      .transactionSteps, MessageBatch.encoded(requests), at: leader, leading: requests.map(\.tablet), deadline: deadline
    ) { try MessageBatch.stepAnswers(decoding: $0) }
    if case .answer(.done(let answers)) = result, answers.count == requests.count {
      runtime.faults.probe("steps for several tablets share a message")
      return answers.map { .answer($0) }
    }
    let mayHaveRun = if case .lost(let ran, _) = result { ran } else { true }
    return requests.map { _ in .lost(mayHaveRun: mayHaveRun, reason: "\(leader) has not answered") }
  }
}

extension Router.Attempt {
  /// The answer, if asking again would not change it.
  fileprivate var finalAnswer: TabletAnswer<Value>? {
    guard case .answer(let answer) = self else { return nil }
    return switch answer {
    case .done, .failed, .schemaMismatch, .moved: answer
    case .notLeader, .notReady, .noRoom, .unknownTablet, .outcomeUnknown: nil
    }
  }

  fileprivate var mayHaveRun: Bool {
    switch self {
    case .lost(let ran, _): ran
    case .answer(.outcomeUnknown): true
    case .answer: false
    }
  }
}
