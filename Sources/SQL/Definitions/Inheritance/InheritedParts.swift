import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

/// The columns and checks that a new table gets from its parents (PostgreSQL manual, CREATE TABLE, "INHERITS").
struct InheritedParts {
  private(set) var parents: [TableID] = []
  /// The first columns of the table.
  private(set) var columns: [ColumnDescriptor] = []
  private(set) var checks: [CheckConstraint] = []
  /// What the client is told of merged parts.
  private(set) var notices: [String] = []
  /// The columns whose parents have different defaults. The table has to give one of its own.
  private var conflicts: [String] = []
  private var dialect = Dialect.postgres15

  init() {}

  init(of syntax: CreateTableSyntax, in context: BindingContext) throws(SQLError) {
    if syntax.parents.isEmpty { return }
    dialect = context.dialect
    guard syntax.partitioning == nil else {
      throw SQLError("42P17", "cannot create partitioned table as inheritance child")
    }
    let isTemporary = context.isTemporary(new: syntax.relation)
    for relation in syntax.parents {
      let parent = try context.parent(named: relation, ofTemporary: isTemporary)
      if parents.contains(parent.id) { throw .inheritedTwice(parent) }
      parents.append(parent.id)
      try add(parent)
    }
  }

  private mutating func add(_ parent: TableDescriptor) throws(SQLError) {
    let known = columns.map(\.name)
    let names = known + parent.visibleColumns.map(\.name).filter { !known.contains($0) }
    func place(_ position: Int) -> Int { names.firstIndex(of: parent.columns[position].name) ?? position }
    for given in parent.visibleColumns {
      var column = ColumnDescriptor(
        id: UInt16(columns.count + 1), name: given.name, type: given.type, isNotNull: given.isNotNull,
        defaultValue: given.inheritableDefault)
      column.domain = given.domain
      column.collation = given.collation
      column.isInherited = true
      column.isVirtual = given.isVirtual
      if case .generated(let value, let sql)? = column.defaultValue {
        column.defaultValue = .generated(value.mapColumns(place), sql: sql)
      }
      if let earlier = known.firstIndex(of: column.name) {
        try merge(column, at: earlier)
      } else {
        columns.append(column)
      }
    }
    for given in parent.checks where given.isInheritable {
      guard let earlier = checks.first(where: { $0.name == given.name }) else {
        var check = try given.inherited(at: place)
        // A new table has no rows.
        check.isValidated = check.isEnforced
        checks.append(check)
        continue
      }
      guard earlier.sql == given.sql else {
        throw SQLError(
          .duplicateObject,
          "check constraint name \"\(given.name)\" appears multiple times but with different expressions")
      }
      if given.isEnforced, let place = checks.firstIndex(where: { $0.name == given.name }) {
        checks[place].isEnforced = true
        checks[place].isValidated = true
      }
    }
  }

  private mutating func merge(_ column: ColumnDescriptor, at place: Int) throws(SQLError) {
    notices.append("merging multiple inherited definitions of column \"\(column.name)\"")
    let shown = "inherited column \"\(column.name)\""
    try columns[place].requireType(of: column, shownAs: shown)
    guard columns[place].isGenerated == column.isGenerated else {
      throw SQLError(.datatypeMismatch, "\(shown) has a generation conflict")
    }
    if column.isNotNull { columns[place].isNotNull = true }
    if columns[place].defaultValue == nil { columns[place].defaultValue = column.defaultValue }
    if column.defaultValue != nil, !columns[place].passesOnSameDefault(as: column) { conflicts.append(column.name) }
  }

  /// The one column that stands for an inherited one and the table's own of that name.
  /// - Parameter hasDefault: whether the statement gives a default, if only NULL.
  mutating func merged(_ own: ColumnDescriptor, hasDefault: Bool, into inherited: ColumnDescriptor, isMoved: Bool)
    throws(SQLError) -> ColumnDescriptor
  {
    let shown = "column \"\(own.name)\""
    notices.append("\(isMoved ? "moving and " : "")merging \(shown) with inherited definition")
    try inherited.requireType(of: own, shownAs: shown)
    if own.isGenerated, inherited.isGenerated != (dialect >= .postgres18) {
      throw SQLError(
        "42611", "child \(shown) specifies generation expression",
        hint: inherited.isGenerated
          ? "Omit the generation expression in the definition of the child table column to inherit the generation "
            + "expression from the parent table."
          : "A child table column cannot be generated unless its parent column is.")
    }
    if inherited.isGenerated, own.isGenerated, own.isVirtual != inherited.isVirtual {
      throw SQLError("42611", "\(shown) inherits from generated column of different kind")
    }
    if inherited.isGenerated, hasDefault, !own.isGenerated {
      let what = own.defaultValue?.isIdentity == true ? "identity" : "default"
      throw SQLError("42611", "\(shown) inherits from generated column but specifies \(what)")
    }
    var column = inherited
    column.isInherited = false
    column.notNullName = own.notNullName
    if own.isNotNull { column.isNotNull = true }
    if hasDefault {
      column.defaultValue = own.defaultValue
      column.isVirtual = own.isVirtual
      conflicts.removeAll { $0 == own.name }
    }
    return column
  }

  /// The same for a check.
  mutating func merged(_ own: CheckConstraint, into inherited: CheckConstraint, of table: String) throws(SQLError)
    -> CheckConstraint
  {
    notices.append(try own.noticeOfMerge(asOwnWith: inherited, in: table))
    return own
  }

  func requireNoConflicts() throws(SQLError) {
    guard let name = conflicts.first else { return }
    if columns.contains(where: { $0.name == name && $0.isGenerated }) {
      throw SQLError("42611", "column \"\(name)\" inherits conflicting generation expressions")
    }
    throw SQLError(
      "42611", "column \"\(name)\" inherits conflicting default values",
      hint: "To resolve the conflict, specify a default explicitly.")
  }
}

extension BindingContext {
  /// The table that `INHERITS` or `INHERIT` names.
  /// - Parameter isTemporary: whether the child is.
  func parent(named relation: RelationSyntax, ofTemporary isTemporary: Bool) throws(SQLError) -> TableDescriptor {
    let parent: TableDescriptor
    switch try self.relation(relation) {
    case .view: throw .unsupported("inheriting from a system relation", at: relation.location)
    case .table(let object), .query(let object, _): parent = object
    }
    func refusal(_ message: String) -> SQLError { SQLError(.wrongObjectType, message) }
    if parent.partition != nil { throw refusal("cannot inherit from partition \"\(parent.name)\"") }
    if parent.isDivided { throw refusal("cannot inherit from partitioned table \"\(parent.name)\"") }
    guard parent.syntaxType == .table else {
      throw refusal("inherited relation \"\(parent.name)\" is not a table or foreign table")
    }
    if parent.isTemporary, !isTemporary { throw refusal("cannot inherit from temporary relation \"\(parent.name)\"") }
    if parent.isRegional { throw .regionalInheritance }
    try rights.requireOwnership(of: parent)
    return parent
  }
}

extension ColumnDescriptor {
  fileprivate func requireType(of other: ColumnDescriptor, shownAs shown: String) throws(SQLError) {
    guard type == other.type, domain?.type == other.domain?.type else {
      throw SQLError(
        .datatypeMismatch, "\(shown) has a type conflict",
        detail: "\(TypeCatalog.format(type)) versus \(TypeCatalog.format(other.type))")
    }
    guard collation == other.collation else { throw SQLError("42P21", "\(shown) has a collation conflict") }
  }
}

extension CheckConstraint {
  /// The same check for a child.
  /// - Parameter position: of each of the parent's columns in the child.
  func inherited(at position: (Int) -> Int) throws(SQLError) -> CheckConstraint {
    // The bound expression has the parent's id in its place.
    guard !sql.contains("tableoid") else { throw .unsupported("inheriting a check that reads tableoid") }
    var check = self
    check.expression = expression.mapColumns(position)
    check.isInherited = true
    return check
  }

  /// A table gets this check as its own, and has inherited one of the same name. Its own may be the stricter one.
  func noticeOfMerge(asOwnWith inherited: CheckConstraint, in table: String) throws(SQLError) -> String {
    guard isEnforced || !inherited.isEnforced else {
      throw SQLError("42P17", "constraint \"\(name)\" conflicts with NOT ENFORCED constraint on relation \"\(table)\"")
    }
    var known = inherited
    known.isValidated = inherited.isValidated || !inherited.isEnforced
    known.isEnforced = true
    return try known.noticeOfMerge(with: self, in: table)
  }

  /// A table has this check, and is to get another one of the same name.
  /// - Throws: where the two cannot be one.
  func noticeOfMerge(with new: CheckConstraint, in table: String) throws(SQLError) -> String {
    let shown = "constraint \"\(name)\""
    guard sql == new.sql else { throw SQLError(.duplicateObject, "\(shown) for relation \"\(table)\" already exists") }
    let conflict: String? =
      if !isInheritable {
        "non-inherited"
      } else if !new.isInheritable {
        "inherited"
      } else if new.isEnforced, !isEnforced {
        "NOT ENFORCED"
      } else if new.isValidated, !isValidated {
        "NOT VALID"
      } else {
        nil
      }
    if let conflict {
      throw SQLError("42P17", "\(shown) conflicts with \(conflict) constraint on relation \"\(table)\"")
    }
    return "merging \(shown) with inherited definition"
  }
}

extension SQLError {
  static func inheritedTwice(_ parent: TableDescriptor) -> SQLError {
    SQLError(.duplicateTable, "relation \"\(parent.name)\" would be inherited from more than once")
  }

  static var regionalInheritance: SQLError { .unsupported("inheritance with a regional table") }
}
