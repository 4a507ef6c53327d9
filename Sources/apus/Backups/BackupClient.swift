import Backups
import Crypto
import Foundation
import PostgresClient
import Synchronization
import Values

/// Sends a node the requests of `apus backup`, `apus restore` and `apus branch`.
struct BackupClient {
  private let target: PostgresConnection.Target

  init(_ options: ConnectionOptions) throws { target = try options.targetWithPassword() }

  /// Waits for the answer. Meanwhile it shows the job's progress, and SIGINT or SIGTERM cancels the job.
  func ask<Answer: Decodable>(_ request: BackupRequest) throws -> Answer {
    let ended = DispatchSemaphore(value: 0)
    defer { ended.signal() }
    do {
      let connection = try PostgresConnection(target)
      _ = try connection.execute("SET statement_timeout = 0; SET bytea_output = hex")
      let others = Set((try Self.answer(.jobs, on: connection) as [JobProgress]).map(\.id))
      Thread.detachNewThread { [target] in Self.showProgress(at: target, besides: others, until: ended) }
      let signals = [SIGINT, SIGTERM].map { [canceller = connection.canceller] number in
        signal(number, SIG_IGN)
        let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
        source.setEventHandler { @Sendable in
          _ = canceller.cancel()
          signal(number, SIG_DFL)
        }
        source.resume()
        return source
      }
      defer { for source in signals { source.cancel() } }
      return try Self.answer(request, on: connection)
    } catch let error as PostgresError {
      throw CleanExit.failure(error.message, detail: error.detail, hint: error.hint)
    }
  }

  private static func answer<Answer: Decodable>(_ request: BackupRequest, on connection: PostgresConnection) throws
    -> Answer
  {
    // As a parameter, so that no log and no view of statements has the secrets.
    let result = try connection.execute("SELECT apus_backup($1)", ["\\x" + Digest.hex(try request.json)])
    guard
      case .bytes(let bytes) = try TextFormat.parse(result.rows.first?.first?.flatMap { $0 } ?? "", as: .bytea, now: 0)
    else { throw PostgresError(message: "the node has given no answer") }
    return try Answer(json: bytes)
  }

  private static func showProgress(
    at target: PostgresConnection.Target, besides others: Set<UInt64>, until ended: DispatchSemaphore
  ) {
    let pause: DispatchTimeInterval = isatty(STDERR_FILENO) == 1 ? .seconds(1) : .seconds(5)
    var connection: PostgresConnection?
    while ended.wait(timeout: .now() + pause) == .timedOut {
      connection = connection ?? (try? PostgresConnection(target))
      guard let connection, let jobs: [JobProgress] = try? answer(.jobs, on: connection),
        let job = jobs.first(where: { !others.contains($0.id) })
      else { continue }
      let total = job.totalBytes.map { " of \(PlacementText.size(UInt64($0)))" } ?? ""
      Output.complain("\(job.phase): \(PlacementText.size(UInt64(job.doneBytes)))\(total)")
    }
  }
}

extension CleanExit {
  static func failure(_ message: String, detail: String?, hint: String?) -> any Error {
    failure("error: \(message)" + (detail.map { "\ndetail: \($0)" } ?? "") + (hint.map { "\nhint: \($0)" } ?? ""))
  }

  /// Runs work on backup files in this process, and reports its failure as a node's is reported.
  static func reporting<T>(_ work: () throws -> T) throws -> T {
    do { return try work() } catch {
      let error = SQLError(wrapping: error)
      throw failure(error.message, detail: error.detail, hint: error.hint)
    }
  }
}

extension RestoreOutcome {
  func show(_ verb: String) {
    for warning in warnings { say("warning: \(warning)") }
    var size = PlacementText.size(UInt64(contentBytes))
    if let linkedBytes { size += " copied, \(PlacementText.size(UInt64(linkedBytes))) linked" }
    say("\(verb) \(tableCount) table\(tableCount == 1 ? "" : "s") (\(size)) as of \(utc(time))")
  }
}
