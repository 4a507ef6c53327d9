import Binder
import Keys
import Schema
import Syntax
import Values

/// `ALTER TABLE … INHERIT` and `NO INHERIT`. They change only the child's descriptor, and move no row.
struct ParentChange {
  let definer: Definer
  let changes: SchemaChanges

  func add(_ relation: RelationSyntax, to given: TableDescriptor) async throws(SQLError) {
    if given.isRegional { throw .regionalInheritance }
    let child = try await changes.lock(given.id)
    let parent = try definer.bindingContext().parent(named: relation, ofTemporary: child.isTemporary)
    let catalog = changes.catalog
    if parent.id == child.id || catalog.descendants(of: child.id).contains(where: { $0.id == parent.id }) {
      throw SQLError(
        .duplicateTable, "circular inheritance not allowed",
        detail: "\"\(parent.name)\" is already a child of \"\(child.name)\".")
    }
    if child.traits.parents.contains(parent.id) { throw .inheritedTwice(parent) }
    var passed = parent
    passed.checks.removeAll { !$0.isInheritable }
    try AttachedTable(
      given: child, table: passed, catalog: catalog, mayLackRules: false, dialect: definer.facts.dialect
    ).requireInheritedParts()
    for check in child.checks where !check.isInheritable && parent.passesOn(.check(check.name)) {
      throw SQLError(
        "42P17",
        "constraint \"\(check.name)\" conflicts with non-inherited constraint on child table \"\(child.name)\"")
    }
    try await changes.redefine(child.id) { $0.traits.parents.append(parent.id) }
  }

  func remove(_ relation: RelationSyntax, from child: TableDescriptor) async throws(SQLError) {
    let context = definer.bindingContext()
    // Says what is wrong with a name that leads nowhere.
    _ = try context.relation(relation)
    guard let parent = context.object(relation), child.traits.parents.contains(parent.id) else {
      throw SQLError(.undefinedTable, "relation \"\(relation.name)\" is not a parent of relation \"\(child.name)\"")
    }
    let catalog = changes.catalog
    try await changes.redefine(child.id) { child in
      child.traits.parents.removeAll { $0 == parent.id }
      let parts: [InheritedPart] = child.columns.map { .column($0.name) } + child.checks.map { .check($0.name) }
      for part in parts where catalog.parents(of: child, passing: part).isEmpty { child.mark(part, isInherited: false) }
    }
  }
}
