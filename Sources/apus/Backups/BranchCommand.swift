import ArgumentParser
import Backups
import PostgresClient
import Values

/// `apus branch`: writable copies of a database.
struct BranchCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "branch", abstract: "Make a writable copy of a database that is in use, as of now or of a time.",
    subcommands: [Create.self, List.self, Diff.self, Delete.self])

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Make a branch. CREATE DATABASE b TEMPLATE a does, too.")

    @Argument(help: "The new database.") var name: String
    @Option(help: "The database to copy.") var from = "apus"
    @Option(help: "A time within the history window, in UTC unless it names a zone. (default: now)") var time: Moment?
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      (try BackupClient(server).ask(.branch(name, from: from, time: time?.time.rawValue)) as RestoreOutcome).show(
        "branched")
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Show the branches.")
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      let branches: [Branch] = try BackupClient(server).ask(.branches)
      let rows = branches.map { [$0.name, $0.origin.isEmpty ? "(dropped)" : $0.origin, utc($0.time)] }
      say(StatusText.table(["branch", "of", "as of"], rows), terminator: "")
    }
  }

  struct Diff: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Show how the definitions and rows of a branch differ from its origin as that is now.",
      discussion: "- is in the origin only, + in the branch only. The status is 1 where there are differences.")

    @Argument(help: "The branch.") var name: String
    @Option(help: "Compare with this database in place of the origin.") var from: String?
    @Option(help: "How many differing rows to show of each table.") var rows: UInt = 10
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      let origin = try from ?? branch(name, at: server).origin
      guard !origin.isEmpty else {
        throw CleanExit.failure("error: the origin of \"\(name)\" was dropped; name another database with --from")
      }
      let target = try server.targetWithPassword()
      do throws(PostgresError) {
        let comparison = try DatabaseComparison(origin, name, at: target, shownRowsMax: Int(clamping: rows))
        if try !comparison.run() { return say("no differences") }
      } catch {
        throw CleanExit.failure(error.message, detail: error.detail, hint: error.hint)
      }
      throw ExitCode(1)
    }
  }

  struct Delete: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Drop a branch, and end its sessions. It refuses a database that is none.")

    @Argument(help: "The branch.") var name: String
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      let (branch, target) = (try branch(name, at: server), try server.targetWithPassword())
      do throws(PostgresError) {
        _ = try PostgresConnection(target).execute(
          "DROP DATABASE \(SQLText.quotedIdentifier(branch.name)) WITH (FORCE)")
      } catch {
        throw CleanExit.failure(error.message, detail: error.detail, hint: error.hint)
      }
      say("deleted \(name)")
    }
  }

  private static func branch(_ name: String, at server: ConnectionOptions) throws -> Branch {
    let branches: [Branch] = try BackupClient(server).ask(.branches)
    guard let found = branches.first(where: { $0.name.utf8.elementsEqual(name.utf8) }) else {
      throw CleanExit.failure("error: there is no branch \"\(name)\"")
    }
    return found
  }
}
