import Expressions
import Keys
import Plan
import Schema
import Values

/// The relations of `pg_catalog` about indexes, constraints, and what depends on what.
enum ConstraintCatalog {
  static let all = [index, constraint, dependencies, Dependencies.shared]

  static func vector(_ numbers: [Int]) -> Datum {
    .array(ArrayValue(numbers.map { .int2(Int16(clamping: $0)) }, of: .int2, lowerBound: 0))
  }
  private static func oids(_ oids: [UInt32]) -> Datum {
    .array(ArrayValue(oids.map { .oid($0) }, of: .oid, lowerBound: 0))
  }

  static let index = VirtualTable(
    "pg_index", keys: ["indexrelid": .id, "indrelid": .id],
    [
      "indexrelid", "indrelid", "indnatts", "indnkeyatts", "indisunique", "indnullsnotdistinct", "indisprimary",
      "indimmediate", "indisvalid", "indisready", "indislive", "indkey", "indcollation", "indclass", "indoption",
      "indexprs", "indpred", "indisreplident", "indisexclusion",
    ]
  ) { input in
    input.listedIndexes.map { listed in
      let keys = listed.keys
      let collations = KeyCollations(table: listed.table, catalog: input.catalog, facts: input.facts)
      let expressions = keys.filter { $0.column == nil }.map(\.sql)
      let state = listed.index?.state ?? .ready
      var numbers: [Int] = keys.map { key in key.column.map { $0 + 1 } ?? 0 }
      numbers += listed.includes.map { $0 + 1 }
      var row: Row = [
        .oid(listed.oid), .oid(listed.table.id.rawValue), .int2(Int16(clamping: keys.count + listed.includes.count)),
        .int2(Int16(clamping: keys.count)), .bool(listed.isUnique), .bool(listed.index?.nullsAreEqual ?? false),
        .bool(listed.isPrimaryKey), .bool(!(listed.index?.deferral.isDeferrable ?? false)),
        .bool(state.isReadable && listed.coversPartitions),
        .bool(state.addsEntries), .bool(true),
        vector(numbers),
        oids(keys.map { collations.oid(of: $0.expression, sql: $0.sql) }),
        oids(
          listed.index?.method?.keys.map(\.operatorClass)
            ?? keys.map { OperatorClass.standard(for: $0.type.kind)?.oid ?? 0 }),
        // DESC and NULLS FIRST.
        vector(keys.map(\.option)),
        expressions.isEmpty ? .null : .text(expressions.joined(separator: ", ")),
        listed.index?.predicate.map { .text($0.sql) } ?? .null,
        .bool(listed.table.traits.replicaIdentity == .index(listed.oid)), .bool(listed.index?.isExclusion ?? false),
      ]
      row[12] = .collations(row[12])
      return row
    }
  }

  static let constraint = VirtualTable(
    "pg_constraint",
    keys: [
      "oid": .id, "conrelid": .optionalID, "contypid": .optionalID, "confrelid": .target, "conname": .constraintName,
      "connamespace": .member,
    ],
    [
      "oid", "conname", "connamespace", "contype", "condeferrable", "condeferred", "convalidated", "conrelid",
      "conindid", "confrelid", "confupdtype", "confdeltype", "confmatchtype", "conislocal", "conkey", "confkey",
      "conbin", "contypid", "coninhcount", "conparentid", "confdelsetcols", "connoinherit", "conpfeqop", "conppeqop",
      "conffeqop", "conexclop",
    ]
  ) { input in
    func numbers(_ positions: [Int]?) -> Datum {
      guard let positions, !positions.isEmpty else { return .null }
      return .array(ArrayValue(positions.map { .int2(Int16(clamping: $0 + 1)) }, of: .int2))
    }
    let all = input.objects.filter { $0.isTable || $0.partition != nil }.flatMap {
      input.catalog.listedConstraints(of: $0, in: input.facts.dialect)
    }
    return all.map { listed -> Row in
      let key = listed.foreignKey
      let isCondition = listed.kind == .check || listed.kind == .notNull
      let isInherited =
        isCondition && listed.isInheritable || listed.parent != nil || key != nil && listed.table.partitioning != nil
      let check = InheritedPart.check(listed.name)
      let parentCount = max(input.catalog.parents(passing: listed).count, listed.parent == nil ? 0 : 1)
      let isLocal = listed.parent == nil && (parentCount == 0 || !listed.table.onlyInherits(check))
      let row: Row = [
        .oid(listed.oid), .text(listed.name), .oid(RelationCatalog.schemaOID(listed.table.schema, in: input.catalog)),
        .text(listed.kind.rawValue), .bool(listed.deferral.isDeferrable), .bool(listed.deferral == .initially),
        .bool(listed.isValidated), .oid(listed.table.id.rawValue), .oid(listed.index),
        .oid(key?.referencedTable.rawValue ?? 0), .text(key?.onUpdate.letter ?? " "),
        .text(key?.onDelete.letter ?? " "), .text(key.map { $0.isMatchFull ? "f" : "s" } ?? " "),
        .bool(isLocal),
        numbers(listed.columns), numbers(key?.referencedColumns), listed.condition.map { .text($0) } ?? .null,
        .oid(0), .int4(Int32(parentCount)), .oid(isCondition ? 0 : listed.parent ?? 0),
        numbers(key?.columnsSetOnDelete), .bool(!isInherited),
      ]
      return row + operators(of: listed, in: input.catalog)
    } + OwnCatalog.constraints(of: input.objects(.valueType), in: input.catalog, input.facts.dialect)
      + TriggerCatalog.constraints(of: input.objects, in: input.catalog)
  }

  /// Of the operators, by the functions behind them.
  private static let operatorIDs: [FunctionID: UInt32] = Dictionary(
    FunctionCatalog.operators.map { ($0.function, $0.oid) }, uniquingKeysWith: { first, _ in first })

  /// From `conpfeqop` to `conexclop`.
  private static func operators(of listed: ListedConstraint, in catalog: CatalogSnapshot) -> Row {
    func list(_ names: [String], _ left: [SQLType], _ right: [SQLType]) -> Datum {
      let ids = zip(names, zip(left, right)).map { (name, types) -> Datum in
        let call = try? FunctionCatalog.resolveOperator(name, left: SQLType(types.0.kind), right: SQLType(types.1.kind))
        return .oid(call?.function.flatMap { operatorIDs[$0] } ?? 0)
      }
      return .array(ArrayValue(ids, of: .oid))
    }
    if let key = listed.foreignKey, let target = catalog.tables[key.referencedTable].map(catalog.columns(of:)) {
      let own = key.columns.filter(listed.table.columns.indices.contains).map { listed.table.columns[$0].type }
      let other = key.referencedColumns.filter(target.columns.indices.contains).map { target.columns[$0].type }
      let names = own.indices.map { key.hasPeriod && $0 == own.count - 1 ? "&&" : "=" }
      return [list(names, other, own), list(names, other, other), list(names, own, own)]
    }
    guard listed.kind == .exclusion || listed.isTemporal,
      let index = catalog.listedIndexes(of: listed.table).first(where: { $0.oid == listed.index })
    else { return [] }
    let names: [String] = index.index?.method?.keys.map { $0.exclusionOperator ?? "=" } ?? []
    return [.null, .null, .null, list(names, index.keys.map(\.type), index.keys.map(\.type))]
  }

  /// What clients look for: which column a sequence belongs to, which constraint an index, which relations a view reads.
  static let dependencies = VirtualTable(
    "pg_depend", keys: ["objid": .id, "refobjid": .target],
    ["classid", "objid", "objsubid", "refclassid", "refobjid", "refobjsubid", "deptype"]
  ) { input in
    let (classes, defaults, constraints, rules): (UInt32, UInt32, UInt32, UInt32) = (1259, 2604, 2606, 2618)
    func row(
      _ relation: UInt32, _ object: UInt32, on other: UInt32, _ referenced: UInt32, column: Int = 0, _ type: String
    ) -> Row {
      [
        .oid(relation), .oid(object), .int4(0), .oid(other), .oid(referenced), .int4(Int32(column)), .text(type),
      ]
    }
    // The views of `sys` and `pg_stat_statements` count as parts of an extension: pg_dump and pgModeler leave those out.
    let (schemas, extensions): (UInt32, UInt32) = (2615, 3079)
    func builtIn(_ relation: UInt32, _ object: UInt32) -> Row {
      row(relation, object, on: extensions, ProgramCatalog.languageExtension, "e")
    }
    var rows = [builtIn(schemas, RelationCatalog.schemaOID("sys", in: input.catalog))]
    let objects = input.objects
    rows += TypeObjectCatalog.dependencies(of: objects, in: input.catalog)
    rows.append(builtIn(2612, RoutineTraits.Language.plpgsql.oid))
    rows += input.views.tables.filter { $0.schema == "sys" || $0.name == "pg_stat_statements" }.map {
      builtIn(classes, $0.oid)
    }
    for object in objects {
      let oid = object.id.rawValue
      if let owner = object.sequenceOwner {
        let position =
          input.catalog.tables[owner.table].map(input.catalog.columns)?.position(ofColumn: owner.column) ?? -1
        rows.append(
          row(classes, oid, on: classes, owner.table.rawValue, column: position + 1, owner.isIdentity ? "i" : "a"))
      }
      if let view = object.view, let rule = object.partIDs[.viewRule] {
        rows.append(row(rules, rule, on: classes, oid, "i"))
        for dependency in view.dependencies {
          let table = input.catalog.tables[dependency.relation]
          for column in dependency.columns {
            let position = table?.position(ofColumn: column) ?? -1
            rows.append(
              row(rules, rule, on: classes, dependency.relation.rawValue, column: position + 1, "n"))
          }
        }
      }
      for (id, number, value) in input.catalog.listedDefaults(of: object) {
        rows.append(row(defaults, id, on: classes, oid, column: number, "a"))
        if let sequence = value.sequence { rows.append(row(defaults, id, on: classes, sequence.rawValue, "n")) }
      }
      rows += input.catalog.listedTriggers(of: object).flatMap(TriggerCatalog.dependencies)
      rows += Dependencies(of: object, input).rows
      guard object.isTable || object.partition != nil else { continue }
      for constraint in input.catalog.listedConstraints(of: object, in: input.facts.dialect) {
        for column in constraint.columns {
          rows.append(row(constraints, constraint.oid, on: classes, oid, column: column + 1, "a"))
        }
        switch constraint.kind {
        case .primaryKey, .unique, .exclusion:
          rows.append(row(classes, constraint.index, on: constraints, constraint.oid, "i"))
        case .foreignKey: rows.append(row(constraints, constraint.oid, on: classes, constraint.index, "n"))
        case .check, .notNull: break
        }
      }
    }
    return rows
  }
}
