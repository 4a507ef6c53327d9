import Keys
import Schema
import Values

/// Something that must not be true of a catalog.
package enum CatalogProblem: Hashable, Sendable {
  case unresolved(TableID, Reference)
  case missingSchema(TableID)
  case missingTablespace(TableID)
  case takenName(TableID)
  /// Some keys of a relation or a partition lie in no tablet that stays.
  case keysWithoutTablet(TableID)
  /// No relation has keys in it. That is how the tablets of a dropped table end, until the catalog's leader removes them.
  case unusedTablet(TabletID)
}

/// The objects and tablets that a check looks at.
package struct CatalogScope: Sendable {
  var objects: Set<TableID> = []
  var tablets: Set<TabletID> = []
  /// Whether an object may have got its name without the planner's look for another one of that name.
  var comparesNames = false

  package static func whole(_ catalog: CatalogSnapshot) -> CatalogScope {
    CatalogScope(
      objects: Set(catalog.tables.values.map(\.id)), tablets: Set(catalog.tablets.keys), comparesNames: true)
  }
}

extension CatalogSnapshot {
  /// I-WHOLE: every reference resolves, every relation's keys lie in a tablet, and every tablet has a user. Pure.
  ///
  /// It judges what all sessions see. The states of an open transaction may break it until the commit.
  package func problems(in scope: CatalogScope) -> [CatalogProblem] {
    var problems: [CatalogProblem] = []
    for id in scope.objects.sorted() {
      guard let object = tables[id] else { continue }
      problems += references(of: object).filter { !$0.resolves(to: tables[$0.target]) }.map { .unresolved(id, $0) }
      if !object.isSchema, !object.isShared, !object.isExtensionOfCatalog, object.schema != "sys",
        schema(named: object.schema)?.isSchema != true
      {
        problems.append(.missingSchema(id))
      }
      if !hasTablespace(object.tablespace) { problems.append(.missingTablespace(id)) }
      if scope.comparesNames, !object.isRegion, relation(schema: object.schema, name: object.name)?.id != id {
        problems.append(.takenName(id))
      }
      // The tablets of a colocation group follow one rule.
      let isAstray = object.storage.group.map { tablespace(of: $0) != object.tablespace } ?? false
      if isAstray || !placedRanges(of: object).allSatisfy(hasTablets) { problems.append(.keysWithoutTablet(id)) }
    }
    for tablet in scope.tablets.sorted().compactMap({ tablets[$0] })
    where !isCurrent(tablet) && !tablet.isMerged && retiredOwner(of: tablet.id) == nil {
      problems.append(.unusedTablet(tablet.id))
    }
    return problems
  }

  private func hasTablets(for relation: TableID, _ range: KeyRange) -> Bool {
    let parts = map.parts(of: range)
    return parts.map(\.range.lower) + [range.upper] == [range.lower] + parts.map(\.range.upper)
      && parts.allSatisfy { part in
        tablets[part.tablet].map { ($0.table ?? relation) == relation && isCurrent($0) } ?? false
      }
  }
}

extension CatalogProblem {
  /// What a statement is told whose change would cause it.
  /// - Parameter before: the catalog without the change, which has the names of dropped objects.
  package func error(in catalog: CatalogSnapshot, before: CatalogSnapshot) -> SQLError {
    func shown(_ id: TableID) -> String {
      (catalog.tables[id] ?? before.tables[id])?.shownKind ?? "object \(id.rawValue)"
    }
    return switch self {
    case .unresolved(let user, let reference) where reference.resolves(to: before.tables[reference.target]):
      SQLError(
        "2BP01", "cannot change \(shown(reference.target)) because other objects depend on it",
        detail: "\(shown(user)) depends on \(shown(reference.target))", hint: "Change or drop \(shown(user)) first.")
    case .unresolved(let user, let reference):
      SQLError(.undefinedObject, "\(shown(user)) needs something of \(shown(reference.target)) that does not exist")
    case .missingSchema(let object): SQLError("3F000", "the schema of \(shown(object)) does not exist")
    case .missingTablespace(let object):
      SQLError(.undefinedObject, "the tablespace of \(shown(object)) does not exist")
    case .takenName(let object): SQLError(.duplicateTable, "another object has the name of \(shown(object))")
    case .keysWithoutTablet(let object):
      SQLError(.internalError, "some keys of \(shown(object)) would lie in no tablet")
    case .unusedTablet(let tablet): SQLError(.internalError, "no relation would have keys in \(tablet)")
    }
  }
}
