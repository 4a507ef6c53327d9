import Binder
import Schema
import Syntax
import SystemCatalog
import Values

extension Definer {
  func createCollation(_ name: RelationSyntax, _ options: [OptionSyntax], ifNotExists: Bool) async throws(SQLError) {
    let changes = try schemaChanges("CREATE COLLATION")
    let schema = try TableBuilder.targetSchema(name, bindingContext())
    try requireCreation(in: schema)
    let collation = try collation(options)
    do throws(SQLError) { try requireNoCollation(named: name.name, in: schema) } catch {
      guard ifNotExists else { throw error }
      return try await skip(error.message, error.state)
    }
    let object = TableDescriptor(
      .collation(collation), schema: schema, name: TableDescriptor.objectName(ofCollation: name.name))
    try await changes.change(.createObject(object))
  }

  func requireNoCollation(named name: String, in schema: String) throws(SQLError) {
    guard catalog.relation(schema: schema, name: TableDescriptor.objectName(ofCollation: name)) != nil else { return }
    throw SQLError(.duplicateObject, "collation \"\(name)\" already exists")
  }

  /// Columns keep the version that their keys were made with, until they get the collation again.
  func refreshVersion(of object: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) {
    guard var collation = object.collation else { return }
    let old = collation.definition.version
    if let locale = collation.definition.locale {
      collation.definition.version = try Collation.version(ofLocale: locale)
    }
    let new = collation.definition.version
    try await notice(
      SQLError("00000", new == old ? "version has not changed" : "changing version from \(old) to \(new)"), .notice)
    try await changes.redefine(object.id) { [collation] in $0.kind = .collation(collation) }
  }

  private func collation(_ options: [OptionSyntax]) throws(SQLError) -> CollationDescriptor {
    var given: [String: String] = [:]
    for option in options {
      guard ["from", "locale", "lc_collate", "lc_ctype", "provider", "deterministic", "version"].contains(option.name)
      else {
        throw SQLError(.syntaxError, "collation attribute \"\(option.name)\" not recognized", at: option.location)
      }
      guard given[option.name] == nil, option.name != "from" || options.count == 1 else { throw conflictingOptions }
      switch option.value {
      case .list(let names) where option.name == "from": return try copy(of: names)
      case .text(let text) where option.name == "from": return try copy(of: [text])
      case .text(let text): given[option.name] = text
      case .number(let number): given[option.name] = String(number)
      case .none where option.name == "deterministic": given[option.name] = "true"
      default: throw SQLError(.syntaxError, "\(option.name) requires a parameter", at: option.location)
      }
    }
    if given["locale"] != nil, given["lc_collate"] ?? given["lc_ctype"] != nil { throw conflictingOptions }
    guard
      case .bool(let isDeterministic)? = try? TextFormat.parse(given["deterministic"] ?? "true", as: .boolean, now: 0)
    else { throw SQLError(.syntaxError, "deterministic requires a Boolean value") }
    var collation: CollationDescriptor
    switch given["provider"]?.asciiLowercased ?? "libc" {
    case "icu":
      guard let locale = given["locale"] else { throw SQLError("42P17", "parameter \"locale\" must be specified") }
      let definition = Collation.Definition(
        oid: 0, locale: locale, isDeterministic: isDeterministic, version: try Collation.version(ofLocale: locale))
      collation = CollationDescriptor(definition, provider: .icu, localeName: locale)
    case "libc":
      guard isDeterministic else {
        throw SQLError(.featureNotSupported, "nondeterministic collations not supported with this provider")
      }
      collation = try systemCollation(
        given["locale"] ?? given["lc_collate"], characters: given["locale"] ?? given["lc_ctype"])
    case "builtin" where facts.dialect >= .postgres18:
      guard let locale = given["locale"] else { throw SQLError("42P17", "parameter \"locale\" must be specified") }
      guard isDeterministic, ["C", "C.UTF-8", "C.UTF8"].contains(locale) else {
        throw .unsupported("this collation of the provider builtin", hint: "Its locale has to be C or C.UTF-8.")
      }
      let name = locale == "C" ? locale : "C.UTF-8"
      collation = try systemCollation(name, characters: name)
    case let other: throw SQLError("42P17", "unrecognized collation provider: \(other)")
    }
    if let version = given["version"], collation.definition.locale != nil { collation.definition.version = version }
    return collation
  }

  /// A locale of the C library stands for ICU's of the same language and country.
  private func systemCollation(_ order: String?, characters: String?) throws(SQLError) -> CollationDescriptor {
    guard let order, let characters else {
      throw SQLError("42P17", "parameter \"\(order == nil ? "lc_collate" : "lc_ctype")\" must be specified")
    }
    guard let known = PredefinedCollation.named(order), known.descriptor.provider == .libc, order != "default" else {
      throw SQLError(.invalidParameterValue, "could not create locale \"\(order)\": No such file or directory")
    }
    guard PredefinedCollation.named(characters).map({ $0.locale == known.locale }) == true else {
      throw .unsupported("a collation whose LC_CTYPE differs from its LC_COLLATE")
    }
    return CollationDescriptor(known.definition, provider: .libc, localeName: order)
  }

  private func copy(of names: [String]) throws(SQLError) -> CollationDescriptor {
    let oid = try bindingContext().collation(named: names, at: nil).oid
    guard oid != PredefinedCollation.defaultOID,
      var collation = PredefinedCollation.with(oid: oid)?.descriptor
        ?? bindingContext().ownCollation(named: names)?.collation
    else { throw SQLError("42P17", "collation \"default\" cannot be copied") }
    if let locale = collation.definition.locale {
      collation.definition.version = try Collation.version(ofLocale: locale)
    }
    return collation
  }
}

private let conflictingOptions = SQLError(.syntaxError, "conflicting or redundant options")
