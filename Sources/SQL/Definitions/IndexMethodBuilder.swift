import Expressions
import Keys
import Schema
import Syntax
import SystemCatalog
import Values
import VectorIndex

extension IndexMethod {
  /// Finds the operator classes of an index's keys. Nil for a plain btree.
  init?(_ syntax: CreateIndexSyntax, keys: [IndexKey], in catalog: CatalogSnapshot) throws(SQLError) {
    let isOfVectors = syntax.method == .hnsw || syntax.method == .ivfflat
    if syntax.method == .bloom || isOfVectors, catalog.installed(extension: isOfVectors ? "vector" : "bloom") == nil {
      throw SQLError(.undefinedObject, "access method \"\(syntax.method)\" does not exist")
    }
    let isGlobal = { (option: OptionSyntax) in syntax.isUnique && option.name == GlobalKey.parameter }
    var options = try Self.options(syntax.options.filter { !isGlobal($0) }, known: syntax.method.parameters)
    if try Self.saysGlobal(syntax.options.filter(isGlobal)) { options.append(Self.globalOption) }
    if isOfVectors { try VectorClass.require(options: options) }
    let isExclusion = syntax.keys.first?.exclusionOperator != nil
    guard syntax.method != .btree || isExclusion else {
      for (given, key) in zip(syntax.keys, keys) where syntax.isUnique && key.expression.type.kind != .char {
        // It would make values equal that differ in blanks at their ends.
        guard let name = given.operatorClass, name.hasPrefix("bpchar_") else { continue }
        throw .unsupported(
          "the operator class \"\(name)\" in a unique index on another type", hint: "Index rtrim of the column.")
      }
      let classes = zip(syntax.keys, keys).map { Key(ofBtree: $0.operatorClass, for: $1.expression.type) }
      guard !options.isEmpty || classes.contains(where: \.isChosen) else { return nil }
      self.init(name: .btree, keys: classes, options: options)
      return
    }
    let lacks: [(Bool, String)] = [
      (syntax.isUnique, "unique indexes"),
      (keys.count > 1 && [.hash, .spgist, .hnsw, .ivfflat].contains(syntax.method), "multicolumn indexes"),
      (
        !syntax.includes.isEmpty && [.hash, .gin, .brin, .bloom, .hnsw, .ivfflat].contains(syntax.method),
        "included columns"
      ),
      (isExclusion && [.gin, .brin, .bloom, .hnsw, .ivfflat].contains(syntax.method), "exclusion constraints"),
      (syntax.keys.contains(where: \.isHashed) || syntax.split != nil, "HASH or SPLIT"),
    ]
    if let (_, feature) = lacks.first(where: \.0) {
      throw SQLError(.featureNotSupported, "access method \"\(syntax.method)\" does not support \(feature)")
    }
    self.init(name: syntax.method, keys: [], options: options)
    for (given, key) in zip(syntax.keys, keys) {
      let parameters = try Self.options(
        given.classOptions, known: ["siglen", "values_per_range", "n_distinct_per_range", "false_positive_rate"])
      self.keys.append(
        try self.key(given.operatorClass, parameters, given.exclusionOperator, for: key.expression.type, catalog))
    }
  }

  /// That of a unique constraint; nil unless it is global.
  init?(_ constraint: ConstraintSyntax, keys: [IndexKey]) throws(SQLError) {
    guard try Self.saysGlobal(constraint.globalOptions) else { return nil }
    guard let method = Self.btree(nil, of: keys, isGlobal: true) else { return nil }
    self = method
  }

  /// That of a unique index, as a global key or as none. Nil for a plain btree.
  static func btree(_ given: IndexMethod?, of keys: [IndexKey], isGlobal: Bool) -> IndexMethod? {
    let classes = keys.map { Key(ofBtree: nil, for: $0.expression.type) }
    var method = given ?? IndexMethod(name: .btree, keys: classes, options: [])
    method.options = method.options.filter { $0 != globalOption } + (isGlobal ? [globalOption] : [])
    return method.options.isEmpty && !method.keys.contains(where: \.isChosen) ? nil : method
  }

  private static func saysGlobal(_ given: [OptionSyntax]) throws(SQLError) -> Bool {
    guard let option = given.first else { return false }
    guard given.count == 1 else {
      throw SQLError(.invalidParameterValue, "parameter \"\(option.name)\" specified more than once")
    }
    let value = text(of: option)
    guard case .bool(let isGlobal)? = try? TextFormat.parse(value, as: .boolean, now: 0) else {
      throw SQLError(.invalidParameterValue, "invalid value for boolean option \"\(option.name)\": \(value)")
    }
    return isGlobal
  }

  /// The same method for keys of other types. A standard class gives way to that of the new type.
  func rebound(to types: [SQLType], in catalog: CatalogSnapshot) throws(SQLError) -> IndexMethod {
    var method = self
    method.keys = try zip(keys, types.suffix(keys.count)).map { old, type throws(SQLError) in
      let named = OperatorClass.with(oid: old.operatorClass).flatMap { $0.isStandard ? nil : $0.name }
      guard name != .btree || isExclusion else {
        try KeyEncoder.requireOrder(of: type)
        return Key(ofBtree: named, for: type)
      }
      return try key(named, old.options, old.exclusionOperator, for: type, catalog)
    }
    return method
  }

  private func key(
    _ className: String?, _ options: [String], _ exclusion: String?, for type: SQLType, _ catalog: CatalogSnapshot
  ) throws(SQLError)
    -> Key
  {
    if type.kind.rangeOfParts != nil, name != .gist { try KeyEncoder.requireOrder(of: type) }
    let typeName = TypeCatalog.format(SQLType(type.kind))
    let available = OperatorClass.all.filter { candidate in
      candidate.method == name
        && Extension.owning(candidate.oid).map { catalog.installed(extension: $0.name) != nil } ?? true
    }
    let named = available.first { $0.name == className }
    if let className, named == nil {
      throw SQLError(.undefinedObject, "operator class \"\(className)\" does not exist for access method \"\(name)\"")
    }
    guard let chosen = named ?? available.first(where: { $0.isStandard && $0.accepts(type.kind) }) else {
      throw SQLError(
        .undefinedObject, "data type \(typeName) has no default operator class for access method \"\(name)\"",
        hint: "You must specify an operator class for the index or define a default operator class for the data type.")
    }
    guard chosen.accepts(type.kind) else {
      throw SQLError(.datatypeMismatch, "operator class \"\(chosen.name)\" does not accept data type \(typeName)")
    }
    guard let terms = chosen.terms else { throw .unsupported("the operator class \"\(chosen.name)\"") }
    try chosen.vector?.require(key: type)
    if terms == .value || terms == .elements { try KeyEncoder.requireOrder(of: type) }
    if let exclusion { try require(exclusion, of: type, chosen, terms) }
    return Key(operatorClass: chosen.oid, options: options, terms: terms, exclusionOperator: exclusion)
  }

  private func require(_ exclusion: String, of type: SQLType, _ chosen: OperatorClass, _ terms: TermKind)
    throws(SQLError)
  {
    let test = try FunctionCatalog.bindOperator(exclusion, left: .column(0, type), right: .column(1, type))
    let shown =
      "operator \(exclusion)(\(TypeCatalog.format(SQLType(type.kind))),\(TypeCatalog.format(SQLType(type.kind))))"
    guard case .call(let function, _, _) = test, FunctionCatalog.commutator(of: function) == function else {
      throw SQLError(
        .wrongObjectType, "\(shown) is not commutative",
        detail: "Only commutative operators can be used in exclusion constraints.")
    }
    guard terms.operators.contains(exclusion) || exclusion == "<>" && name == .gist && terms == .value else {
      throw SQLError(.wrongObjectType, "\(shown) is not a member of operator family \"\(chosen.name)\"")
    }
    guard test.volatility == .immutable else { throw .unsupported("\(shown) in an exclusion constraint") }
  }

  private static func text(of option: OptionSyntax) -> String {
    switch option.value {
    case .text(let text): text
    case .number(let number): String(number)
    case .none, .list, .star: "true"
    }
  }

  private static func options(_ given: [OptionSyntax], known: [String]) throws(SQLError) -> [String] {
    try given.map { option throws(SQLError) -> String in
      guard known.contains(option.name) else {
        throw SQLError(.invalidParameterValue, "unrecognized parameter \"\(option.name)\"")
      }
      let value = text(of: option)
      guard Double(value) != nil || value == "auto" || (try? TextFormat.parse(value, as: .boolean, now: 0)) != nil
      else {
        throw SQLError(.invalidParameterValue, "invalid value for option \"\(option.name)\": \(value)")
      }
      return "\(option.name)=\(value)"
    }
  }
}

extension IndexMethod.Key {
  /// The class is only shown: entries are in the type's own order. One that does not take the type gives way to the standard one.
  fileprivate init(ofBtree name: String?, for type: SQLType) {
    let kind = type.kind == .citext ? .text : type.kind
    let named = OperatorClass.all.first { $0.method == .btree && $0.name == name && $0.accepts(kind) }
    let oid = (named ?? OperatorClass.standard(for: type.kind))?.oid
    self.init(operatorClass: oid ?? 0, options: [], terms: .value, exclusionOperator: nil)
  }

  fileprivate var isChosen: Bool { OperatorClass.with(oid: operatorClass)?.isStandard == false }
}

extension IndexMethod.Name {
  /// Its storage parameters. They say how PostgreSQL fills pages, and there are none here.
  fileprivate var parameters: [String] {
    switch self {
    case .btree: ["fillfactor", "deduplicate_items"]
    case .hash, .spgist: ["fillfactor"]
    case .gist: ["fillfactor", "buffering"]
    case .gin: ["fastupdate", "gin_pending_list_limit"]
    case .hnsw: ["m", "ef_construction"]
    case .ivfflat: ["lists"]
    case .brin: ["pages_per_range", "autosummarize"]
    case .bloom: ["length"] + (1...32).map { "col\($0)" }
    }
  }
}
