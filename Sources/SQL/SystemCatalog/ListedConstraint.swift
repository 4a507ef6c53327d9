import Binder
import Keys
import Schema
import Values

/// A row of `pg_constraint`.
package struct ListedConstraint {
  package enum Kind: String {
    case check = "c", primaryKey = "p", unique = "u", foreignKey = "f", exclusion = "x", notNull = "n"
  }

  package var table: TableDescriptor
  package var name: String
  package var kind: Kind
  /// Positions in the table.
  package var columns: [Int]
  /// The index that keeps it, or that of the key that a foreign key refers to.
  package var index: UInt32 = 0
  package var foreignKey: ForeignKey?
  /// The condition of a check.
  package var condition: String?
  /// The constraint of the table or partition above that it comes from.
  package var parent: UInt32?

  package var oid: UInt32 {
    kind == .notNull && check == nil
      ? NotNullConstraint.oid(at: columns[0], of: table.id) : table.partIDs[.constraint(name)] ?? 0
  }

  private var check: CheckConstraint? { table.checks.first { $0.name == name } }

  var isTemporal: Bool { table.index(named: name)?.isTemporal == true }

  private var parameters: String {
    table.index(named: name)?.isGlobal == true ? " WITH (\(GlobalKey.parameter)='true')" : ""
  }

  /// As `pg_get_constraintdef`.
  /// - Parameter relation: the name of the table that a foreign key refers to.
  package func definition(in catalog: CatalogSnapshot, isPretty: Bool = false, _ relation: (TableID) -> String)
    -> String
  {
    func names(_ positions: [Int], of table: TableDescriptor) -> String {
      positions.filter(table.columns.indices.contains).map { Deparser.quoted(table.columns[$0].name) }
        .joined(separator: ", ")
    }
    func keyColumns(_ positions: [Int], of table: TableDescriptor) -> String {
      guard foreignKey?.hasPeriod == true else { return names(positions, of: table) }
      return names(positions.dropLast(), of: table) + ", PERIOD " + names(positions.suffix(1), of: table)
    }
    let state = (isInheritable ? "" : " NO INHERIT") + (isValidated ? "" : isEnforced ? " NOT VALID" : " NOT ENFORCED")
    let key = names(columns, of: table) + (isTemporal ? " WITHOUT OVERLAPS" : "")
    switch kind {
    case .check:
      let condition = condition ?? ""
      return "CHECK (\(isPretty ? condition.pretty : condition))" + state
    case .notNull: return "NOT NULL \(names(columns, of: table))" + state
    case .primaryKey:
      let includes = table.index(named: name)?.includes ?? table.primaryKey.includes
      return "PRIMARY KEY (\(key))"
        + (includes.isEmpty ? "" : " INCLUDE (\(names(includes, of: table)))") + parameters + deferral.shown
    case .unique:
      let index = table.index(named: name)
      var text = "UNIQUE \(index?.nullsAreEqual ?? false ? "NULLS NOT DISTINCT " : "")(\(key))"
      if let index, !index.includes.isEmpty { text += " INCLUDE (\(names(index.includes, of: table)))" }
      return text + parameters + (index?.deferral.shown ?? "")
    case .exclusion:
      guard let listed = catalog.listedIndexes(of: table).first(where: { $0.name == name }) else { return "" }
      let predicate = listed.index?.predicate.map { " WHERE (\(isPretty ? $0.sql.pretty : $0.sql))" } ?? ""
      return "EXCLUDE \(listed.shape(isPretty: isPretty, withOperators: true))\(predicate)\(deferral.shown)"
    case .foreignKey:
      guard let key = foreignKey, let referenced = catalog.tables[key.referencedTable].map(catalog.columns(of:)) else {
        return ""
      }
      var text = "FOREIGN KEY (\(keyColumns(key.columns, of: table))) REFERENCES "
      text += "\(relation(key.referencedTable))(\(keyColumns(key.referencedColumns, of: referenced)))"
      if key.isMatchFull { text += " MATCH FULL" }
      if key.onUpdate != .noAction { text += " ON UPDATE \(key.onUpdate.sql)" }
      if key.onDelete != .noAction { text += " ON DELETE \(key.onDelete.sql)" }
      if !key.columnsSetOnDelete.isEmpty { text += " (\(names(key.columnsSetOnDelete, of: table)))" }
      return text + key.deferral.shown + state
    }
  }
}

extension CatalogSnapshot {
  /// - Parameter object: a table or a partition; as the catalog holds it, or presented.
  package func listedConstraints(of object: TableDescriptor) -> [ListedConstraint] {
    let object = tables[object.id] ?? object
    let listed = constraints(of: presented(object))
    return object.partition == nil ? listed : listed.map { placed($0, of: object) }
  }

  /// The `NOT NULL` constraints of a table or a partition; dialect 15 has none. A partition or a child has the names of those above it.
  package func listedNotNulls(of given: TableDescriptor, in dialect: Dialect) -> [ListedConstraint] {
    guard dialect >= .postgres18, let object = tables[given.id], object.isTable || object.partition != nil else {
      return []
    }
    let table = presented(object)
    let above = object.partition == nil ? [] : parent(of: object).map { listedNotNulls(of: $0, in: dialect) } ?? []
    let ofParents = parents(of: object).flatMap { listedNotNulls(of: $0, in: dialect) }
    return table.notNullConstraints.map { own in
      let column = table.columns[own.position]
      let inherited =
        above.first { $0.table.columns[$0.columns[0]].id == column.id }
        ?? ofParents.first { column.isInherited && $0.table.columns[$0.columns[0]].name == column.name }
      return ListedConstraint(
        table: table, name: inherited?.name ?? own.name, kind: .notNull, columns: [own.position], parent: inherited?.oid
      )
    }
  }

  /// The parents from which a table has a check or a `NOT NULL`.
  func parents(passing listed: ListedConstraint) -> [TableDescriptor] {
    guard listed.kind == .notNull else { return parents(of: listed.table, passing: .check(listed.name)) }
    return parents(of: listed.table).filter { $0.passesOnNotNull(of: listed.table.columns[listed.columns[0]].name) }
  }

  /// All rows that `pg_constraint` has for a table or a partition.
  func listedConstraints(of object: TableDescriptor, in dialect: Dialect) -> [ListedConstraint] {
    listedConstraints(of: object) + listedNotNulls(of: object, in: dialect)
  }

  private func constraints(of table: TableDescriptor) -> [ListedConstraint] {
    var constraints = table.checks.map { check in
      ListedConstraint(
        table: table, name: check.name, kind: check.isNotNull ? .notNull : .check,
        columns: check.expression.columnsUsed.sorted(),
        condition: check.isNotNull ? nil : check.condition)
    }
    guard table.isTable else { return constraints }
    for listed in listedIndexes(of: table) where listed.index?.isConstraint ?? true {
      constraints.append(
        ListedConstraint(
          table: table, name: listed.name,
          kind: listed.isPrimaryKey ? .primaryKey : listed.isUnique ? .unique : .exclusion,
          columns: listed.keys.compactMap(\.column), index: listed.oid))
    }
    for key in table.foreignKeys.map(presentedKey) {
      let keyIndex = tables[key.referencedTable].map(presented)?.partIDs[.primaryKeyIndex]
      constraints.append(
        ListedConstraint(
          table: table, name: key.name, kind: .foreignKey, columns: key.columns,
          index: key.referencedIndex?.rawValue ?? keyIndex ?? 0, foreignKey: key))
    }
    return constraints
  }
}

extension ConstraintDeferral {
  /// Behind a constraint's definition.
  var shown: String {
    switch self {
    case .never: ""
    case .onRequest: " DEFERRABLE"
    case .initially: " DEFERRABLE INITIALLY DEFERRED"
    }
  }
}

extension ListedConstraint {
  package var isValidated: Bool { foreignKey?.isValidated ?? check?.isValidated ?? true }
  var isEnforced: Bool { foreignKey?.isEnforced ?? check?.isEnforced ?? true }
  /// False for a check with `NO INHERIT`.
  var isInheritable: Bool { check?.isInheritable ?? true }
  package var deferral: ConstraintDeferral { foreignKey?.deferral ?? table.index(named: name)?.deferral ?? .never }
}

extension ReferentialAction {
  /// As `pg_constraint.confupdtype` has it.
  var letter: String {
    switch self {
    case .noAction: "a"
    case .restrict: "r"
    case .cascade: "c"
    case .setNull: "n"
    case .setDefault: "d"
    }
  }
}
