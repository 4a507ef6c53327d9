/// A small table with random constraints and indexes. All such tables have the same columns.
struct LinkedTable: Sendable {
  enum Column: Int, CaseIterable {
    case id, code, zone, ref, status, slot
  }

  struct Reference {
    /// The number of the referenced table.
    var table: Int
    var columns: [Column]
    var key: [Column]
  }

  let number: Int
  private let isPartitioned: Bool
  private(set) var uniqueKeys: [[Column]] = []
  /// The unique keys that are not deferrable. Foreign keys and `ON CONFLICT` can name these.
  private(set) var immediateKeys: [[Column]] = []
  private(set) var reference: Reference?
  /// Whether the slots of two rows in a zone have to differ by 2 or more.
  private(set) var excludesSlots = false
  /// Whether it can be a regional table.
  var isPlaceable: Bool { !isPartitioned && !excludesSlots && uniqueKeys.count == immediateKeys.count }
  /// The statements that create and fill it.
  private(set) var definition: [String] = []

  /// Keys lie below it, so sessions often meet.
  static let keyCount = 8

  var name: String { "workload_linked_\(number)" }

  /// It refers to one of the earlier tables, or to itself.
  init(after earlier: [LinkedTable], maySplit: Bool, _ random: inout SeededGenerator) {
    number = earlier.count
    isPartitioned = random.oneIn(4)
    let hasPrimaryKey = earlier.isEmpty || !random.oneIn(5)
    var parts = ["id int NOT NULL, code int, zone int NOT NULL DEFAULT 0, ref int DEFAULT 0"]
    parts.append("status int NOT NULL CHECK (status >= 0), slot int")
    if hasPrimaryKey { parts.append(unique("PRIMARY KEY", random.pick([.id], [.id], [.zone, .id]), deferral: "")) }
    if !isPartitioned, random.oneIn(2) { parts.append(unique("UNIQUE", [.code], deferral: Self.deferral(&random))) }
    if !isPartitioned, random.oneIn(3) {
      excludesSlots = true
      let zones = "int4range(zone, zone + 1) WITH \(random.pick("=", "&&"))"
      parts.append("EXCLUDE USING gist (\(zones), int4range(slot, slot + 2) WITH &&)\(Self.deferral(&random))")
    }
    let parents = (earlier + (!isPartitioned && random.oneIn(3) ? [self] : [])).filter { !$0.immediateKeys.isEmpty }
    if !parents.isEmpty { parts.append(foreignKey(to: parents[random.below(parents.count)], &random)) }

    func split() -> String {
      maySplit && !isPartitioned && random.oneIn(2) ? " SPLIT AT VALUES ((\(random.pick(1, 4))))" : ""
    }
    let layout = isPartitioned ? " PARTITION BY RANGE (id)" : hasPrimaryKey ? split() : ""
    definition = ["CREATE TABLE \(name) (\(parts.joined(separator: ", ")))\(layout)"]
    if isPartitioned {
      definition.append("CREATE TABLE \(name)_low PARTITION OF \(name) FOR VALUES FROM (0) TO (4)")
      definition.append("CREATE TABLE \(name)_high PARTITION OF \(name) DEFAULT")
    }
    if !random.oneIn(4) {
      let keys =
        reference?.columns.count == 2
        ? random.pick("(zone, ref, status)", "(zone, status)", "(ref, zone)")
        : random.pick("(ref)", "(ref, status)", "(ref, status DESC)", "(ref) INCLUDE (status)")
      definition.append("CREATE INDEX ON \(name) \(keys)\(split())")
    }
    definition.append("INSERT INTO \(name) SELECT g, g, 0, g, 1, 2 * g FROM generate_series(0, 4) g")
  }

  static func list(_ columns: [Column]) -> String { columns.map { "\($0)" }.joined(separator: ", ") }

  private static func deferral(_ random: inout SeededGenerator) -> String {
    random.pick("", "", " DEFERRABLE", " DEFERRABLE INITIALLY DEFERRED")
  }

  private mutating func unique(_ kind: String, _ key: [Column], deferral: String) -> String {
    uniqueKeys.append(key)
    if deferral.isEmpty { immediateKeys.append(key) }
    return "\(kind) (\(Self.list(key)))\(deferral)"
  }

  private mutating func foreignKey(to parent: LinkedTable, _ random: inout SeededGenerator) -> String {
    let key = parent.immediateKeys[random.below(parent.immediateKeys.count)]
    let columns: [Column] = key.count == 1 ? [.ref] : [.zone, .ref]
    reference = Reference(table: parent.number, columns: columns, key: key)
    let onDelete = random.pick("NO ACTION", "NO ACTION", "RESTRICT", "CASCADE", "SET NULL (ref)", "SET DEFAULT")
    let onUpdate = random.pick("NO ACTION", "RESTRICT", "CASCADE", "CASCADE", "SET NULL")
    return "FOREIGN KEY (\(Self.list(columns))) REFERENCES \(parent.name) (\(Self.list(key))) "
      + "ON DELETE \(onDelete) ON UPDATE \(onUpdate)\(Self.deferral(&random))"
  }

  /// The first constraint that its rows break.
  /// - Parameter tables: the rows of all tables in one snapshot.
  func violation(in tables: [SessionScript.Rows]) -> String? {
    func values(_ row: [Int?], _ columns: [Column]) -> [Int]? {
      let values = columns.compactMap { row[$0.rawValue] }
      return values.count == columns.count ? values : nil
    }
    func broken(_ constraint: String, by rows: [Int?]...) -> String {
      "\(constraint) of \(name) is broken by \(SessionScript.text(rows))"
    }
    for (place, row) in tables[number].enumerated() {
      guard let required = values(row, [.status, .id, .zone]) else { return broken("NOT NULL", by: row) }
      if required[0] < 0 { return broken("the check", by: row) }
      if let reference, let key = values(row, reference.columns),
        !tables[reference.table].contains(where: { values($0, reference.key) == key })
      {
        return broken("the foreign key", by: row)
      }
      for other in tables[number][..<place] {
        for key in uniqueKeys where values(row, key) != nil && values(row, key) == values(other, key) {
          return broken("the unique key (\(Self.list(key)))", by: other, row)
        }
        if excludesSlots, let first = values(other, [.zone, .slot]), let second = values(row, [.zone, .slot]),
          first[0] == second[0], abs(first[1] - second[1]) < 2
        {
          return broken("the exclusion constraint", by: other, row)
        }
      }
    }
    return nil
  }
}
