import Keys
import Schema
import SessionState
import Upkeep
import Values

/// A table or a partition with rows that expire.
struct ExpiryTarget: Sendable {
  /// A pass ends when any of this changes.
  struct Rule: Equatable {
    /// The nearest of the table and its parents that has the options.
    let declarer: TableID
    let owner: RoleID
    let options: Expiry
    let isOff: Bool
    /// The stored expression, and the names by which statements find its table and its columns.
    let texts: [String]
  }

  let rows: TableDescriptor
  /// The quoted columns by which an error names a row.
  let keyNames: [String]
  /// Statements name the declarer, so that its privileges and its statement triggers apply.
  let declarerName: String
  /// Selects `rows` among those of the declarer.
  let condition: String
  /// Whether its table has a foreign key to itself, so that an expired row may be all that keeps another one.
  let refersToItself: Bool
  let rule: Rule

  static func all(in catalog: CatalogSnapshot, isOff: (String) -> Bool) -> [ExpiryTarget] {
    let trees = catalog.tables.objects(.hasExpiry).flatMap {
      $0.partitioning == nil ? catalog.leaves(of: $0) : catalog.partitions(of: $0)
    }
    return trees.filter { $0.partition?.partitioning == nil }.compactMap {
      ExpiryTarget($0.id, in: catalog, isOff: isOff)
    }
  }

  init?(_ id: TableID, in catalog: CatalogSnapshot, isOff: (String) -> Bool) {
    guard let rows = catalog.tables[id], let table = catalog.tables[rows.partition?.table ?? id],
      let declarer = sequence(first: rows, next: catalog.parent).first(where: { $0.traits.expiryPolicy != nil }),
      let policy = declarer.traits.expiryPolicy, var options = policy.expiry
    else { return nil }
    self.rows = rows
    // Its children have options of their own.
    declarerName = (declarer.isDivided ? "" : "ONLY ") + Self.name(of: declarer)
    condition =
      switch rows.partition {
      case let own? where declarer.id == table.id: "\(Partitioning.columnName) = \(own.number)"
      default: declarer.id == id ? "true" : "tableoid = \(id.rawValue)"
      }
    options.isPaused = sequence(first: rows, next: catalog.parent).contains {
      $0.traits.expiryPolicy?.expiry?.isPaused == true
    }
    refersToItself = table.foreignKeys.contains { $0.referencedTable == table.id }
    keyNames = table.hasUserKey ? table.userKeyPositions.map { SQLText.identifier(table.columns[$0].name) } : ["ctid"]
    rule = Rule(
      declarer: declarer.id, owner: declarer.access.owner, options: options, isOff: isOff(rows.homeDatabase),
      texts: [policy.using?.sql ?? "", declarer.schema, declarerName, condition] + table.columns.map(\.name))
  }

  var name: String { Self.name(of: rows) }

  /// As a statement of its database names it.
  private static func name(of rows: TableDescriptor) -> String {
    let schema = rows.schema.utf8.dropFirst(rows.nameOfDatabase.map { $0.utf8.count + 1 } ?? 0)
    return SQLText.identifier(String(decoding: schema, as: UTF8.self)) + "." + SQLText.identifier(rows.name)
  }

  /// - Parameter rest: the seconds until then, without a schedule.
  func next(after time: Int, rest: Int) -> Int? {
    if rule.isOff || rule.options.isPaused { return nil }
    guard let schedule = rule.options.schedule else { return time + rest }
    return try? CronSchedule(schedule).next(after: time)
  }
}
