import Backups
import Keys
import Node
import Runtime
import Values

/// The source, as a standby asks it.
struct Source: RowSupply {
  let link: any SourceLink
  let node: NodeCore
  /// Nil until it has introduced itself.
  var lineage: UInt64?
  /// The source answers only while its timeline has this time.
  var recordedTime: HybridTime?

  /// The loss of a node of the source must not end a long copy.
  private static let rowAttemptsMax = 20
  private static let passing: [SQLState] = [
    .cannotConnectNow, .adminShutdown, .queryCanceled, .serializationFailure, .statementCompletionUnknown,
    .insufficientResources,
  ]

  func introduce() async throws -> Introduction { try Introduction(json: try await ask(.introduce)) }
  func register() async throws { _ = try await ask(.register) }
  func stop() async throws -> Stop { try Stop(json: try await ask(.stop)) }
  func window(since: HybridTime?) async throws -> Window {
    try Window(decodingStartOf: try await ask(.window(since: since)))
  }

  func image(at time: HybridTime, in job: Job) async throws -> CatalogImage {
    let run = try await ask(.catalog(at: time))
    return try await job.perform { try CatalogImage(at: time, from: [run]) }
  }

  func rows(firstOf ranges: inout [KeyRange], since: HybridTime?, at time: HybridTime) async throws -> Rows {
    var attempt = 1
    while true {
      do {
        let rows = try Rows(decodingStartOf: try await ask(.rows(ranges, since: since, at: time)))
        ranges = rows.resume.map { ranges.intersection(KeyRange(lower: $0, upper: KeyRange.everything.upper)) } ?? []
        return rows
      } catch let error as SQLError where Self.passing.contains(error.state) && attempt < Self.rowAttemptsMax {
        guard await node.runtime.sleep(nanoseconds: 250_000_000) else { throw error }
        attempt += 1
      }
    }
  }

  private func ask(_ question: SourceRequest.Question) async throws(SQLError) -> [UInt8] {
    try await link.ask(
      SourceRequest(standby: node.lineage, source: lineage, question: question, recordedTime: recordedTime).encoded)
  }
}

extension SQLError {
  static var anotherHistory: SQLError {
    .refusal(
      "the source has another history than the standby: \(TimelineRecorder.causeOfGap)",
      hint: "Promote the standby to keep its data, or run apus standby follow --replace to copy the source again."
    ).with(.anotherHistory)
  }

  /// An error that the source has sent as to any client. That protocol has no field for a cause.
  package static func ofSource(_ state: SQLState, _ message: String, detail: String?, hint: String?) -> SQLError {
    message == anotherHistory.message ? anotherHistory : SQLError(state, message, detail: detail, hint: hint)
  }

  static var standbyChanged: SQLError { .refusal("another command has changed the standby") }

  /// Nothing was changed, and another attempt would end alike.
  static func refusal(_ message: String, detail: String? = nil, hint: String? = nil) -> SQLError {
    SQLError(.objectNotInPrerequisiteState, message, detail: detail, hint: hint)
  }
}
