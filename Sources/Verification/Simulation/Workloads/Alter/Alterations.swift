import Keys
import Schema

/// A schema change, and what is true once it is acknowledged.
struct Alteration {
  var sql: String
  var sets: [(aspect: Aspect, value: String?)] = []
  /// The table that it empties.
  var empties: Int?
  var mayBeInBlock = true
}

/// Draws schema changes for the objects of a catalog, which may be out of date. No name is used twice, so a statement finds the
/// object that it means or none.
struct Alterations {
  let catalog: CatalogSnapshot
  let facts: CatalogFacts
  let client: SimulatedClient
  /// For new names and values; no other change has it.
  let number: Int

  /// The name of the second schema begins so, also after it is renamed.
  static let sidePrefix = "side"
  static let setup = [
    "CREATE TABLESPACE s0 WITH (survive = 'zone')", "CREATE SCHEMA \(sidePrefix)0", "CREATE DOMAIN amount AS int",
    "CREATE TYPE mood AS ENUM ('calm')", "CREATE SEQUENCE counter",
    "CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql AS 'SELECT $1 * 2'",
  ]
  private static let present = CatalogFacts.present

  func draw() -> Alteration {
    guard facts.tables.count > 1, let (id, table) = pick(facts.tables.sorted { $0.key < $1.key }) else {
      return createTable(isPartitioned: !facts.tables.values.contains { $0.partitioning != nil })
    }
    let drawn: Alteration? =
      switch client.random(below: 16) {
      case 0..<3: place(table, id)
      case 3..<6: changeColumn(of: table, id)
      case 6..<8: rewrite(table, id)
      case 8..<10: addPart(to: table, id)
      case 10: dropPart(of: table, id)
      case 11: rename(table, id)
      case 12: table.partitioning == nil ? end(table, id) : changePartitions(of: table, id)
      case 13: changeTablespaces()
      default: changeOtherObject()
      }
    return drawn ?? draw()
  }

  func createTable(isPartitioned: Bool) -> Alteration {
    let (name, tablespace) = ("t\(number)_0", anyTablespace)
    var made = Alteration(
      sql: """
        CREATE TABLE \(name) (k bigint PRIMARY KEY, v bigint NOT NULL, b bigint, c0 text, d amount, e mood, r bigint)
        \(isPartitioned ? "PARTITION BY RANGE (k)" : "") TABLESPACE \(tablespace)
        """,
      sets: [
        (Aspect("t\(number) name"), name), (aspect("tablespace", number), tablespace),
        (aspect("type", number), "bigint"), (aspect("column name", number), "c0"),
      ])
    guard isPartitioned else { return made }
    for (part, bounds) in [("low", "(0) TO (4000)"), ("high", "(4000) TO (10000)")] {
      let partition = "p\(number)_\(part)"
      made.sql += "; CREATE TABLE \(partition) PARTITION OF \(name) FOR VALUES FROM \(bounds) TABLESPACE \(tablespace)"
      made.sets += [
        (Aspect(partition, of: number), Self.present), (Aspect("\(partition) tablespace", of: number), tablespace),
      ]
    }
    return made
  }

  // MARK: Tables

  private func place(_ table: TableDescriptor, _ id: Int) -> Alteration? {
    let target = anyTablespace
    if let partition = pick(catalog.partitions(of: table).filter { $0.name.last?.isLetter == true }), !client.oneIn(3) {
      return alter(partition, "SET TABLESPACE \(target)", Aspect("\(partition.name) tablespace", of: id), target)
    }
    if table.partitioning == nil, client.oneIn(4) {
      let split = client.oneIn(2) ? "AT VALUES ((4000))" : "INTO 1 TABLETS"
      return Alteration(sql: "ALTER TABLE \(table.qualified) SPLIT \(split)", mayBeInBlock: false)
    }
    return alter(table, "SET TABLESPACE \(target)", aspect("tablespace", id), target)
  }

  private func changeColumn(of table: TableDescriptor, _ id: Int) -> Alteration? {
    let isOn = client.oneIn(2)
    let flag = isOn ? Self.present : nil
    return pick([
      Alteration(sql: "SELECT 1; LOCK TABLE \(table.qualified)"),
      alter(table, "ALTER b SET DEFAULT \(number)", aspect("default", id), "\(number)"),
      alter(table, "ALTER b \(isOn ? "SET" : "DROP") NOT NULL", aspect("not null", id), flag),
      alter(table, "\(isOn ? "DISABLE" : "ENABLE") TRIGGER ALL", aspect("skips foreign keys", id), flag),
      set("COMMENT ON TABLE \(table.qualified) IS '\(number)'", aspect("comment", id), "\(number)"),
      set("COMMENT ON COLUMN \(table.qualified).b IS '\(number)'", aspect("column comment", id), "\(number)"),
    ])
  }

  private func rewrite(_ table: TableDescriptor, _ id: Int) -> Alteration? {
    let type = pick(["integer", "bigint", "numeric"]) ?? "bigint"
    let isNarrow = client.oneIn(2)
    let retyped = alter(table, "ALTER b TYPE \(type)", aspect("type", id), type)
    if table.partitioning != nil { return retyped }
    return pick([
      retyped,
      alter(
        table, "ALTER k TYPE \(isNarrow ? "integer" : "bigint")", aspect("has a narrow key", id),
        isNarrow ? Self.present : nil),
      table.hasUserKey
        ? alter(table, "DROP CONSTRAINT \(table.primaryKey.constraintName)", aspect("lacks its key", id), Self.present)
        : alter(table, "ADD CONSTRAINT key\(number) PRIMARY KEY (k)", aspect("lacks its key", id), nil),
    ])
  }

  private func addPart(to table: TableDescriptor, _ id: Int) -> Alteration? {
    let filling = pick(["int NOT NULL DEFAULT 7", "float8 NOT NULL DEFAULT random()", "serial"]) ?? ""
    let shown = pick(table.visibleColumns.filter { $0.name.hasPrefix("x") })?.name ?? "v"
    guard let (otherID, other) = pick(facts.tables.sorted { $0.key < $1.key }) else { return nil }
    return pick([
      alter(table, "ADD x\(number) \(filling)", Aspect("x\(number)", of: id), Self.present),
      alter(table, "ADD CONSTRAINT h\(number) CHECK (b = k)", Aspect("h\(number)", of: id), Self.present),
      alter(
        table, "ADD CONSTRAINT f\(number) FOREIGN KEY (r) REFERENCES \(other.qualified) (k)",
        Aspect("f\(number)", of: id, otherID), Self.present),
      set(
        "CREATE INDEX i\(number) ON \(table.qualified) (\(client.oneIn(2) ? "v" : "b"))", Aspect("i\(number)", of: id),
        Self.present),
      set(
        "CREATE VIEW w\(number) AS SELECT \(shown) FROM \(table.qualified)", Aspect("w\(number)", of: id), Self.present),
    ])
  }

  private func dropPart(of table: TableDescriptor, _ id: Int) -> Alteration? {
    var drops = table.visibleColumns.filter { $0.name.hasPrefix("x") }.map {
      alter(table, "DROP \($0.name)", Aspect($0.name, of: id), nil)
    }
    drops += (table.checks.map(\.name) + table.foreignKeys.map(\.name)).map {
      alter(table, "DROP CONSTRAINT \($0)", Aspect($0, of: id), nil)
    }
    drops += table.indexes.map { set("DROP INDEX \(table.schema).\($0.name)", Aspect($0.name, of: id), nil) }
    drops += objects.filter { $0.dependencies.contains { $0.relation == table.id } }.map {
      set("DROP VIEW \($0.name)", Aspect($0.name, of: id), nil)
    }
    return pick(drops)
  }

  private func rename(_ table: TableDescriptor, _ id: Int) -> Alteration? {
    guard let side = objects.first(where: { $0.isSchema && $0.name.hasPrefix(Self.sidePrefix) })?.name,
      let column = table.visibleColumns.first(where: { $0.name.hasPrefix("c") })?.name
    else { return nil }
    let isPublic = table.schema == "public"
    return pick([
      alter(table, "RENAME TO t\(id)_\(number)", Aspect("t\(id) name"), "t\(id)_\(number)"),
      alter(table, "RENAME \(column) TO c\(number)", aspect("column name", id), "c\(number)"),
      alter(table, "SET SCHEMA \(isPublic ? side : "public")", aspect("is aside", id), isPublic ? Self.present : nil),
      Alteration(sql: "ALTER SCHEMA \(side) RENAME TO \(Self.sidePrefix)\(number)"),
    ])
  }

  private func end(_ table: TableDescriptor, _ id: Int) -> Alteration? {
    pick([
      Alteration(sql: "TRUNCATE \(table.qualified)", empties: id),
      set("DROP TABLE \(table.qualified)\(client.oneIn(2) ? " CASCADE" : "")", Aspect("t\(id) name"), nil),
    ])
  }

  /// Partitions that are made and dropped lie beyond the keys of all rows.
  private func changePartitions(of table: TableDescriptor, _ id: Int) -> Alteration? {
    let start = 10_000 + 100 * client.random(below: 2)
    let (name, tablespace) = ("p\(number)_\(start)", anyTablespace)
    var changes = [
      Alteration(
        sql: """
          CREATE TABLE \(name) PARTITION OF \(table.qualified) FOR VALUES FROM (\(start)) TO (\(start + 100))
          TABLESPACE \(tablespace)
          """, sets: [(Aspect(name, of: id), Self.present)]),
      Alteration(
        sql: """
          ALTER TABLE \(table.qualified) DETACH PARTITION p\(id)_high;
          ALTER TABLE \(table.qualified) ATTACH PARTITION p\(id)_high FOR VALUES FROM (4000) TO (10000)
          """),
    ]
    changes += catalog.partitions(of: table).filter { $0.name.last?.isNumber == true }.map {
      set("DROP TABLE \($0.name)", Aspect($0.name, of: id), nil)
    }
    return client.oneIn(4) ? end(table, id) : pick(changes)
  }

  // MARK: Other objects

  private func changeTablespaces() -> Alteration? {
    var change: Alteration
    if tablespaces.count > 1, let name = pick(tablespaces) {
      change = set("DROP TABLESPACE \(name)", Aspect(name), nil)
    } else {
      change = set("CREATE TABLESPACE s\(number) WITH (survive = 'zone')", Aspect("s\(number)"), Self.present)
    }
    change.mayBeInBlock = false
    return change
  }

  private func changeOtherObject() -> Alteration? {
    let isOn = client.oneIn(2)
    let flag = isOn ? Self.present : nil
    let rule = pick(objects.compactMap(\.domain).flatMap(\.checks))?.name
    return pick([
      set("ALTER DOMAIN amount ADD CONSTRAINT m\(number) CHECK (VALUE > 0)", Aspect("m\(number)"), Self.present),
      rule.map { set("ALTER DOMAIN amount DROP CONSTRAINT \($0)", Aspect($0), nil) }
        ?? set("ALTER DOMAIN amount ADD CONSTRAINT m\(number) CHECK (VALUE < 9)", Aspect("m\(number)"), Self.present),
      set("ALTER TYPE mood ADD VALUE 'l\(number)'", Aspect("l\(number)"), Self.present),
      set("ALTER SEQUENCE counter INCREMENT \(number + 1)", Aspect("increment"), "\(number + 1)"),
      set("ALTER SEQUENCE counter MAXVALUE \(number + 1_000)", Aspect("maximum"), "\(number + 1_000)"),
      set("ALTER FUNCTION twice \(isOn ? "STRICT" : "CALLED ON NULL INPUT")", Aspect("function is strict"), flag),
      set("ALTER FUNCTION twice \(isOn ? "STABLE" : "VOLATILE")", Aspect("function is stable"), flag),
    ])
  }

  // MARK: Drawing

  private var objects: [TableDescriptor] { CatalogFacts.objects(of: catalog) }
  private var tablespaces: [String] { catalog.tablespaces.values.map(\.name).filter { $0.hasPrefix("s") }.sorted() }
  private var anyTablespace: String { pick(tablespaces + [TablespaceDescriptor.clusterName]) ?? "" }

  private func pick<T>(_ choices: [T]) -> T? {
    choices.isEmpty ? nil : choices[Int(client.random(below: UInt64(choices.count)))]
  }

  private func aspect(_ name: String, _ table: Int) -> Aspect { Aspect("t\(table) \(name)", of: table) }

  private func set(_ sql: String, _ aspect: Aspect, _ value: String?) -> Alteration {
    Alteration(sql: sql, sets: [(aspect, value)])
  }

  private func alter(_ table: TableDescriptor, _ action: String, _ aspect: Aspect, _ value: String?) -> Alteration {
    set("ALTER TABLE \(table.qualified) \(action)", aspect, value)
  }
}

extension TableDescriptor {
  var qualified: String { "\(schema).\(name)" }
}
