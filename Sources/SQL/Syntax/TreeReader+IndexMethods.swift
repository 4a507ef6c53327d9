import Schema
import Values

extension TreeReader {
  /// `lsm` is YugabyteDB's name for a btree.
  func indexMethod(_ name: String?) throws(SQLError) -> IndexMethod.Name {
    guard let name, name != "lsm" else { return .btree }
    guard let method = IndexMethod.Name(rawValue: name) else {
      throw SQLError(.undefinedObject, "access method \"\(name)\" does not exist")
    }
    return method
  }

  mutating func key(_ node: ParseNode, of index: CreateIndexSyntax) throws(SQLError) -> IndexKeySyntax {
    let expression = try indexKey(node, at: index.relation.location, method: index.method)
    let element = node["IndexElem"]
    let (order, nulls) = (element?.string("ordering"), element?.string("nulls_ordering"))
    let nullsFirst: Bool? = nulls == "SORTBY_NULLS_FIRST" ? true : nulls == "SORTBY_NULLS_LAST" ? false : nil
    if index.method != .btree, order == "SORTBY_ASC" || order == "SORTBY_DESC" || nullsFirst != nil {
      let options = nullsFirst == nil ? "ASC/DESC" : "NULLS FIRST/LAST"
      throw SQLError(.featureNotSupported, "access method \"\(index.method)\" does not support \(options) options")
    }
    var key = IndexKeySyntax(
      expression: expression, isDescending: order == "SORTBY_DESC", isHashed: false, nullsFirst: nullsFirst)
    key.operatorClass = element?.names("opclass").last
    if index.method != .btree { key.classOptions = options(element?.list("opclassopts") ?? []) }
    return key
  }

  /// The index of an `EXCLUDE` constraint.
  /// `(a, b WITHOUT OVERLAPS)` is `EXCLUDE USING gist (a WITH =, b WITH &&)`.
  func temporalIndex(_ body: ParseNode) throws(SQLError) -> CreateIndexSyntax {
    let names = body.names("keys").dropLast()
    guard names.count > 1 else {
      throw SQLError(.syntaxError, "constraint using WITHOUT OVERLAPS needs at least two columns", at: body.location)
    }
    let keys = names.indices.map { place in
      IndexKeySyntax(
        expression: .column([names[place]], at: nil), isDescending: false, isHashed: false,
        exclusionOperator: place == names.count - 1 ? "&&" : "=")
    }
    return CreateIndexSyntax(
      name: body.string("conname"), relation: RelationSyntax(name: ""), keys: keys, includes: body.names("including"),
      isUnique: false, nullsAreEqual: false, ifNotExists: false, tablespace: body.string("indexspace"), method: .gist)
  }

  mutating func exclusion(_ body: ParseNode) throws(SQLError) -> CreateIndexSyntax {
    var index = CreateIndexSyntax(
      name: body.string("conname"), relation: RelationSyntax(name: ""), keys: [], includes: body.names("including"),
      filter: try optional(body["where_clause"]), isUnique: false, nullsAreEqual: false, ifNotExists: false,
      tablespace: body.string("indexspace"))
    (index.method, index.options) = (try indexMethod(body.string("access_method")), options(body.list("options")))
    for pair in body.list("exclusions") {
      let parts = pair["List"]?.list("items") ?? []
      guard parts.count == 2 else { throw .unsupported("this element of EXCLUDE", at: body.location) }
      var key = try key(parts[0], of: index)
      key.exclusionOperator = parts[1]["List"]?.names("items").last
      index.keys.append(key)
    }
    return index
  }
}
