import Binder
import CatalogChanges
import Expressions
import Keys
import Schema
import Syntax
import SystemCatalog
import Values

/// `ALTER TABLE` of a table with parents or children. It keeps each child's columns and checks in line with its parents'.
///
/// Each table gets the ordinary change, all in one transaction.
struct FamilyAlteration {
  private let definer: Definer
  private let changes: SchemaChanges
  private let id: TableID
  private let isOnly: Bool

  /// Nil for a table that has neither.
  init?(of table: TableDescriptor, isOnly: Bool, by definer: Definer, _ changes: SchemaChanges) {
    // Without a transaction, the first child has come since the statement began. The catalog then has the statement run again.
    guard changes.transaction != nil, definer.catalog.hasFamily(table) else { return nil }
    self.definer = definer
    self.changes = changes
    self.id = table.id
    self.isOnly = isOnly
  }

  func run(_ alteration: AlterationSyntax) async throws(SQLError) {
    switch alteration {
    case .addColumn(let column, _): try await add(column, alteration)
    case .addConstraint(let constraint): try await add(constraint)
    case .dropColumn(let name, _, _): try await drop(.column(name), alteration)
    case .dropConstraint(let name, _, _):
      let notNull = NotNullDefiner(definer: definer, changes: changes).constraint(
        named: name, of: try changes.table(id))
      let column = notNull.map { $0.table.columns[$0.columns[0]].name }
      if let guarded = try changes.table(id).column(markedBy: name) ?? column {
        try requireMaySet(notNull: false, for: guarded)
      }
      try await drop(.check(name), alteration)
      guard let column else { return }
      for table in try await descendants() where table.onlyInherits(.column(column)) {
        try await alter(table.id, .setNotNull(column: column, false))
      }
    case .setNotNull(let column, let isNotNull):
      try requireMaySet(notNull: isNotNull, for: column)
      try await alterAll(alteration)
    case .setDefault, .setExpression: try await alterAll(alteration)
    case .tune(_, recurses: true):
      // It changes nothing, so it needs no lock.
      for table in isOnly ? [] : changes.catalog.descendants(of: id) {
        _ = try definer.authorize(changing: table, withPartitions: false)
      }
      try await alter(id, alteration)
    case .dropExpression(let name, _):
      if isOnly, hasChildren {
        throw SQLError(.featureNotSupported, "ALTER TABLE / DROP EXPRESSION must be applied to child tables too")
      }
      try requireOwn(.column(name), else: "cannot drop generation expression from inherited column")
      try await alterAll(alteration)
    case .validateConstraint(let name):
      guard
        try changes.table(id).checks.contains(where: {
          $0.name == name && $0.isInheritable && $0.isEnforced && !$0.isValidated
        })
      else { return try await alter(id, alteration) }
      try requireChildren("constraint must be validated on child tables too")
      if let column = try changes.table(id).column(markedBy: name) {
        return try await alterAll(.setNotNull(column: column, true))
      }
      try await alter(id, alteration)
      for table in try await descendants() where table.checks.contains(where: { $0.name == name }) {
        try await alter(table.id, alteration)
      }
    default: try await alter(id, alteration)
    }
  }

  // MARK: The tables

  private var hasChildren: Bool { changes.catalog.hasChildren(id) }

  private func alter(_ table: TableID, _ alteration: AlterationSyntax) async throws(SQLError) {
    try await definer.alter(try changes.table(table), alteration, isOnly: isOnly, changes)
  }

  private func alterAll(_ alteration: AlterationSyntax) async throws(SQLError) {
    try await alter(id, alteration)
    for table in try await descendants() { try await alter(table.id, alteration) }
  }

  /// Locks the tables below the named one; none with `ONLY`.
  private func descendants() async throws(SQLError) -> [TableDescriptor] {
    isOnly ? [] : try await locked(changes.catalog.descendants(of: id))
  }

  private func locked(_ tables: [TableDescriptor]) async throws(SQLError) -> [TableDescriptor] {
    var all: [TableDescriptor] = []
    for found in tables {
      if found.isTemporary, found.schema != definer.bindingContext().temporarySchema {
        throw SQLError(.featureNotSupported, "cannot alter temporary tables of other sessions")
      }
      let table = try definer.authorize(changing: found, withPartitions: false).value
      try await definer.requireNoPendingChecks(of: [table.id], for: "ALTER TABLE", changes)
      try await definer.protectOldViews(reading: table, changes)
      all.append(try await changes.lock(table.id))
    }
    return all
  }

  /// - Throws: 42P16 where `ONLY` leaves out children.
  private func requireChildren(_ message: String) throws(SQLError) {
    if isOnly, hasChildren { throw SQLError(.invalidTableDefinition, message) }
  }

  /// - Throws: 42P16 where the named table has the part from a parent.
  private func requireOwn(_ part: InheritedPart, else message: String) throws(SQLError) {
    guard changes.catalog.parents(of: try changes.table(id), passing: part).isEmpty else {
      throw SQLError(.invalidTableDefinition, message)
    }
  }

  /// In dialect 18 a child has each `NOT NULL` of its parents, and a dump relies on that.
  private func requireMaySet(notNull isNotNull: Bool, for column: String) throws(SQLError) {
    guard definer.bindingContext().dialect >= .postgres18 else { return }
    let table = try changes.table(id)
    if isNotNull, isOnly, hasChildren, table.column(named: column)?.isNotNull == false {
      throw .unsupported("SET NOT NULL for ONLY a table with children")
    }
    guard !isNotNull, changes.catalog.parents(of: table).contains(where: { $0.passesOnNotNull(of: column) }) else {
      return
    }
    throw SQLError(
      .invalidTableDefinition,
      "cannot drop the inherited NOT NULL of column \"\(column)\" of relation \"\(table.name)\"")
  }

  /// The descendants, for a change that a part must have in all tables that share it.
  /// - Parameter refusal: for a table that also has the part from a table outside of this family.
  private func descendants(sharing part: InheritedPart, else refusal: (TableDescriptor) -> String)
    async throws(SQLError) -> [TableDescriptor]
  {
    guard try changes.table(id).passesOn(part) else { return [] }
    let tables = try await descendants()
    let family = Set(tables.map(\.id) + [id])
    for table in tables
    where changes.catalog.parents(of: table, passing: part).contains(where: { !family.contains($0.id) }) {
      throw SQLError(.invalidTableDefinition, refusal(table))
    }
    return tables
  }

  private func notice(_ message: String) async throws(SQLError) {
    try await definer.notice(SQLError("00000", message), .notice)
  }

  // MARK: Adding

  private func add(_ syntax: ColumnSyntax, _ alteration: AlterationSyntax) async throws(SQLError) {
    let before = try await changes.lock(id)
    try await alter(id, alteration)
    guard before.column(named: syntax.name) == nil, hasChildren,
      let column = try changes.table(id).column(named: syntax.name)
    else { return }
    if column.defaultValue?.isIdentity == true {
      throw SQLError(.invalidTableDefinition, "cannot recursively add identity column to table that has child tables")
    }
    try requireChildren("column must be added to child tables too")
    try await passOn(column, inherited(syntax, as: column), from: id)
    try await passOnChecks(since: before)
  }

  /// The definition of a new column for a child: without constraints other than NOT NULL, and with the parent's sequence.
  private func inherited(_ given: ColumnSyntax, as column: ColumnDescriptor) -> ColumnSyntax {
    var syntax = given
    syntax.constraints.removeAll {
      switch $0.kind {
      case .defaultValue, .generated: false
      default: true
      }
    }
    if column.isNotNull { syntax.constraints.append(ConstraintSyntax(.notNull)) }
    guard given.isSerial, let sequence = column.defaultValue?.sequence.flatMap({ changes.catalog.tables[$0] }) else {
      return syntax
    }
    let name = "\(Deparser.quoted(sequence.schema)).\(Deparser.quoted(sequence.name))"
    let call = FunctionCallSyntax(name: ["pg_catalog", "nextval"], arguments: [.constant(.string(name), at: nil)])
    syntax.type.names = ["pg_catalog", TypeCatalog.entry(column.type.kind).internalName]
    syntax.constraints.append(ConstraintSyntax(.defaultValue(.call(call))))
    return syntax
  }

  private func passOn(_ column: ColumnDescriptor, _ syntax: ColumnSyntax, from parent: TableID) async throws(SQLError) {
    for found in try await locked(changes.catalog.children(of: parent)) {
      // It may have got the column by way of another parent since.
      let child = try changes.table(found.id)
      if let own = child.column(named: column.name), !own.isHidden {
        try AttachedTable.requireType(of: own, in: child, toBe: column)
        try await notice("merging definition of column \"\(column.name)\" for child \"\(child.name)\"")
        continue
      }
      try definer.requireNoStoredRows(of: child)
      try await definer.add(syntax, to: child, changes)
      try await changes.redefine(child.id) { $0.mark(.column(column.name), isInherited: true) }
      try await passOn(column, syntax, from: child.id)
    }
  }

  private func add(_ constraint: ConstraintSyntax) async throws(SQLError) {
    let before = try await changes.lock(id)
    if case .check(let condition) = constraint.kind,
      let known = before.checks.first(where: { $0.name == constraint.name && $0.isInherited })
    {
      var builder = ConstraintBuilder(context: definer.bindingContext(), table: before)
      builder.table.checks.removeAll { $0.name == known.name }
      var own = try builder.check(constraint, condition)
      own.isValidated = !constraint.skipsValidation
      try await notice(try own.noticeOfMerge(asOwnWith: known, in: before.name))
      guard known.isEnforced == own.isEnforced else {
        throw .unsupported(
          "an enforced check in the place of an inherited one that is NOT ENFORCED", hint: "Give it another name.")
      }
      return try await changes.redefine(id) { $0.mark(.check(known.name), isInherited: false) }
    }
    try await alter(id, .addConstraint(constraint))
    try await passOnChecks(since: before)
    switch constraint.kind {
    case .primaryKey, .deferrablePrimaryKey, .usingIndex(_, isPrimaryKey: true, _): try await passOnNotNullOfKey()
    case .exclusion where constraint.temporalKey == .primary: try await passOnNotNullOfKey()
    default: break
    }
  }

  /// The children do not get a new primary key, but its columns become NOT NULL there, too.
  func passOnNotNullOfKey() async throws(SQLError) {
    let table = try changes.table(id)
    let positions = table.keyAndIndexes.first(where: \.isPrimaryKey)?.keys.compactMap(\.column) ?? []
    for child in try await descendants() {
      for column in positions.map({ table.columns[$0] }) where !column.isHidden {
        try await definer.setNotNull(true, column.name, of: child, changes)
      }
    }
  }

  private func passOnChecks(since before: TableDescriptor) async throws(SQLError) {
    let table = try changes.table(id)
    for check in table.checks where check.isInheritable && !before.passesOn(.check(check.name)) {
      try requireChildren("constraint must be added to child tables too")
      try await passOn(check, from: table)
    }
  }

  private func passOn(_ check: CheckConstraint, from parent: TableDescriptor) async throws(SQLError) {
    for found in try await locked(changes.catalog.children(of: parent.id)) {
      let child = try changes.table(found.id)
      let positions = check.expression.mapColumns(child.positions(ofColumnsOf: parent)).columnsUsed
      if check.isNotNull, positions.allSatisfy({ child.columns[$0].isNotNull || child.notNullCheck(at: $0) != nil }) {
        continue
      }
      if let own = child.checks.first(where: { $0.name == check.name }) {
        try await notice(try own.noticeOfMerge(with: check, in: child.name))
        continue
      }
      let inherited = try check.inherited(at: child.positions(ofColumnsOf: parent))
      try await changes.change(.alterTable(child.id, .addCheck(inherited)))
      if inherited.isValidated { try await definer.requireAll(child.id, inherited, changes) }
      try await passOn(inherited, from: child)
    }
  }

  // MARK: Dropping

  /// A descendant loses the part if it has it only from tables that lose it.
  private func drop(_ part: InheritedPart, _ alteration: AlterationSyntax) async throws(SQLError) {
    let table = try await changes.lock(id)
    guard table.passesOn(part) else { return try await alter(id, alteration) }
    switch part {
    case .column(let name): try requireOwn(part, else: "cannot drop inherited column \"\(name)\"")
    case .check(let name):
      try requireOwn(part, else: "cannot drop inherited constraint \"\(name)\" of relation \"\(table.name)\"")
    }
    let candidates = try await descendants().filter { $0.onlyInherits(part) }
    var losing = [id]
    while let next = candidates.first(where: { table in
      !losing.contains(table.id)
        && changes.catalog.parents(of: table, passing: part).allSatisfy { losing.contains($0.id) }
    }) {
      losing.append(next.id)
    }
    for child in isOnly ? try await locked(changes.catalog.children(of: id)) : [] {
      try await changes.redefine(child.id) { $0.mark(part, isInherited: false) }
    }
    // The children go first, as their defaults may need the sequence of the parent's column.
    for table in losing.reversed() {
      if case .column = part { try definer.requireNoStoredRows(of: try changes.table(table)) }
      try await alter(table, alteration)
    }
  }

  // MARK: Types and names

  /// The descendants whose columns get the new types, too.
  func retypedDescendants(by alterations: [AlterationSyntax]) async throws(SQLError) -> [TableDescriptor] {
    var tables: [TableDescriptor] = []
    for case .setType(let name, _, _, _) in alterations {
      let refusal = "cannot alter inherited column \"\(name)\""
      try requireOwn(.column(name), else: refusal)
      try requireChildren("type of inherited column \"\(name)\" must be changed in child tables too")
      tables = try await descendants(sharing: .column(name)) { "\(refusal) of relation \"\($0.name)\"" }
    }
    for table in tables { try definer.requireNoStoredRows(of: table) }
    return tables
  }

  /// The descendants in which a part gets its new name, too.
  func descendants(renaming part: InheritedPart) async throws(SQLError) -> [TableDescriptor] {
    guard try await changes.lock(id).passesOn(part) else { return [] }
    let shown =
      switch part {
      case .column(let name): "inherited column \"\(name)\""
      case .check(let name): "inherited constraint \"\(name)\""
      }
    try requireChildren("\(shown) must be renamed in child tables too")
    try requireOwn(part, else: "cannot rename \(shown)")
    return try await descendants(sharing: part) { _ in "cannot rename \(shown)" }
  }
}

extension CatalogSnapshot {
  /// Whether a table has parents or children.
  func hasFamily(_ table: TableDescriptor) -> Bool { !table.traits.parents.isEmpty || hasChildren(table.id) }
}
