import Keys
import Schema
import SystemCatalog

/// How the rows of an embedding belong to a row around them.
struct Relationship {
  /// Columns that have to be equal.
  struct Key {
    var constraint: String
    var near: [String]
    var far: [String]
  }

  enum Link {
    /// The row around them has the foreign key.
    case toParent(Key)
    case toChildren(Key)
    /// A junction table has foreign keys to both, within its primary key. It is the far side of both keys.
    case through(RestRelation, fromRow: Key, fromTarget: Key)
    /// A function of the row around them.
    case function(ExposedFunction)
  }

  var target: RestRelation
  var link: Link
  var isToOne: Bool

  /// What `!` has to name in order to choose it.
  fileprivate var hint: String {
    switch link {
    case .toParent(let key), .toChildren(let key): key.constraint
    case .through(let junction, _, _): junction.name
    case .function: ""
    }
  }

  fileprivate func answers(to hint: String) -> Bool {
    switch link {
    case .toParent(let key), .toChildren(let key): key.constraint == hint || key.near == [hint] || key.far == [hint]
    case .through, .function: self.hint == hint
    }
  }
}

/// Finds the relationship that an embedding means, by the foreign keys of the catalog.
struct RelationshipSearch {
  private struct Reference {
    var name: String
    var columns: [String]
    var table: TableDescriptor
    var referenced: [String]
  }

  private let catalog: APICatalog
  private let origin: RestRelation
  private let bases: [Base]

  init(from origin: RestRelation, in catalog: APICatalog) {
    self.catalog = catalog
    self.origin = origin
    bases = catalog.bases(of: origin)
  }

  /// - Parameter schema: that of the request. No embedding leaves it.
  func find(_ name: String, hint: String?, in schema: String) throws(RestError) -> Relationship {
    if let exposed = catalog.function(named: name, ofRowOf: origin, in: schema), let rows = catalog.rows(of: exposed) {
      let hasOneRow = !exposed.definition.returnsSet || exposed.definition.traits.hint("rows") == "1"
      return Relationship(target: rows, link: .function(exposed), isToOne: hasOneRow)
    }
    var found = catalog.relation(schema: schema, name: name).map { relationships(to: $0, hint: hint) } ?? []
    if found.isEmpty { found = relationships(byKey: name, in: schema).filter { hint.map($0.answers) ?? true } }
    if found.count == 1 { return found[0] }
    let pair = "'\(origin.name)' and '\(name)'"
    guard found.isEmpty else {
      let choices = found.map { "'\($0.target.name)!\($0.hint)'" }.joined(separator: ", ")
      throw RestError(
        300, "PGRST201", "Could not embed because more than one relationship was found for \(pair)",
        hint: "Try changing '\(name)' to one of the following: \(choices).")
    }
    throw RestError(
      400, "PGRST200", "Could not find a relationship between \(pair) in the schema cache",
      details: "No foreign key in schema '\(schema)' joins them" + (hint.map { " by the hint '\($0)'." } ?? "."))
  }

  private func relationships(to target: RestRelation, hint: String?) -> [Relationship] {
    var all: [Relationship] = []
    for far in catalog.bases(of: target) {
      for near in bases {
        // Under its own name, a table embeds the rows that refer to a row. The name of the key embeds the row that it refers to.
        if origin.object?.id != target.object?.id { all += toParents(from: near, to: far, of: target) }
        all += toChildren(from: near, to: far, of: target) + throughJunctions(from: near, to: far, of: target)
      }
    }
    return all.filter { hint.map($0.answers) ?? true }
  }

  /// By the name of a foreign key, or of its only column.
  private func relationships(byKey name: String, in schema: String) -> [Relationship] {
    var all: [Relationship] = []
    for near in bases {
      var seen: Set<TableID> = []
      let others = references(of: near.table).map(\.table) + catalog.snapshot.referencing(near.table.id)
      for table in others where seen.insert(table.id).inserted {
        // A view of a table that refers to itself stands in for that table.
        let target = table.id == near.table.id ? origin : catalog.relation(table)
        guard target.schema == schema else { continue }
        for far in catalog.bases(of: target) {
          all += toParents(from: near, to: far, of: target).filter {
            if case .toParent(let key) = $0.link { key.constraint == name || key.near == [name] } else { false }
          }
          if table.id != near.table.id { all += toChildren(from: near, to: far, of: target).filter { $0.hint == name } }
        }
      }
    }
    return all
  }

  private func toParents(from near: Base, to far: Base, of target: RestRelation) -> [Relationship] {
    references(of: near.table).filter { $0.table.id == far.table.id }.compactMap { reference in
      guard let own = near.names(reference.columns), let other = far.names(reference.referenced) else { return nil }
      let key = Relationship.Key(constraint: reference.name, near: own, far: other)
      return Relationship(target: target, link: .toParent(key), isToOne: true)
    }
  }

  private func toChildren(from near: Base, to far: Base, of target: RestRelation) -> [Relationship] {
    references(of: far.table).filter { $0.table.id == near.table.id }.compactMap { reference in
      guard let own = near.names(reference.referenced), let other = far.names(reference.columns) else { return nil }
      let uniques = catalog.keys(.primaryKey, of: far.table) + catalog.keys(.unique, of: far.table)
      let key = Relationship.Key(constraint: reference.name, near: own, far: other)
      return Relationship(
        target: target, link: .toChildren(key), isToOne: uniques.contains { Set($0) == Set(reference.columns) })
    }
  }

  private func throughJunctions(from near: Base, to far: Base, of target: RestRelation) -> [Relationship] {
    var all: [Relationship] = []
    for junction in catalog.snapshot.referencing(near.table.id) where junction.schema == target.schema {
      let primaryKey = Set(catalog.keys(.primaryKey, of: junction).joined())
      let parts = references(of: junction).filter { primaryKey.isSuperset(of: $0.columns) }
      for first in parts where first.table.id == near.table.id {
        for second in parts where second.table.id == far.table.id && second.name != first.name {
          guard let own = near.names(first.referenced), let other = far.names(second.referenced) else { continue }
          let link = Relationship.Link.through(
            catalog.relation(junction),
            fromRow: Relationship.Key(constraint: first.name, near: own, far: first.columns),
            fromTarget: Relationship.Key(constraint: second.name, near: other, far: second.columns))
          all.append(Relationship(target: target, link: link, isToOne: false))
        }
      }
    }
    return all
  }

  private func references(of table: TableDescriptor) -> [Reference] {
    catalog.snapshot.listedConstraints(of: table).compactMap { listed in
      guard let key = listed.foreignKey, !key.hasPeriod, let other = catalog.snapshot.tables[key.referencedTable] else {
        return nil
      }
      let columns = catalog.snapshot.presented(other).columns
      return Reference(
        name: listed.name, columns: listed.columns.map { listed.table.columns[$0].name }, table: other,
        referenced: key.referencedColumns.map { columns[$0].name })
    }
  }
}
