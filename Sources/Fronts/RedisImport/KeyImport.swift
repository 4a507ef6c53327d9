import Foundation
import RedisClient
import Security

/// One run of `apus import` for a Redis server or an RDB file.
package struct KeyImport {
  package enum Step { case check, follow, finish, abandon }

  private let path: String
  /// Nil for a file.
  private let server: RedisSource?
  private let skipsRefused: Bool
  private let target: ImportTarget
  private let report: ImportReport

  private static var skewMillisecondsMax: Int { 5_000 }

  /// - Parameter connect: logs in to Apus.
  package init(
    from source: String, skipsRefused: Bool, _ report: ImportReport, connect: @escaping () throws -> RedisConnection
  )
    throws
  {
    path = source
    server = RedisSource.isAddress(source) ? try RedisSource(source) : nil
    self.skipsRefused = skipsRefused
    self.report = report
    let name = server?.name ?? URL(fileURLWithPath: source).standardized.path
    target = try ImportTarget(source: name, report, connect: connect)
    guard target.state.source == name else {
      throw ImportFailure(
        "an import from \(target.state.source) is not finished", hint: "Name that source, with --finish or --abandon.")
    }
  }

  package func run(_ step: Step) throws {
    do {
      if step == .abandon { return try abandon() }
      if let server { return try run(step, from: server) }
      if step != .check { try target.takeOver() }
      let copy = try copy(of: try LocalFile(reading: path))
      if step == .check { return report.say("Nothing stands in the way.") }
      try copy.runAndCompare()
      try copy.finish()
    } catch is ImportTarget.Superseded {
      guard step == .follow, server != nil else {
        throw ImportFailure("another run has taken over or ended this import")
      }
      report.say("Another run has taken over or ended this import, so this one stops.")
    } catch let error as RedisConnection.Refusal {
      throw ImportFailure(
        "the source: \(error)",
        hint: "The address needs a login that may run INFO, TIME, REPLCONF and PSYNC. Without one, import an RDB file.")
    } catch  where error is RedisConnection.Failure || error is SecurityError {
      throw ImportFailure(
        "the source: \(error)",
        hint: "Check its address. TLS takes rediss://, and perhaps ?cacert=FILE&cert=FILE&key=FILE.")
    }
  }

  private func abandon() throws {
    guard target.hasImport else { throw ImportFailure("no import is running") }
    try target.takeOver()
    try target.commit(isLast: true)
    report.say("The import is abandoned. The keys in Apus stay as they are.")
  }

  private func copy(of file: LocalFile) throws -> SnapshotCopy {
    try SnapshotCopy(
      of: file, called: server == nil ? path : "the source's snapshot", database: server?.database,
      skipsRefused: skipsRefused, to: target, report)
  }

  private func run(_ step: Step, from server: RedisSource) throws {
    let earliest = try target.time() - Self.skewMillisecondsMax
    let time = try server.status().time
    guard time >= earliest, try time <= target.time() + Self.skewMillisecondsMax else {
      throw ImportFailure(
        "the clocks of the source and Apus differ by over 5 seconds, so keys would expire at other times")
    }
    if step != .check { try target.takeOver() }
    var resumes = step != .check
    while true {
      do {
        if try replicate(server, step, after: resumes ? target.state.position : nil) { return }
        resumes = false
      } catch  where error.mayPass && step == .follow {
        report.progress("Waiting for the source: \(error)")
        try target.requireOwnership()
        sleep(1)
      }
    }
  }

  /// Works over one connection to the source.
  /// - Returns: false where Apus has caught up, and the comparison needs a new snapshot.
  private func replicate(_ server: RedisSource, _ step: Step, after position: Position?) throws -> Bool {
    if position == nil { report.say("Asking \(server.name) for a snapshot.") }
    let link = try ReplicaLink(to: server, after: position, report)
    defer { link.close() }
    var copy = try link.snapshot.map(copy)
    if step == .check {
      report.say("Nothing stands in the way.")
      return true
    }
    if step == .finish { try copy?.runAndCompare() } else { try copy?.run() }
    try link.snapshot?.removeAll()
    var start = link.start
    start.database = copy?.snapshot.replicatedDatabase ?? start.database
    let follower = try RedisFollower(of: server, link, from: start, to: target, report)
    if step == .finish, let copy {
      try requireNoChanges(since: copy.snapshot, at: server, follower)
      try copy.finish()
      return true
    }
    copy = nil
    try follower.catchUp()
    if step == .finish { return false }
    report.say("The copy is done, and Apus follows the source while this command runs.")
    report.say(
      "To switch: stop all that writes to the source, run the same command with --finish, and connect to Apus.")
    try follower.follow()
    return true
  }

  /// The source also sends the deletion of each key and field that expires.
  private func requireNoChanges(since snapshot: RDBSnapshot, at server: RedisSource, _ follower: RedisFollower) throws {
    var latest = (expiry: Int.min, command: "")
    try follower.catchUp { change in
      let end = snapshot.end(ofWhatIsDeletedBy: change)
      if end > latest.expiry { latest = (end, change.name) }
    }
    guard try latest.expiry <= server.status().time else {
      throw ImportFailure(
        "the source still changes, such as by \(latest.command)",
        hint: "Stop all that writes to it, and run the command again. Without --finish, the command follows again.")
    }
  }
}
