import Coding
import Expressions
import Keys
import Schema
import Values

/// What cannot stay where some objects go: pure, for the service that drops them and for the session that says so first.
///
/// Found and listed in PostgreSQL's order (`findDependentObjects`): the newest first, each after what needs it; the list is
/// then read backwards.
package struct Dependents {
  /// Foreign keys of tables that stay.
  package var foreignKeys: [(table: TableDescriptor, key: ForeignKey)] {
    found.compactMap { if case .foreignKey(let table, let key) = $0.part { (table, key) } else { nil } }
  }
  /// Columns of tables and partitions that stay, whose default needs a sequence or a function that goes.
  package var defaults: [(table: TableDescriptor, column: ColumnDescriptor)] {
    found.compactMap { if case .columnDefault(let table, let column) = $0.part { (table, column) } else { nil } }
  }
  /// Checks of tables and domains that stay, which call a function that goes.
  package var checks: [(table: TableDescriptor, check: CheckConstraint)] {
    found.compactMap { if case .check(let table, let check) = $0.part { (table, check) } else { nil } }
  }
  /// Policies of tables that stay, which name an object that goes.
  package var policies: [(table: TableDescriptor, policy: Policy)] {
    found.compactMap { if case .policy(let table, let policy) = $0.part { (table, policy) } else { nil } }
  }
  /// Triggers of tables that stay, whose function goes.
  package var triggers: [(table: TableDescriptor, name: String)] {
    found.compactMap { if case .trigger(let table, let name) = $0.part { (table, name) } else { nil } }
  }
  /// Indexes of tables that stay, which call a function that goes.
  package var indexes: [TableDescriptor] {
    found.compactMap { if case .object(let object) = $0.part, object.isIndex { object } else { nil } }
  }
  /// Columns of tables that stay, whose type goes, or a function that generates them.
  package var columns: [(table: TableDescriptor, column: ColumnDescriptor)] {
    found.compactMap { if case .column(let table, let column) = $0.part { (table, column) } else { nil } }
  }
  /// All that goes as a whole: the objects that were named, those that need them, and what belongs to either.
  package private(set) var gone: Set<TableID> = []
  /// All that goes, and the objects that lose a part.
  package var affected: Set<TableID> { gone.union(found.map(\.part.holder.id)) }
  private var found: [Found] = []

  private enum Part {
    case object(TableDescriptor)
    case foreignKey(TableDescriptor, ForeignKey)
    case policy(TableDescriptor, Policy)
    case check(TableDescriptor, CheckConstraint)
    case trigger(TableDescriptor, String)
    case columnDefault(TableDescriptor, ColumnDescriptor)
    case column(TableDescriptor, ColumnDescriptor)

    var holder: TableDescriptor {
      switch self {
      case .object(let object), .foreignKey(let object, _), .policy(let object, _), .check(let object, _),
        .trigger(let object, _), .columnDefault(let object, _), .column(let object, _):
        object
      }
    }

    /// As messages name it.
    var shown: String {
      switch self {
      case .policy(let table, let policy): policy.shown(on: table)
      case .object(let object): object.shownKind
      case .trigger(let table, let name): "trigger \(name) on \(table.shownKind)"
      case .foreignKey(let table, let key): "constraint \(key.name) on table \(table.name)"
      case .check(let table, let check): "constraint \(check.name)" + (table.isTable ? " on table \(table.name)" : "")
      case .columnDefault(let table, let column): "default value for column \(column.name) of table \(table.name)"
      case .column(let table, let column):
        "column \(column.name) of \(table.isComposite ? "composite type" : "table") \(table.name)"
      }
    }
  }

  private struct Found {
    var part: Part
    /// What it needs, in words.
    var reason: String
  }

  package init(of named: [TableID], in catalog: CatalogSnapshot) {
    var search = Search(named: Set(named), users: Users(catalog))
    for id in named where search.gone.insert(id).inserted {
      if let object = catalog.tables[id] { search.visit(object) }
    }
    gone = search.gone
    // What belongs to a table that goes needs no mention.
    found = search.found.reversed().filter { found in
      switch found.part {
      case .policy(let table, _): !search.gone.contains(table.id)
      case .object(let object):
        !((object.indexedTable ?? object.statisticsObject?.table).map(search.gone.contains) ?? false)
      case .trigger(let table, _): !search.gone.contains(table.id)
      case .foreignKey(let table, _), .check(let table, _), .columnDefault(let table, _), .column(let table, _):
        !search.gone.contains(table.id)
      }
    }
  }

  /// Each of them in words, as `DROP … CASCADE` names what goes with the objects.
  package var names: [String] { found.map(\.part.shown) }

  /// 2BP01, for the object that was to go without them; nil for several.
  package func refusal(of object: TableDescriptor?) -> SQLError {
    let (named, them) = object.map { ($0.shownKind, "it") } ?? ("desired object(s)", "them")
    return SQLError(
      "2BP01", "cannot drop \(named) because other objects depend on \(them)",
      detail: found.map { "\($0.part.shown) depends on \($0.reason)" }.joined(separator: "\n"),
      hint: "Use DROP ... CASCADE to drop the dependent objects too.")
  }

  // MARK: - Searching

  /// Who needs what, among the objects that may need one of those that were asked for.
  private struct Users {
    struct User {
      var part: Part
      /// The object id by which PostgreSQL sorts it, and the column's place.
      var order: (object: UInt32, column: Int)
      /// Whether it goes without a word, as an index does with its table.
      var isOwned = false
      var isOfArray = false
    }
    private(set) var users: [TableID: [User]] = [:]
    private(set) var members: TextMap<[User]> = [:]

    private let needs: TypeNeeds
    private let catalog: CatalogSnapshot
    private var added: Set<TableID> = []

    init(_ catalog: CatalogSnapshot) {
      self.catalog = catalog
      needs = TypeNeeds(catalog)
    }

    private mutating func add(_ object: TableDescriptor) {
      let whole = User(part: .object(object), order: (object.id.rawValue, 0), isOwned: object.publicationMember != nil)
      if !object.isSchema, !object.isIndex { members[object.schema, default: []].append(whole) }
      if let owner = object.indexedTable ?? object.sequenceOwner?.table
        ?? object.partition.map({ $0.parent ?? $0.table })
      {
        var owned = whole
        owned.isOwned = true
        users[owner, default: []].append(owned)
      }
      if let base = object.domain?.base?.id ?? object.domain?.type.kind.ownEnumeration.map({ TableID($0) }) {
        users[base, default: []].append(whole)
      }
      for parent in object.traits.parents { users[parent, default: []].append(whole) }
      for type in object.function?.typesOfUsers ?? [] { users[type, default: []].append(whole) }
      for function in object.functionsOfDefaults where catalog.tables[function]?.function != nil {
        users[function, default: []].append(whole)
      }
      for needed in needs.of(whole: object) + catalog.needs(ofAuxiliary: object) {
        var user = whole
        if needed == object.statisticsObject?.table { user.isOwned = true }
        users[needed, default: []].append(user)
      }
      for relation in Set(object.dependencies.map(\.relation)) {
        users[relation, default: []].append(whole)
      }
      if let partition = object.partition, !partition.ownDefaults.isEmpty {
        for column in catalog.shape(of: object).visibleColumns
        where partition.ownDefaults.contains(where: { $0.column == column.id }) { addDefault(of: column, in: object) }
      }
      for check in object.domain?.checks ?? object.checks {
        let user = User(part: .check(object, check), order: (object.partIDs[.constraint(check.name)] ?? 0, 0))
        for function in check.expression.recordedFunctions + needs.of(check.expression, in: object) {
          users[function, default: []].append(user)
        }
      }
      for trigger in object.triggers {
        let user = User(part: .trigger(object, trigger.name), order: (object.partIDs[.trigger(trigger.name)] ?? 0, 0))
        let owner = needs.installed(owning: trigger.function.rawValue, for: object)
        for function in trigger.functions + (owner.map { [$0] } ?? []) { users[function, default: []].append(user) }
      }
      for policy in object.traits.policies {
        let user = User(part: .policy(object, policy), order: (object.partIDs[.policy(policy.name)] ?? 0, 0))
        for id in Set(policy.dependencies.map(\.relation)) { users[id, default: []].append(user) }
      }
      guard object.isTable || object.isComposite else { return }
      for index in object.indexes {
        guard let relation = catalog.tables[index.relation] else { continue }
        let user = User(part: .object(relation), order: (relation.id.rawValue, 0))
        let parts = index.keys.map(\.expression) + (index.predicate.map { [$0.expression] } ?? [])
        for key in index.method?.keys ?? [] {
          if let owner = needs.installed(owning: key.operatorClass, for: object) {
            users[owner, default: []].append(user)
          }
        }
        for function in index.recordedFunctions + Set(parts.flatMap { needs.of($0, in: object) }).sorted() {
          users[function, default: []].append(user)
        }
      }
      for key in object.foreignKeys {
        users[key.referencedPartition?.id ?? key.referencedTable, default: []].append(
          User(part: .foreignKey(object, key), order: (object.partIDs[.constraint(key.name)] ?? 0, 0)))
      }
      for (place, column) in object.columns.enumerated() where !column.isHidden {
        if let type = column.type.kind.ownEnumeration {
          users[TableID(type), default: []].append(
            User(
              part: .column(object, column), order: (object.id.rawValue, place + 1),
              isOfArray: column.type.kind.enumeration == nil))
        }
        for needed in object.view == nil ? needs.of(column, in: object) : [] {
          users[needed, default: []].append(
            User(part: .column(object, column), order: (object.id.rawValue, place + 1)))
        }
        if let domain = column.domain {
          users[domain.id, default: []].append(
            User(part: .column(object, column), order: (object.id.rawValue, place + 1)))
        }
        if case .generated(let value, _)? = column.defaultValue {
          let user = User(part: .column(object, column), order: (object.id.rawValue, place + 1))
          for function in value.recordedFunctions { users[function, default: []].append(user) }
        }
        addDefault(of: column, in: object)
      }
    }

    private mutating func addDefault(of column: ColumnDescriptor, in object: TableDescriptor) {
      var needed = column.defaultValue?.sequence.map { [$0] } ?? []
      if case .expression(let value, _)? = column.defaultValue {
        // A default goes with its column.
        let ofColumn = needs.of(column, in: object)
        needed = value.recordedFunctions + needs.of(value, in: object).filter { !ofColumn.contains($0) }
      }
      let user = User(part: .columnDefault(object, column), order: (object.partIDs[.columnDefault(column.id)] ?? 0, 0))
      for id in needed { users[id, default: []].append(user) }
    }

    /// In the order in which PostgreSQL drops them.
    mutating func users(of object: TableDescriptor) -> [User] {
      for user in catalog.possibleUsers(of: object) where added.insert(user.id).inserted { add(user) }
      var all = (users[object.id] ?? []) + (object.isSchema ? members[object.name] ?? [] : [])
      // An extension and its members go only together.
      for other in catalog.owningExtension(of: object).map({ [$0] }) ?? catalog.members(of: object) {
        all.append(User(part: .object(other), order: (other.id.rawValue, 0)))
      }
      for (place, user) in all.enumerated() {
        if case .object(let other) = user.part, catalog.owningExtension(of: other) != nil {
          all[place].isOwned = true
        }
      }
      return all.sorted { a, b in
        // The type of a type's arrays is older than the type itself.
        if a.isOfArray != b.isOfArray { return b.isOfArray }
        return (b.order.object, a.order.column) < (a.order.object, b.order.column)
      }
    }
  }

  private struct Search {
    let named: Set<TableID>
    var users: Users
    var gone: Set<TableID> = []
    var found: [Found] = []

    mutating func visit(_ object: TableDescriptor) {
      for user in users.users(of: object) {
        if case .object(let other) = user.part {
          guard gone.insert(other.id).inserted else { continue }
          visit(other)
          if user.isOwned || named.contains(other.id) { continue }
          if let owner = other.sequenceOwner?.table, gone.contains(owner) { continue }
        }
        found.append(Found(part: user.part, reason: object.shownKind + (user.isOfArray ? "[]" : "")))
      }
    }
  }
}
