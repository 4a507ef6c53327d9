import PostgresClient
import Subscriptions

/// Compares the definitions and rights of an import's two databases.
///
/// The two servers word a definition differently. So where either database has changed, the source's definitions are made again in
/// the trial's database, and that is compared with the import's.
struct DefinitionComparison {
  struct Difference {
    var object: String
    var source: String?
    var apus: String?

    var checksum: UInt64 { ImportRecord.checksum(of: [object, source ?? "\0", apus ?? "\0"].joined(separator: "\0")) }

    var text: String {
      guard let source else { return "\(object) is only in Apus" }
      return apus.map { "\(object)\nat the source: \(source)\nin Apus:       \($0)" }
        ?? "Apus lacks \(object)\n\(source)"
    }
  }

  let source: ImportSource
  let database: ImportDatabase
  /// Nil to take the definitions as they are.
  let dump: SourceDump?
  let skipsRefused: Bool

  enum Verdict {
    /// - Parameter exceptions: the differences that the user has been told of.
    case equal(refusedCount: Int, exceptions: [String])
    case different
    case notCompared
  }

  /// - Parameter trial: what Apus makes of the source's definitions.
  static func differences(source: Inventory, trial: Inventory, apus: Inventory) -> [Difference] {
    trial.objects(differingFrom: apus).compactMap { object in
      let original = source.definitions[object]
      let difference = Difference(object: object, source: trial.definitions[object], apus: apus.definitions[object])
      // The user may have put something in the place of a refused definition.
      return original != nil && (difference.source == nil || Inventory.areSame(difference.apus, original))
        ? nil : difference
    }
  }

  static func differences(of roles: ImportRoles, in apus: PostgresConnection) throws(PostgresError) -> [Difference] {
    let own = try roles.facts(in: apus)
    return Set(own.keys).union(roles.facts.keys).sorted()
      .map { Difference(object: $0, source: roles.facts[$0], apus: own[$0]) }.filter { $0.source != $0.apus }
  }

  /// Lists the differences, or records that there are none.
  func run() throws -> Verdict {
    let apus = database.server
    var record = ImportRecord(comment: try RunningImport.comment(in: apus)) ?? ImportRecord()
    let theirs = try Inventory(of: source.server)
    guard let dump, !record.isOfRowsOnly || record.source != theirs.checksum else {
      guard record.isOfRowsOnly else { return .notCompared }
      record.source = theirs.checksum
      try apus.execute(record.statement)
      return .notCompared
    }
    let ours = try Inventory(of: apus)
    let roles = try ImportRoles(of: source, into: apus)
    var differences = try Self.differences(of: roles, in: apus)
    var findings = ImportFindings()
    let hasChanged = theirs.checksum != record.source || ours.checksum != record.apus
    if hasChanged {
      say(
        "The definitions have changed \(theirs.checksum != record.source ? "at the source" : "in Apus"). Comparing them."
      )
      let replay = DefinitionReplay(of: source, for: database)
      defer { replay.cleanUp(keepsRoles: false) }
      differences += Self.differences(source: theirs, trial: try Inventory(of: try replay.run(dump, roles)), apus: ours)
      findings.refusals = replay.findings.refusals.filter { record.known.insert($0.checksum).inserted }
      record.refusedCount = replay.findings.refusals.count
    }
    let exceptions = differences.filter { $0.source != nil }.map(\.object)
    differences.removeAll { record.known.contains($0.checksum) }
    findings.report()
    ImportFindings.list("These definitions and rights differ", differences.map(\.text))
    guard differences.isEmpty, findings.refusals.isEmpty || skipsRefused else { return .different }
    record.source = theirs.checksum
    record.apus = ours.checksum
    if hasChanged { try apus.execute(record.statement) }
    return .equal(refusedCount: record.refusedCount, exceptions: exceptions)
  }

  static let failure = PostgresError(
    "the definitions differ, and Apus goes on following the source",
    hint:
      "Make them alike, and run the command again. --skip-refused accepts what Apus refuses, and --rows-only all differences."
  )
}

extension ImportFindings.Refusal {
  var checksum: UInt64 { ImportRecord.checksum(of: "\(object) \(dependentCount)") }
}
