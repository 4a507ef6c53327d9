import ArgumentParser
import Foundation
import PostgresClient
import Runtime
import Server

extension PlacementCommand {
  struct Apply: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Bring a cluster to what a file says.",
      discussion: """
        Runs the statements that `plan` shows, then waits until the replicas are where they should be. It may be \
        interrupted at any time: the cluster goes on moving, and running it again does what is left. The exit status is \
        1 while a table of the file is missing, or cannot be placed.
        """)
    @OptionGroup var file: File
    @OptionGroup var server: NodePages
    @Flag(name: .long, help: "Do not wait for the replicas.")
    var noWait = false
    @Flag(name: .long, help: "Succeed although tables of the file do not exist yet.")
    var allowMissing = false

    func run() async throws {
      let placement = try file.read(for: try server.database())
      let status = try server.status()
      let plan = try PlacementCommand.plan(placement, for: status)
      try change(plan, status)
      let absences = plan.absences.joined(separator: "\n")
      guard absences.isEmpty || allowMissing else {
        throw CleanExit.failure(
          "error: \(absences)\nhint: create the table, mend its name, or name its database with -d; then run the command again"
        )
      }
      if !absences.isEmpty { say(absences) }
      if noWait { return }
      try await follow(placement)
      say(absences.isEmpty ? "everything is where \(file.file) says" : "everything else is where \(file.file) says")
    }

    private func change(_ plan: PlacementPlan, _ status: StatusDocument) throws {
      let statements = plan.changes.flatMap { change in change.statements.map { (sql: $0, database: change.database) } }
      for (position, statement) in statements.enumerated() {
        say(statement.sql)
        let left = "\(statements.count - position) of \(statements.count) statements are left"
        try server.execute(
          statement.sql, in: statement.database, at: status, hint: "\(left); mend the cause and run the command again")
      }
    }

    /// Says how many replicas are left until there are none.
    private func follow(_ placement: PlacementFile) async throws {
      var last = ""
      while true {
        let status = try server.status()
        let plan = try PlacementCommand.plan(placement, for: status)
        guard plan.changes.isEmpty else {
          throw CleanExit.failure("error: another client changed the placement meanwhile\nhint: run the command again")
        }
        let count = plan.moves.reduce(0) { $0 + $1.added.count }
        if plan.isDone {
          for (tablespace, obstacle) in plan.obstacles.sorted(by: { $0.key < $1.key }) {
            say("the rule of \(tablespace) cannot be kept now: \(obstacle); its replicas stay where they are")
          }
          if placement.namedTablespaces.isDisjoint(with: plan.obstacles.keys) { return }
          throw CleanExit.failure(
            "error: not everything is where \(file.file) says\nhint: start or add nodes that the rule allows, and run the command again"
          )
        }
        let line =
          !plan.separations.isEmpty
          ? "to be split from shared tablets, once their open transactions have ended: "
            + plan.separations.map(\.table).joined(separator: ", ")
          : count == 0
            ? "the last replicas are given up"
            : "\(count) replica\(count == 1 ? "" : "s") to go, \(PlacementText.size(plan.bytesToCopy))"
        if line != last { PlacementCommand.show(line + "\n") }
        last = line
        try await Task.sleep(for: .milliseconds(500))
      }
    }
  }
}
