import Binder
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// `CREATE OPERATOR` and `CREATE CAST`.
extension Definer {
  /// - Throws: 0A000 for a domain, which values do not carry.
  func operandTypes(_ names: [TypeNameSyntax]) throws(SQLError) -> [SQLType] {
    try names.map { name throws(SQLError) in
      let (type, declared) = try bindingContext().valueType(name)
      guard declared.flatMap({ catalog.tables[$0.id]?.domain }) == nil else {
        throw .unsupported("an operator, a cast or a range type for a domain", hint: "Name its base type.")
      }
      return SQLType(type.kind.collated(by: nil), type.unmodified.modifier)
    }
  }

  func `operator`(named name: String, _ attributes: [AuxiliarySyntax.Attribute]) throws(SQLError) -> Auxiliary {
    try attributes.requireOnly(
      [
        "function", "procedure", "leftarg", "rightarg", "commutator", "negator", "restrict", "join", "hashes", "merges",
      ],
      as: "operator attribute")
    guard let functionName = (attributes["function"] ?? attributes["procedure"])?.value else {
      throw SQLError("42P13", "operator function must be specified")
    }
    guard let rightName = attributes["rightarg"]?.type else {
      throw SQLError("42P13", "operator right argument type must be specified")
    }
    let types = try operandTypes([attributes["leftarg"]?.type, rightName].compactMap(\.self))
    let function = try self.function(named: functionName, taking: types)
    var own = OperatorDescriptor(left: types.dropLast().first, right: types[types.count - 1], function: function.id)
    (own.commutator, own.negator) = (
      attributes["commutator"]?.value.last ?? "", attributes["negator"]?.value.last ?? ""
    )
    (own.restriction, own.join) = (try estimator(attributes["restrict"]), try estimator(attributes["join"]))
    (own.hashes, own.merges) = (attributes["hashes"] != nil, attributes["merges"] != nil)
    if function.result != .boolean, !own.negator.isEmpty || own.restriction | own.join != 0 || own.hashes || own.merges
    {
      throw SQLError("42P13", "only boolean operators can have a negator, an estimator, HASHES or MERGES")
    }
    if own.left == nil, !own.commutator.isEmpty {
      throw SQLError("42P13", "only binary operators can have commutators")
    }
    return Auxiliary(name: name, .operator(own), needs: needs(types, function.id))
  }

  private func estimator(_ attribute: AuxiliarySyntax.Attribute?) throws(SQLError) -> UInt32 {
    guard let name = attribute?.value.last else { return 0 }
    guard let known = FunctionCatalog.functions(named: name).first, name.hasSuffix("sel") else {
      throw SQLError(.undefinedFunction, "function \(name)(internal, oid, internal, integer) does not exist")
    }
    return known.id.rawValue
  }

  func cast(between types: [SQLType], by name: FunctionNameSyntax?, _ context: CastContext) throws(SQLError)
    -> Auxiliary
  {
    let (source, target) = (types[0], types[1])
    for type in types where type.composite == nil && TypeCatalog.entry(type.kind).type == "p" {
      throw SQLError(.wrongObjectType, "data type \(TypeCatalog.format(type)) is a pseudo-type")
    }
    let (from, to) = (TypeCatalog.format(source), TypeCatalog.format(target))
    let owned = types.compactMap { $0.ownObject.flatMap { catalog.tables[TableID($0)] } }
    guard rights.isSuperuser || owned.contains(where: rights.owns) else {
      throw .denied("must be owner of type \(from) or type \(to)")
    }
    guard source != target else { throw SQLError("42P17", "source data type and target data type are the same") }
    guard !FunctionCatalog.listsCast(from: source.kind, to: target.kind) else {
      throw SQLError(.duplicateObject, "cast from type \(from) to type \(to) already exists")
    }
    let id = try name.map { name throws(SQLError) in try castFunction(name, from: source, to: target) }
    let own = CastDescriptor(source: source, target: target, function: id, context: context)
    return Auxiliary(name: "", .cast(own), needs: needs(types, id))
  }

  private func castFunction(_ name: FunctionNameSyntax, from source: SQLType, to target: SQLType) throws(SQLError)
    -> TableID
  {
    var parameters = try operandTypes(name.arguments ?? [])
    if name.arguments == nil, let only = try function(name)?.function {
      parameters = bindingContext().shaped(only).parameters.map(\.type)
    }
    let function = try self.function(
      named: (name.name.schema.map { [$0] } ?? []) + [name.name.name], taking: parameters)
    func fits(_ from: TypeKind, _ to: TypeKind) -> Bool {
      FunctionCatalog.cast(from: from, to: to).map { $0.method == .relabel && $0.context == .implicit } ?? false
    }
    guard let first = parameters.first, fits(source.kind, first.kind), first.composite == source.composite else {
      throw SQLError("42P17", "argument of cast function must match or be binary-coercible from source data type")
    }
    guard [SQLType.int4, .boolean].starts(with: parameters.dropFirst()) else {
      throw SQLError("42P17", "the further arguments of a cast function must be of type integer and boolean")
    }
    guard fits(function.result, target.kind) else {
      throw SQLError("42P17", "return data type of cast function must match or be binary-coercible to target data type")
    }
    return function.id
  }

  /// The function that takes these types as they are. Overloads for composite types differ only in these.
  func function(named name: [String], taking types: [SQLType]) throws(SQLError) -> (id: TableID, result: TypeKind) {
    let context = bindingContext()
    try context.requireUsage(ofSchema: name.dropLast().last)
    guard types.contains(where: { $0.composite != nil }) else {
      let found = try part(named: name, taking: types.map(\.kind))
      return (TableID(found.id), found.result)
    }
    for object in context.ownFunctions(named: name) where object.traits.aggregate == nil {
      guard let own = object.function.map(context.shaped), !own.returnsSet, own.parameters.map(\.type) == types else {
        continue
      }
      try rights.require(.execute, on: object)
      return (object.id, own.result.kind)
    }
    let shown = types.map(TypeCatalog.format).joined(separator: ", ")
    throw SQLError(.undefinedFunction, "function \(name.joined(separator: "."))(\(shown)) does not exist")
  }

  private func needs(_ types: [SQLType], _ function: TableID?) -> [TableID] {
    let extensions = types.compactMap {
      Extension.owning($0.kind.oid).flatMap { catalog.installed(extension: $0.name) }
    }
    let objects = (types.compactMap(\.ownObject).map { TableID($0) } + [function].compactMap(\.self)).compactMap {
      catalog.tables[$0]
    }
    return Set((objects + extensions).map(\.id)).sorted()
  }
}
