/// Tables that refer to each other, and random writes to them. The writes ignore the constraints, so the database has to refuse many.
struct LinkedTables: Sendable {
  private(set) var all: [LinkedTable] = []

  init(maySplit: Bool, _ random: inout SeededGenerator) {
    for _ in 0..<3 { all.append(LinkedTable(after: all, maySplit: maySplit, &random)) }
  }

  /// Statements that make the tables regional. Each follows the one that it refers to, where it can.
  func placements(in first: String, and second: String) -> [String] {
    all.filter(\.isPlaceable).map { table in
      var rule = #""by": "\#(table.number == 0 ? "status" : "id")", "\#(first)": [1, 3, 5], "otherwise": "\#(second)""#
      if let reference = table.reference, reference.table != table.number, all[reference.table].isPlaceable {
        rule = #""with": \#(reference.columns.map { "\($0)" })"#
      }
      return "ALTER TABLE \(table.name) SET (placement = '{\(rule)}')"
    }
  }

  /// One transaction, and then a look at all rows. A later write could repair what the transaction has broken.
  func script(_ random: inout SeededGenerator) -> SessionScript {
    var script = SessionScript()
    script.mayViolate = true
    let table = all[random.below(all.count)]
    if let reference = table.reference, !random.oneIn(3) {
      addRace(over: reference, of: table, to: &script, &random)
    } else if random.oneIn(3) {
      script.add(write(&random))
    } else {
      script.add(random.begin())
      if random.oneIn(4) { script.add("SET CONSTRAINTS ALL DEFERRED") }
      for _ in 0..<random.pick(1, 1, 2, 3) {
        if random.oneIn(10) { script.add("SAVEPOINT undone", write(&random), random.pause(), "ROLLBACK TO undone") }
        script.add(write(&random))
        if !random.oneIn(3) { script.add(random.pause()) }
      }
      script.add(random.oneIn(12) ? "ROLLBACK" : "COMMIT")
    }
    script.add(look(&random), judgedBy: violation)
    return script
  }

  // MARK: Reads

  /// Each yields the rows of one table, behind its number.
  private var queries: [String] { all.map { "SELECT \($0.number), * FROM \($0.name)" } }

  var query: String { queries.joined(separator: " UNION ALL ") }

  /// Statements that yield all rows of one snapshot.
  private func look(_ random: inout SeededGenerator) -> [String] {
    switch random.below(8) {
    case 0: return ["BEGIN ISOLATION LEVEL \(random.pick("REPEATABLE READ", "SERIALIZABLE"))"] + queries + ["COMMIT"]
    case 1:
      return [
        random.begin(), "DECLARE linked CURSOR FOR \(query)", "FETCH 2 linked",
        "SELECT FROM \(all[0].name) WHERE id = -1", "FETCH ALL linked", "COMMIT",
      ]
    default: return [query]
    }
  }

  /// - Parameter rows: of `query`.
  @Sendable func violation(in rows: SessionScript.Rows) -> String? {
    let tables = all.map { table in rows.filter { $0[0] == table.number }.map { Array($0.dropFirst()) } }
    return all.lazy.compactMap { $0.violation(in: tables) }.first
  }

  // MARK: Writes

  /// One side of a race over a foreign key: it adds a referring row, moves some, or takes their key away. Writes of random values
  /// meet in this way too seldom.
  private func addRace(
    over reference: LinkedTable.Reference, of table: LinkedTable, to script: inout SessionScript,
    _ random: inout SeededGenerator
  ) {
    let parent = all[reference.table].name
    let column = reference.key[reference.key.count - 1]
    let end = random.pick("min", "min", "max")
    let referenced = "(SELECT \(end)(ref) FROM \(table.name))"
    let new = key(&random)
    script.add(random.begin())
    switch random.below(5) {
    case 0:
      script.add("INSERT INTO \(table.name) SELECT \(new), \(new), 0, \(end)(\(column)), 1, \(2 * new) FROM \(parent)")
    case 1, 2:
      let change = random.pick("status = (status + 1) % 3", "id = \(LinkedTable.keyCount - 1) - id")
      script.add("UPDATE \(table.name) SET \(change) WHERE ref = \(referenced)", "SELECT pg_sleep(0.05)")
    default:
      let removal = random.oneIn(3) ? "UPDATE \(parent) SET \(column) = \(new)" : "DELETE FROM \(parent)"
      script.add("\(removal) WHERE \(column) = \(referenced)")
    }
    script.add("COMMIT")
  }

  private func write(_ random: inout SeededGenerator) -> String {
    let table = all[random.below(all.count)]
    let target = "\(table.name) AS t"
    let row = row(&random)
    let condition = condition(&random)
    let change = change(&random)
    switch random.below(16) {
    case 0...2: return "INSERT INTO \(target) VALUES \(row)"
    case 3...4 where !table.immediateKeys.isEmpty:
      let key = LinkedTable.list(table.immediateKeys[random.below(table.immediateKeys.count)])
      // An upsert cannot move a row to another partition.
      let action = change.hasPrefix("id") ? "NOTHING" : "UPDATE SET \(change)"
      return "INSERT INTO \(target) VALUES \(row) ON CONFLICT (\(key)) DO \(action)"
    case 5...6:
      return "MERGE INTO \(target) USING (VALUES \(row)) s (id, code, zone, ref, status, slot) ON t.id = s.id "
        + "WHEN MATCHED AND t.status = s.status THEN DELETE WHEN MATCHED THEN UPDATE SET \(change) "
        + "WHEN NOT MATCHED THEN INSERT VALUES (s.id, s.code, s.zone, s.ref, s.status, s.slot)"
    case 7...8: return "DELETE FROM \(target) WHERE \(random.pick("id", "id", "code", "ref")) = \(key(&random))"
    case 9 where random.oneIn(2):
      return "SELECT FROM \(target) WHERE \(condition) FOR \(random.pick("UPDATE", "SHARE", "KEY SHARE"))"
    case 9:
      return "WITH gone AS (DELETE FROM \(target) WHERE id = \(key(&random)) RETURNING *) "
        + "INSERT INTO \(table.name) SELECT * FROM gone"
    default: return "UPDATE \(target) SET \(change) WHERE \(condition)"
    }
  }

  private func key(_ random: inout SeededGenerator) -> Int { random.below(LinkedTable.keyCount) }

  private func row(_ random: inout SeededGenerator) -> String {
    let values = [key(&random), key(&random), random.pick(0, 0, 0, 1), key(&random), random.below(3), random.below(20)]
    return "(\(values.map(String.init).joined(separator: ", ")))"
  }

  private func condition(_ random: inout SeededGenerator) -> String {
    let key = key(&random)
    return random.pick("id = \(key)", "id = \(key)", "ref = \(key)", "code = \(key)", "id >= \(key)", "ref <= \(key)")
  }

  private func change(_ random: inout SeededGenerator) -> String {
    let key = key(&random)
    let last = LinkedTable.keyCount - 1
    switch random.below(12) {
    case 0...3: return "status = (t.status + 1) % 3"
    case 4: return random.pick("status = t.status - 1", "status = nullif(t.status, 2)", "zone = 1 - t.zone")
    case 5...7: return random.pick("id = \(key)", "id = \(last) - t.id")
    case 8: return random.pick("code = \(key)", "code = \(last) - t.code", "code = nullif(\(key), 0)")
    case 9...10: return "ref = nullif(\(key), \(last))"
    default: return random.pick("slot = \(2 * key)", "slot = (t.slot + 1) % 20")
    }
  }
}
