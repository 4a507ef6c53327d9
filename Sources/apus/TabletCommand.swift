import ArgumentParser

/// `apus tablet`: what lies in which tablet, cutting one in two and merging two by hand.
struct TabletCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "tablet", abstract: "List the tablets of a cluster, cut one in two, or merge two.",
    subcommands: [List.self, Split.self, Merge.self])

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Show what lies in which tablet, and where.")
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      try server.run(
        """
        SELECT tablet_id AS tablet, string_agg(schema_name || '.' || table_name, ', ' ORDER BY table_id) AS relations, leader,
          replicas, pg_size_pretty(size_bytes) AS size, is_splitting AS splits
        FROM sys.tablets GROUP BY tablet_id, leader, replicas, size_bytes, is_splitting ORDER BY tablet_id
        """)
    }
  }

  struct Split: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Cut a tablet in two.",
      discussion: """
        Tablets that grow are cut by themselves. This does it now: no row is copied, and statements and open transactions go \
        on.
          apus tablet split 1004                          in the middle of its data
          apus tablet split notes --at '(1000), (2000)'   the tablets of a table, at these keys
        """)
    @Argument(help: "The number of a tablet; with --at, the name of a table.") var tablet: String
    @Option(name: .long, help: "Keys of the table.") var at: String?
    @OptionGroup var server: ConnectionOptions

    func validate() throws {
      if at == nil, Int64(tablet) == nil {
        throw ValidationError("\(tablet) is not the number of a tablet; where is that table to be cut? Give --at.")
      }
    }

    func run() throws {
      try server.run(
        at.map { "ALTER TABLE \(tablet) SPLIT AT VALUES (\($0))" }
          ?? "SELECT apus_split_tablet(\(tablet)) AS new_tablet")
    }
  }

  struct Merge: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Make one tablet of small neighbours.",
      discussion: """
        Their rows are copied into a new tablet, and statements that need them wait for a moment. It takes a moment in which no \
        transaction has anything there, and tablets of 16 MiB at most.
          apus tablet merge 1004     a tablet and the next one
          apus tablet merge notes    all tablets of a table
        """)
    @Argument(help: "The number of a tablet, or the name of a table.") var tablet: String
    @OptionGroup var server: ConnectionOptions

    func run() throws {
      let name = tablet.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "''")
      try server.run(
        Int64(tablet).map { "SELECT apus_merge_tablet(\($0)) AS new_tablet" }
          ?? "SELECT apus_merge_tablets('\(name)'::regclass) AS tablets_left")
    }
  }
}
