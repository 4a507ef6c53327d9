import PostgresClient
import Subscriptions
import Values

/// The first step of an import. It reports all that stands in the way, and tries the definitions in a database of its own.
///
/// Then it makes them and a disabled subscription, which tells a later run how far the import has got.
struct ImportTrial {
  private let source: ImportSource
  private let database: ImportDatabase
  private let slot = "\(RunningImport.name)_\(String(UInt32.random(in: .min ... .max), radix: 16))"
  private var findings = ImportFindings()

  init(of source: ImportSource, into database: ImportDatabase) { (self.source, self.database) = (source, database) }

  /// - Parameters:
  ///   - dump: nil where the tables exist.
  ///   - resumes: whether an interrupted run has made the subscription and some definitions.
  mutating func run(_ dump: SourceDump?, skipsRefused: Bool, keeps: Bool, resumes: Bool) throws {
    guard source.release >= 12 else {
      throw PostgresError("the source has release \(source.release)", hint: "An import needs PostgreSQL 12 or later.")
    }
    guard dump != nil || database.exists else {
      throw PostgresError("database \"\(database.name)\" does not exist", hint: nil)
    }
    // Before the dump, so that a change between the two shows later.
    let original = try Inventory(of: source.server)
    let tables = try source.tables()
    say("The source has \(tables.count) tables. Looking for what stands in the way.")
    let inspection = try SourceInspection(
      of: source, tables, copiesDefinitions: dump != nil,
      isFor18: database.dialect(forSourceOf: source.release) == .postgres18)
    findings = inspection.findings
    if !resumes { try inspectDestination(for: tables, mustHaveThem: dump == nil) }
    guard let dump, inspection.isReadable else {
      findings.refusals += try source.largeObjects()
      guard try passes(skipsRefused: skipsRefused, keeps: keeps) else { return }
      var record = ImportRecord()
      record.source = original.checksum
      record.isOfRowsOnly = true
      try database.server.execute("\(subscription); \(record.statement)")
      return
    }
    let roles = try ImportRoles(of: source, into: database.server)
    let replay = DefinitionReplay(of: source, for: database)
    var isKept = false
    defer { replay.cleanUp(keepsRoles: isKept) }
    do {
      let trial = try replay.run(dump, roles)
      findings.obstacles += replay.findings.obstacles
      findings.refusals += replay.findings.refusals
      findings.notes += replay.findings.notes
      isKept = try passes(skipsRefused: skipsRefused, keeps: keeps)
      guard isKept else { return }
      for statement in replay.acceptedForRoles { try trial.execute(statement) }
      let tried = try Inventory(of: trial)
      if database.exists {
        let definitions = ImportDefinitions(statements: replay.accepted)
        if !resumes { try database.server.execute("\(subscription); \(definitions.note(0))") }
        try definitions.make(in: try database.connect())
        try database.server.execute(try record(original, tried, try Inventory(of: database.server), roles).statement)
        return
      }
      try trial.execute("\(subscription); \(try record(original, tried, tried, roles).statement)")
    }
    try database.keepTrial()
  }

  /// Reports the findings.
  /// - Returns: whether the import begins.
  private func passes(skipsRefused: Bool, keeps: Bool) throws(PostgresError) -> Bool {
    findings.report()
    guard findings.obstacles.isEmpty, findings.refusals.isEmpty || skipsRefused else {
      throw PostgresError(
        "the source cannot be imported as it is; nothing was changed",
        hint: findings.obstacles.isEmpty
          ? "--skip-refused goes on without what is refused. Or make the tables yourself, and use --rows-only." : nil)
    }
    if !keeps { say("Nothing stands in the way of the import. Nothing was changed.") }
    return keeps
  }

  /// What only Apus had before, and what its roles are like, is the user's choice. Other differences have to go before the end.
  private func record(_ original: Inventory, _ tried: Inventory, _ made: Inventory, _ roles: ImportRoles)
    throws(PostgresError) -> ImportRecord
  {
    let ofRoles = try DefinitionComparison.differences(of: roles, in: database.server)
    ImportFindings.list(
      "These roles existed in Apus, and stay different", ofRoles.filter { $0.apus != nil }.map(\.text))
    let differences = DefinitionComparison.differences(source: original, trial: tried, apus: made)
    let open = differences.filter { $0.source != nil }
    ImportFindings.list("The database existed in Apus. Make these alike before --finish", open.map(\.text))
    var record = ImportRecord()
    record.source = original.checksum
    record.apus = (open.isEmpty ? made : tried).checksum
    record.refusedCount = findings.refusals.count
    record.known = Set(
      (ofRoles + differences.filter { $0.source == nil }).map(\.checksum) + findings.refusals.map(\.checksum))
    return record
  }

  /// A node connects for it, as its worker will.
  private var subscription: String {
    """
    CREATE SUBSCRIPTION \(RunningImport.name) CONNECTION \(SQLText.literal(source.target.connectionString))
    PUBLICATION \(ImportSource.publications(of: slot).joined(separator: ", ")) WITH (enabled = false, create_slot = false, slot_name = \(slot))
    """
  }

  private mutating func inspectDestination(for tables: [ImportSource.Table], mustHaveThem: Bool) throws(PostgresError) {
    let apus = database.server
    // The cluster's own database, which stands in for a missing one, may have an import itself.
    let other = subscription.replacing(
      "SUBSCRIPTION \(RunningImport.name)", with: "SUBSCRIPTION \(slot)", maxReplacements: 1)
    if let error = try apus.refusal(of: "BEGIN; \(other)") {
      let reason = [error.message, error.detail].compactMap(\.self).joined(separator: "\n")
      findings.obstacles.append(
        "Apus cannot subscribe to the source: \(reason)\nEach node has to reach it, as a role with REPLICATION.")
    }
    try apus.execute("ROLLBACK")
    var taken: [String] = []
    for table in database.exists ? tables : [] {
      if try !apus.has(relation: table.name) {
        if mustHaveThem { findings.refuse("table \(table.name)", "It does not exist in Apus. Create it first.") }
      } else if !mustHaveThem {
        taken.append(table.name)
      } else if try !apus.readTables("SELECT 1 FROM \(try apus.ownRows(of: table.name)) LIMIT 1").isEmpty {
        taken.append(table.name)
      }
    }
    let what =
      mustHaveThem ? "have rows in Apus already" : "exist in Apus already. Name a new database, or use --rows-only"
    findings.stop(at: taken, "These tables \(what)")
  }
}
