import RedisClient
import RedisServer

/// Applies a source's stream of changes to Apus. It skips what Apus refuses; the final comparison finds those keys.
final class RedisFollower {
  private let source: RedisSource
  private let link: ReplicaLink
  private let target: ImportTarget
  private let report: ImportReport
  private let stream: ReplyReader
  private var position: Position
  private var count = 0
  private var skippedNames: Set<String> = []

  init(
    of source: RedisSource, _ link: ReplicaLink, from position: Position, to target: ImportTarget,
    _ report: ImportReport
  )
    throws
  {
    self.source = source
    self.link = link
    self.position = position
    self.target = target
    self.report = report
    stream = ReplyReader(more: link.read)
    try commit()
  }

  /// Applies all that the source has done until now.
  func catchUp(_ observe: (ImportedCommand) -> Void = { _ in }) throws {
    let end = try source.status().end
    guard end.history == position.history else {
      throw RedisConnection.Refusal(description: "TRYAGAIN it has restarted or changed its role")
    }
    try follow(through: end.offset, observe)
  }

  func follow(through end: Int = .max, _ observe: (ImportedCommand) -> Void = { _ in }) throws {
    do {
      while position.offset < end {
        if try stream.hasBytes || link.awaitChanges() {
          try applyNext(observe)
          guard target.isFull || position.offset >= end || !stream.hasBytes && link.backlogBytes == 0 else { continue }
          try commit()
        } else {
          try target.requireOwnership()
        }
        report.progress("Applied \(counted(count, "change")); Apus is \(link.backlogBytes) bytes behind the source.")
      }
    } catch let error as RedisConnection.Failure {
      // The next link begins at the stored position, so the batch must not stay.
      try commit()
      throw error
    }
  }

  private func commit() throws {
    target.state.position = position
    try target.commit(refused: skip)
    link.acknowledge(through: position.offset)
  }

  private func skip(_ change: ImportedCommand, _ reason: String) {
    guard skippedNames.insert(change.name).inserted else { return }
    // The error of an unknown command goes on with its arguments.
    report.say("\(change.name) was not applied (\(reason.prefix { $0 != "," })). --finish copies such keys again.")
  }

  private func applyNext(_ observe: (ImportedCommand) -> Void) throws {
    var arguments: [Bytes] = []
    for case .bulk(let argument) in try stream.value().items ?? [] { arguments.append(argument) }
    guard !arguments.isEmpty else { throw ImportFailure("the source has sent something that is no command") }
    let change = ImportedCommand(database: position.database, arguments: arguments)
    if try apply(change) {
      count += 1
      observe(change)
    }
    position.offset = link.start.offset + stream.offset
  }

  /// - Returns: whether the command may change what is imported.
  private func apply(_ change: ImportedCommand) throws -> Bool {
    let name = change.name
    switch name {
    case "PING", "REPLCONF", "MULTI", "EXEC", "PUBLISH", "SPUBLISH": return false
    case "SELECT":
      guard let number = Int(String(decoding: change.arguments.last ?? [], as: UTF8.self)) else {
        throw ImportFailure("the source has selected something that is no database")
      }
      position.database = number
      return false
    case "FUNCTION":
      guard source.database == nil else { return false }
      try add(ImportedCommand(database: RedisLimits.functionDatabase, arguments: change.arguments))
    case "COPY" where change.arguments.count > 4, "MOVE", "SWAPDB": skip(change, "it spans databases")
    case "FLUSHALL": try empty(0..<RedisLimits.databaseCount)
    case _ where source.database ?? change.database != change.database: return false
    case _ where change.database >= RedisLimits.databaseCount: skip(change, "Apus has no database \(change.database)")
    case "FLUSHDB": try empty(change.database..<change.database + 1)
    default: try add(change.withoutTrimLimit)
    }
    return true
  }

  private func add(_ change: ImportedCommand) throws {
    try target.claim(change.database)
    if change.fits { target.add(change) } else { skip(change, "it is too long") }
  }

  private func empty(_ databases: Range<Int>) throws {
    try commit()
    for database in databases where target.state.databases.contains(database) { try target.empty(database) }
  }
}
