import ArgumentParser
import PostgresClient
import SQLShell

/// `apus sql`: the shell.
struct SQLCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "sql", abstract: "Run SQL statements, typed or from a file.",
    discussion: "Any client that speaks PostgreSQL's protocol works too, as psql does.")

  @OptionGroup var server: ConnectionOptions

  @Option(name: .customShort("c"), help: ArgumentHelp("Statements to run; may be given again.", valueName: "sql"))
  var commands: [String] = []

  @Option(name: .shortAndLong, help: "A script to run.")
  var file: String?

  @Flag(help: "Print results as CSV.")
  var csv = false

  @Flag(name: .shortAndLong, help: "Print rows only, without headings and counts.")
  var tuplesOnly = false

  @Argument(help: "The same as --database.")
  var address: String?

  func run() throws {
    var server = server
    server.database = address ?? server.database
    var table = TableText()
    (table.isCSV, table.showsRowsOnly) = (csv, tuplesOnly)
    let shell = Shell(try server.targetWithPassword(), table: table)
    let status =
      if !commands.isEmpty { shell.run(commands: commands) } else if let file { shell.run(file: file) } else {
        shell.run()
      }
    if status != Shell.ExitStatus.good { throw ExitCode(status) }
  }
}
