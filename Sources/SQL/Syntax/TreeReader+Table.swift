import Schema
import Values

extension TreeReader {
  package mutating func createTable(_ body: ParseNode) throws(SQLError) -> CreateTableSyntax {
    if body["ofTypename"] != nil { throw .unsupported("CREATE TABLE … OF type") }
    if let method = body.string("accessMethod"), method != "heap" { throw .unsupported("the access method \(method)") }
    var create = CreateTableSyntax(
      relation: try newRelation(body["relation"], "table"), columns: [], constraints: [],
      options: options(body.list("options")),
      ifNotExists: body.bool("if_not_exists"), tablespace: body.string("tablespacename"))
    create.onCommit = body.string("oncommit").flatMap(CommitActionSyntax.init)
    for element in body.list("tableElts") {
      let (tag, node) = element.tagged
      switch tag {
      case "ColumnDef": create.columns.append(try column(node))
      case "Constraint": create.constraints.append(try constraint(node, isOfNewTable: true))
      case "TableLikeClause":
        create.likes.append(
          TableLikeSyntax(
            relation: relation(node["relation"]), options: TableLikeSyntax.Options(rawValue: node.int("options")),
            place: create.columns.count))
      default: throw .unsupported("this element of CREATE TABLE (\(tag))", at: node.location)
      }
    }
    create.split = clauses.sharding.split(in: statementStart...statementEnd)
    if let partitioning = body["partspec"] { create.partitioning = try self.partitioning(partitioning) }
    if let bound = body["partbound"], let parent = body.list("inhRelations").first {
      create.partitionOf = PartitionSyntax(table: relation(parent), bound: try partitionBound(bound))
    } else {
      create.parents = body.list("inhRelations").map { relation($0) }
    }
    return create
  }

  package mutating func column(_ node: ParseNode) throws(SQLError) -> ColumnSyntax {
    var column = ColumnSyntax(
      name: node.string("colname") ?? "", type: typeName(node["typeName"]), constraints: [], location: node.location)
    column.collation = node["collClause"]?.qualifiedName("collname")
    // The store compresses all values by its own method.
    if let method = node.peek("compression"), ["pglz", "lz4", "default"].contains(method.string) { method.skip() }
    for constraint in node.list("constraints") {
      guard let body = constraint["Constraint"] else { continue }
      // These say more of the one before them.
      if let deferral = Self.deferral(of: body.string("contype")), !column.constraints.isEmpty {
        let last = column.constraints.count - 1
        switch column.constraints[last].kind {
        case .foreignKey(var key):
          if key.deferral != .initially { key.deferral = deferral }
          column.constraints[last].kind = .foreignKey(key)
        case .unique(let names, let includes, let nullsAreEqual, let known):
          column.constraints[last].kind = .unique(
            names, includes: includes, nullsAreEqual: nullsAreEqual, known == .initially ? known : deferral)
        case .primaryKey(let names, _): column.constraints[last].kind = .deferrablePrimaryKey(names, deferral)
        case .deferrablePrimaryKey(let names, _):
          column.constraints[last].kind = .deferrablePrimaryKey(names, .initially)
        default: throw .unsupported("a deferrable constraint of this kind", at: body.location)
        }
        continue
      }
      column.constraints.append(try self.constraint(body, of: column.name))
    }
    return column
  }

  private static func deferral(of type: String?) -> ConstraintDeferral? {
    switch type {
    case "CONSTR_ATTR_DEFERRABLE": .onRequest
    case "CONSTR_ATTR_DEFERRED": .initially
    default: nil
    }
  }

  /// The operator classes whose order is that of an index without one: text is in the order of its bytes already.
  static func isStandard(_ operatorClass: String) -> Bool {
    ["text_pattern_ops", "varchar_pattern_ops", "bpchar_pattern_ops"].contains(operatorClass)
      || btreeClasses.contains(operatorClass)
  }

  private static let btreeClasses: Set<String> = [
    "bool_ops", "bpchar_ops", "bytea_ops", "date_ops", "float4_ops", "float8_ops", "int2_ops", "int4_ops", "int8_ops",
    "interval_ops", "jsonb_ops", "name_ops", "numeric_ops", "oid_ops", "text_ops", "time_ops", "timestamp_ops",
    "timestamptz_ops", "uuid_ops", "varchar_ops", "array_ops", "cidr_ops", "enum_ops", "inet_ops", "macaddr_ops",
    "macaddr8_ops", "range_ops", "timetz_ops", "bit_ops", "varbit_ops", "money_ops", "pg_lsn_ops", "xid8_ops",
    "citext_ops",
    "citext_pattern_ops", "btree_hstore_ops", "ltree_ops", "vector_ops", "halfvec_ops", "sparsevec_ops",
    "btree_geometry_ops", "btree_geography_ops", "cube_ops",
  ]

  package mutating func constraint(_ body: ParseNode, of column: String? = nil, isOfNewTable: Bool = false)
    throws(SQLError) -> ConstraintSyntax
  {
    let location = body.location
    let name = body.string("conname")
    let tablespace = body.string("indexspace")
    if tablespace != nil, body.string("contype") == "CONSTR_PRIMARY" {
      throw .unsupported(
        "USING INDEX TABLESPACE for a primary key", hint: "The rows lie in their key. Give the table a TABLESPACE.",
        at: location)
    }
    let globalOptions = options(
      body.list("options").filter { $0.peek("DefElem")?.peek("defname")?.string == GlobalKey.parameter })
    func made(_ kind: ConstraintSyntax.Kind) -> ConstraintSyntax {
      if case .unsupported = kind { body.skip() }
      var constraint = ConstraintSyntax(
        name: name, kind: kind, location: location, skipsValidation: body.bool("skip_validation"),
        isUninherited: body.bool("is_no_inherit"),
        tablespace: tablespace)
      if body.string("contype") == "CONSTR_PRIMARY" { constraint.keyIncludes = body.names("including") }
      constraint.globalOptions = globalOptions
      if let location, clauses.unenforced.contains(location) {
        constraint.isEnforced = false
        constraint.skipsValidation = true
      }
      return constraint
    }
    if !["CONSTR_IDENTITY", "CONSTR_EXCLUSION"].contains(body.string("contype") ?? "") {
      skipStorageOptions(body.list("options"))
    }
    if body.names("keys").last == ClauseMark.period.rawValue {
      var constraint = made(.exclusion(try temporalIndex(body), deferral(of: body)))
      constraint.temporalKey = body.string("contype") == "CONSTR_PRIMARY" ? .primary : .unique
      return constraint
    }
    switch body.string("contype") {
    case "CONSTR_NULL", nil: return made(.null)
    case "CONSTR_NOTNULL": return made(.notNull)
    case "CONSTR_DEFAULT":
      guard let value = try optional(body["raw_expr"]) else { return made(.null) }
      return made(.defaultValue(value))
    case "CONSTR_CHECK":
      guard let condition = try optional(body["raw_expr"]) else { return made(.null) }
      guard let argument = ClauseMark.notNull.argument(in: condition) else { return made(.check(condition)) }
      let name = if case .column(let names, _) = argument { names[names.count - 1] } else { column ?? "" }
      var constraint = made(.notNull)
      if constraint.isUninherited || constraint.skipsValidation && !isOfNewTable {
        constraint.kind = .check(.isNull(.column([name], at: location), isNegated: true, at: location))
        constraint.checkedColumn = name
      } else {
        constraint.column = name
      }
      return constraint
    case "CONSTR_PRIMARY":
      if let index = body.string("indexname") { return made(usingIndex(index, body)) }
      let columns = body.names("keys")
      let orders = columns.isEmpty ? [] : clauses.sharding.key(at: location ?? 0)?.orders ?? []
      if deferral(of: body) != .never || !globalOptions.isEmpty {
        guard orders.allSatisfy({ $0 == .unspecified }) else {
          throw .unsupported("an order or a hash in a deferrable or global primary key", at: location)
        }
        return made(.deferrablePrimaryKey(columns, deferral(of: body)))
      }
      return made(.primaryKey(columns, orders))
    case "CONSTR_IDENTITY":
      return made(.identity(always: body.string("generated_when") == "a", options(body.list("options"))))
    case "CONSTR_UNIQUE":
      if let index = body.string("indexname") { return made(usingIndex(index, body)) }
      return made(
        .unique(
          body.names("keys"), includes: body.names("including"), nullsAreEqual: body.bool("nulls_not_distinct"),
          deferral(of: body)))
    case "CONSTR_FOREIGN":
      if body.string("fk_matchtype") == "p" { return made(.unsupported("MATCH PARTIAL")) }
      return made(.foreignKey(try foreignKey(body)))
    case "CONSTR_ATTR_NOT_DEFERRABLE", "CONSTR_ATTR_IMMEDIATE": return made(.timing)
    case "CONSTR_ATTR_DEFERRABLE", "CONSTR_ATTR_DEFERRED": return made(.unsupported("a deferrable constraint"))
    case "CONSTR_EXCLUSION": return made(.exclusion(try exclusion(body), deferral(of: body)))
    case "CONSTR_GENERATED":
      body["generated_when"]?.skip()
      guard let value = try optional(body["raw_expr"]) else { return made(.null) }
      let virtual = ClauseMark.virtual.argument(in: value)
      var constraint = made(.generated(virtual ?? value))
      constraint.isVirtual = virtual != nil
      return constraint
    case let other: return made(.unsupported(other?.dropFirst("CONSTR_".count).description ?? "this constraint"))
    }
  }

  private func foreignKey(_ body: ParseNode) throws(SQLError) -> ForeignKeySyntax {
    let mark = ClauseMark.period.rawValue
    let own = body.names("fk_attrs")
    let referenced = body.names("pk_attrs")
    guard referenced.isEmpty || own.contains(mark) == referenced.contains(mark) else {
      let sides =
        own.contains(mark) ? "referencing table but not the referenced" : "referenced table but not the referencing"
      throw SQLError("42830", "foreign key uses PERIOD on the \(sides) table")
    }
    return ForeignKeySyntax(
      columns: own.filter { $0 != mark }, referenced: relation(body["pktable"]),
      referencedColumns: referenced.filter { $0 != mark }, onDelete: action(body.string("fk_del_action")),
      onUpdate: action(body.string("fk_upd_action")), isMatchFull: body.string("fk_matchtype") == "f",
      deferral: deferral(of: body), columnsSetOnDelete: body.names("fk_del_set_cols"), hasPeriod: own.contains(mark))
  }

  private func usingIndex(_ name: String, _ body: ParseNode) -> ConstraintSyntax.Kind {
    .usingIndex(name, isPrimaryKey: body.string("contype") == "CONSTR_PRIMARY", deferral(of: body))
  }

  package func deferral(of constraint: ParseNode) -> ConstraintDeferral {
    let isDeferrable = constraint.bool("deferrable")
    return constraint.bool("initdeferred") ? .initially : isDeferrable ? .onRequest : .never
  }

  private func action(_ letter: String?) -> ReferentialAction {
    switch letter {
    case "r": .restrict
    case "c": .cascade
    case "n": .setNull
    case "d": .setDefault
    default: .noAction
    }
  }

  // MARK: - Indexes

  package mutating func createIndex(_ body: ParseNode) throws(SQLError) -> CreateIndexSyntax {
    var index = CreateIndexSyntax(
      name: body.string("idxname"), relation: relation(body["relation"]), keys: [],
      includes: body.list("indexIncludingParams").compactMap { $0["IndexElem"]?.string("name") },
      filter: try optional(body["whereClause"]), isUnique: body.bool("unique"),
      nullsAreEqual: body.bool("nulls_not_distinct"), ifNotExists: body.bool("if_not_exists"),
      isConcurrent: body.bool("concurrent"), tablespace: body.string("tableSpace"))
    (index.method, index.options) = (try indexMethod(body.string("accessMethod")), options(body.list("options")))
    let range = statementStart...statementEnd
    let isHashed = clauses.sharding.indexKeys.first { range.contains($0.offset) }?.isHashed ?? []
    for (position, node) in body.list("indexParams").enumerated() {
      index.keys.append(try key(node, of: index))
      index.keys[position].isHashed = position < isHashed.count && isHashed[position]
    }
    index.split = clauses.sharding.split(in: range)
    return index
  }

  /// A column or expression that an index is over, or that ON CONFLICT names.
  mutating func indexKey(_ node: ParseNode, at location: Int?, method: IndexMethod.Name = .btree) throws(SQLError)
    -> ExpressionSyntax
  {
    guard let element = node["IndexElem"] else { throw .unsupported("this kind of index key", at: location) }
    if method == .btree, let operatorClass = element.names("opclass").last, !Self.isStandard(operatorClass) {
      throw .unsupported(
        "the operator class \"\(operatorClass)\"", hint: "Leave it out: values are kept in their type's own order.",
        at: location)
    }
    let key = try optional(element["expr"]) ?? .column([element.string("name") ?? ""], at: nil)
    let collation = element.qualifiedName("collation")
    return collation.isEmpty ? key : .collate(key, collation, at: nil)
  }
}
