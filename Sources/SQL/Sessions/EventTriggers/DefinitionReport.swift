import Keys
import Schema
import SessionState
import Syntax
import SystemCatalog
import Values

/// What a definition has made, changed and dropped. It follows from the catalogs before and after the statement, so the steps that
/// lie between them do not show.
struct DefinitionReport {
  private let command: DefinedCommand
  private let after: CatalogSnapshot
  private let before: CatalogSnapshot
  private let changed: Set<TableID>
  private let old: [ObjectAddress]
  private let new: [ObjectAddress]

  /// - Parameters:
  ///   - changed: the descriptors that the statement has changed.
  ///   - named: those of its relations.
  init(
    of command: DefinedCommand, changed: Set<TableID>, named: Set<TableID>, from before: CatalogSnapshot,
    to after: CatalogSnapshot, facts: SessionFacts
  ) {
    func addresses(in catalog: CatalogSnapshot) -> [ObjectAddress] {
      changed.union(named).sorted().compactMap { catalog.tables[$0] }.flatMap {
        ObjectAddress.all(of: $0, in: catalog, facts: facts)
      }
    }
    self.command = command
    self.before = before
    self.after = after
    self.changed = changed
    old = addresses(in: before)
    new = addresses(in: after)
  }

  private static func text(_ value: String?) -> Datum { value.map { .text($0) } ?? .null }

  // MARK: pg_event_trigger_ddl_commands

  /// PostgreSQL shows the schema of these only where they are dropped.
  private static let schemaless = ["trigger", "policy"]

  var commands: [Row] {
    if let type = command.grantedType {
      return [[.null, .null, .null, .text(command.tag), .text(type), .null, .null, .bool(false), .null]]
    }
    if command.tag.hasPrefix("DROP") { return [] }
    let known = Set(old.map(\.key))
    let made = new.filter { !known.contains($0.key) }
    let subjects = subjects(among: made)
    // PostgreSQL lists a view twice where it replaces one.
    if command.tag == "CREATE VIEW", !made.contains(where: \.isWhole) {
      return (subjects + subjects).map { row(command.tag, $0) }
    }
    guard command.tag == "CREATE TABLE" || command.tag == "ALTER TABLE" else {
      return subjects.map { row(command.tag, $0) }
    }
    // PostgreSQL runs further commands for the sequences of columns, and for the keys of a new table.
    let sequences = made.filter { $0.type == "sequence" }
    var rows = sequences.map { row("CREATE SEQUENCE", $0) } + subjects.map { row(command.tag, $0) }
    if command.tag == "CREATE TABLE" {
      rows += made.filter { $0.type == "index" }.map { row("CREATE INDEX", $0) }
      rows += subjects.filter { after.tables[$0.owner]?.foreignKeys.isEmpty == false }.map { row("ALTER TABLE", $0) }
    }
    return rows + sequences.map { row("ALTER SEQUENCE", $0) }
  }

  private func subjects(among made: [ObjectAddress]) -> [ObjectAddress] {
    let named = new.filter { address in command.subjects.contains { $0.matches(address) } }
    guard command.tag.hasPrefix("CREATE") else { return named }
    // `IF NOT EXISTS` may have done nothing, and an index or a schema may have got a name that the statement does not have.
    let isIndex = command.tag == "CREATE INDEX"
    let found = isIndex ? [] : named.filter { changed.contains($0.owner) }
    return found.isEmpty ? Array(made.filter { isIndex ? $0.type == "index" : $0.isWhole }.prefix(1)) : found
  }

  private func row(_ tag: String, _ address: ObjectAddress) -> Row {
    [
      .oid(address.key.classID), .oid(address.key.oid), .int4(address.key.column), .text(tag), .text(address.type),
      Self.text(Self.schemaless.contains(address.type) ? nil : address.schema), .text(address.identity), .bool(false),
      .null,
    ]
  }

  // MARK: pg_event_trigger_dropped_objects

  var dropped: [Row] {
    guard command.tag.hasPrefix("DROP") || !command.removed.isEmpty else { return [] }
    // A change of a column's type makes indexes and constraints again, under their names.
    let keys = Set(new.map(\.key))
    let identities = Set(new.map { [$0.type, $0.identity] })
    let gone = old.filter { address in
      let goesWithRelation = address.key.column != 0 && after.tables[address.owner] == nil
      return !goesWithRelation && !keys.contains(address.key) && !identities.contains([address.type, address.identity])
    }
    let originals = gone.filter(isOriginal)
    let first = Set(originals.filter(\.isWhole).map(\.owner))
    let ordered =
      originals.filter { !$0.isWhole } + gone.filter { first.contains($0.owner) }
      + gone.filter { !first.contains($0.owner) && !isOriginal($0) }
    return ordered.map(row)
  }

  /// Whether the statement names it.
  private func isOriginal(_ address: ObjectAddress) -> Bool {
    if command.tag == "DROP OWNED" { return address.isWhole }
    return (command.removed.isEmpty ? command.subjects : command.removed).contains { $0.matches(address) }
  }

  /// Whether it goes by `CASCADE`, and not as a part of something else.
  private func isNormal(_ address: ObjectAddress) -> Bool {
    if address.isWhole, let schema = address.schema, before.schema(named: schema) != nil,
      after.schema(named: schema) == nil
    {
      return true
    }
    if isOriginal(address) { return false }
    if address.type == "default value",
      let sequence = before.tables[address.owner]?.column(named: address.name)?.defaultValue?.sequence
    {
      return after.tables[sequence] == nil
    }
    guard address.isWhole else {
      return address.type == "rule" || command.removed.isEmpty && after.tables[address.owner] != nil
    }
    let object = before.tables[address.owner]
    return object?.sequenceOwner == nil && object?.partition == nil && object?.statisticsObject == nil
  }

  private func row(_ address: ObjectAddress) -> Row {
    let lists: Row = [address.addressNames, address.addressArguments].map {
      .array(ArrayValue($0.map { .text($0) }, of: .text))
    }
    let front: Row = [
      .oid(address.key.classID), .oid(address.key.oid), .int4(address.key.column), .bool(isOriginal(address)),
      .bool(isNormal(address)), .bool(address.schema == TemporarySchema.alias), .text(address.type),
      Self.text(address.schema),
      address.hasUniqueName ? .text(address.name) : .null, .text(address.identity),
    ]
    return front + lists
  }
}

extension DefinedCommand.Subject {
  fileprivate func matches(_ address: ObjectAddress) -> Bool {
    address.name.utf8.elementsEqual(name.utf8)
      && (part.map(address.type.hasSuffix) ?? (address.isWhole || address.type == "index"))
  }
}
