import ArgumentParser
import Backups
import Values

/// `apus restore`: brings a backup into a running cluster.
struct RestoreCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore",
    abstract: "Restore a backup: all of it into a new cluster, or a database or table under a new name.",
    discussion: """
      Nothing is visible before all of it is there.
        apus restore --from s3://bucket/path --time '2026-12-25 10:41:07'
        apus restore --from /backups --only shop --as shop_old
        apus restore --from /backups --only shop --table orders --as orders_old
      """)

  @Option(help: "Where the backups are.") var from: String
  @Option(help: "The time to restore, in UTC unless it names a zone. (default: that of the newest backup)")
  var time: Moment?
  @Option(help: ArgumentHelp("Restore only this database, or a table of it.", valueName: "database")) var only: String?
  @Option(help: "Restore only this table, with its indexes and partitions. (default database: apus)") var table: String?
  @Option(name: .customLong("as"), help: "The new name of the database or table.") var newName: String?
  @Option(help: ArgumentHelp("Where the table goes. (default: the one that it was in)", valueName: "database"))
  var into: String?
  @Flag(help: "Restore also where the cluster cannot keep a rule yet. The rows then lie on any nodes until it can.")
  var deferPlacement = false
  @OptionGroup var secrets: AccessOptions
  @OptionGroup var server: ConnectionOptions

  func run() throws {
    let request = BackupRequest.restore(
      try secrets.access(from), time: time?.time.rawValue, try scope(), defersPlacement: deferPlacement)
    (try BackupClient(server).ask(request) as RestoreOutcome).show("restored")
  }

  private func scope() throws -> RestoreScope {
    guard let table else {
      guard into == nil else { throw ValidationError("--into is for a table; a database takes --as") }
      guard only != nil || newName == nil else { throw ValidationError("--as needs --only DATABASE, or --table") }
      return only.map { .database($0, as: newName ?? $0) } ?? .all
    }
    let old = try Self.name(table, in: "public")
    let new = try newName.map { try Self.name($0, in: old.schema) } ?? old
    let database = only ?? "apus"
    return .table(
      database: database, schema: old.schema, name: old.name, into: into ?? database, newSchema: new.schema,
      newName: new.name)
  }

  private static func name(_ text: String, in schema: String) throws -> (schema: String, name: String) {
    guard let parts = SQLText.names(in: text, separator: "."), let name = parts.last, parts.count <= 2 else {
      throw ValidationError("\(text) is not a table's name as SQL writes it")
    }
    return (parts.count == 2 ? parts[0] : schema, name)
  }
}
