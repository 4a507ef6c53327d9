/// Makes random queries over a random schema (`RandomTable`) and views of it. Few of them fail, as a
/// scalar subquery does with several rows, and every result is a multiset, or in an order that leaves nothing open.
///
/// Numbers are integers and halves, whatever their type: so sums are exact, and equal values look the same.
struct RandomQuery {
  struct Query {
    var text: String
    /// Whether the order of its rows is part of the answer.
    var isOrdered = false
    /// What comes behind it in a transaction that is undone: reads of what it has changed, or of its cursor.
    var then: [String] = []
    /// Values for `$1`, `$2`, …
    var parameters: [String] = []
  }

  private typealias Kind = RandomTable.Kind

  /// A column of the query's input: how it is named, and what it holds.
  private struct Column {
    var name: String
    var kind: Kind
  }
  private typealias Columns = [Column]

  private static let views: [(name: String, query: String, columns: [(name: String, kind: Kind)])] = [
    ("v1", "SELECT a, t FROM f1 WHERE b > 1", [("a", .number), ("t", .text)]),
    ("v2", "SELECT a, count(*) c, max(c) m FROM f2 GROUP BY a", [("a", .number), ("c", .number), ("m", .number)]),
    ("v3", "SELECT f3.k, f5.d FROM f3 LEFT JOIN f5 ON f3.z = f5.a", [("k", .number), ("d", .date)]),
    ("v4", "SELECT a FROM f1 UNION ALL SELECT z FROM f3 UNION ALL SELECT a FROM f7", [("a", .number)]),
  ]

  private var random: SplitMix
  private var aliasCount = 0
  /// What the query's WITH has, if it has one.
  private var common: Columns = []

  private let tables: [RandomTable]

  init(seed: UInt64) {
    var random = SplitMix(state: seed)
    tables = RandomTable.schema(using: &random)
    self.random = random
  }

  // MARK: - Tables

  /// The statements that make and fill the tables.
  mutating func definition() -> [String] {
    var statements: [String] = []
    for table in tables { statements += table.definition(using: &random) }
    return statements + Self.views.map { "CREATE VIEW \($0.name) AS \($0.query)" }
  }

  /// Statements of a transaction whose queries then see what it has written itself.
  mutating func changes() -> [String] {
    [
      "UPDATE f1 SET b = b + 1, t = 'w' WHERE a > \(below(7))", "DELETE FROM f2 WHERE c < \(below(5))",
      "INSERT INTO f4 VALUES (1), (NULL), (3)", "UPDATE f3 SET k = k + 100 WHERE z > \(below(7))",
      "INSERT INTO f5 SELECT * FROM f5 WHERE a < \(below(7))",
    ]
  }

  private mutating func constant(_ kind: Kind) -> String { kind.constant(using: &random) }

  // MARK: - Queries

  mutating func next() -> Query {
    aliasCount = 0
    common = []
    switch below(16) {
    case 12...13: return change()
    case 14: return cursor()
    case 15: return withParameters(query(outer: [], depth: 0))
    case 0...2: return Query(text: grouped())
    case 3...4: return Query(text: windowed())
    case 5: return first()
    case 6:
      let kinds = (0...below(3)).map { _ in pick([Kind.number, .number, .text, .date]) }
      return Query(text: combined(kinds, depth: 0))
    case 7:
      let body = query(outer: [], depth: 1, isNumber: true)
      common = [Column(name: "v", kind: .number)]
      let hint = pick(["", "MATERIALIZED ", "NOT MATERIALIZED "])
      return Query(text: "WITH w (v) AS \(hint)(\(body)) \(below(3) == 0 ? grouped() : query(outer: [], depth: 0))")
    default: return Query(text: query(outer: [], depth: 0))
    }
  }

  /// A statement that changes a table, and what is in it then.
  private mutating func change() -> Query {
    let table = pick(tables.filter { $0.name != "f6" })
    let own = table.columns.map { Column(name: "\(table.name).\($0.name)", kind: $0.kind) }
    // Keys, and what partitions go by, cannot be changed from other relations.
    let free = table.columns.filter { $0.kind == .number && !$0.type.contains("KEY") && $0.name != "r" }
    var returning = below(2) == 0 ? " RETURNING \(any(own).name), \(value(own, 2))" : ""
    if !returning.isEmpty, below(3) == 0 { returning += ", (\(aggregate(outer: own, depth: 1)))" }
    // Rows with several partners would get the value of any of them: what they get reads the table alone.
    let assigned = "\(pick(free).name) = \(pick([value(own, 2), "NULL", "DEFAULT"]))"
    let text: String
    switch below(6) {
    case 0: text = "UPDATE \(table.name) SET \(assigned)\(filter(own, depth: 0))"
    case 1: text = "DELETE FROM \(table.name)\(filter(own, depth: 0))"
    case 2...3:
      let (from, others) = relations(depth: 1)
      let more = below(2) == 0 ? " AND \(condition(own + others, 1))" : ""
      let test = " WHERE \(number(own) ?? "1") = \(number(others) ?? "1")\(more)"
      text =
        below(2) == 0
        ? "UPDATE \(table.name) SET \(assigned) FROM \(from)\(test)" : "DELETE FROM \(table.name) USING \(from)\(test)"
    default:
      let both = ["f3.k", "f3.b", "f3.z", "excluded.b", "excluded.z"].map { Column(name: $0, kind: .number) }
      let keys = Array(0..<20).shuffled(using: &random).prefix(3)
      let rows = keys.map { "(\($0), \(below(7)), \(below(7)))" }.joined(separator: ", ")
      let value = pick(["excluded.z", "NULL", "f3.z + 1", "(\(aggregate(outer: both, depth: 1)))"])
      let update = "b = excluded.b + f3.b, z = \(value)"
      let action = pick(["NOTHING", "UPDATE SET \(update)", "UPDATE SET \(update) WHERE f3.z < excluded.z"])
      return Query(text: "INSERT INTO f3 VALUES \(rows) ON CONFLICT (k) DO \(action)", then: ["SELECT * FROM f3"])
    }
    let isCommon = !returning.isEmpty && below(3) == 0
    // What stands behind a change in WITH reads what was there before it.
    let rest = below(2) == 0 ? "SELECT count(*) FROM w" : query(outer: [], depth: 0)
    return Query(
      text: isCommon ? "WITH w AS (\(text)\(returning)) \(rest)" : text + returning,
      then: ["SELECT * FROM \(table.name)"])
  }

  /// A cursor, and reads of it between which a table changes.
  private mutating func cursor() -> Query {
    var then = (0...below(3)).map { _ in "FETCH \(pick(["1", "3", "FORWARD 2", "ALL", "NEXT"])) FROM c" }
    if below(2) == 0 { then += ["UPDATE f1 SET b = 77", "FETCH ALL FROM c"] }
    return Query(text: "DECLARE c CURSOR FOR \(first().text)", isOrdered: true, then: then)
  }

  /// The query with parameters in the place of numbers that are compared.
  private mutating func withParameters(_ text: String) -> Query {
    var query = Query(text: "")
    var (previous, isQuoted): (Character, Bool) = (" ", false)
    let words = text.split(separator: " ", omittingEmptySubsequences: false)
    query.text = words.map { word in
      defer {
        for character in word where character == "'" { isQuoted.toggle() }
        previous = word.last ?? " "
      }
      guard !isQuoted, "=<>".contains(previous), let number = Int(word), below(2) == 0 else { return String(word) }
      query.parameters.append("\(number)")
      return "$\(query.parameters.count)::int"
    }.joined(separator: " ")
    return query
  }

  /// - Parameters:
  ///   - outer: what queries around it have.
  ///   - isNumber: whether it has to yield one number in each row.
  private mutating func query(outer: Columns, depth: Int, isNumber: Bool = false) -> String {
    let (from, own) = relations(depth: depth, outer: outer)
    let visible = below(2) == 0 ? own + outer : own
    let filter = filter(visible, depth: depth)
    if isNumber, below(8) == 0 {
      let call = pick(["sum(\(value(own, 2)))", "count(*)", "max(\(value(own, 2)))"])
      return "SELECT \(call) FROM \(from)\(filter) GROUP BY \(any(own).name)"
    }
    var items = isNumber ? [value(visible, depth + 1)] : (0...below(3)).map { _ in any(own).name }
    if depth == 0, below(5) == 0 { items.append("(\(aggregate(outer: own, depth: 1)))") }
    let text = "SELECT \(below(8) == 0 ? "DISTINCT " : "")\(items.joined(separator: ", ")) FROM \(from)\(filter)"
    guard isNumber, depth < 2, below(8) == 0 else { return text }
    return "\(text) \(setOperation()) \(query(outer: outer, depth: 2, isNumber: true))"
  }

  private mutating func filter(_ columns: Columns, depth: Int) -> String {
    below(10) < 7 ? " WHERE \(condition(columns, depth + 1))" : ""
  }

  private mutating func aggregate(outer: Columns, depth: Int) -> String {
    let (from, own) = relations(depth: depth, outer: outer)
    return "SELECT \(pick(["max", "min", "count", "sum"]))(\(number(own) ?? "1")) FROM \(from)"
      + " WHERE \(condition(own + outer, depth + 1))"
  }

  private mutating func grouped() -> String {
    let (from, own) = relations(depth: 0)
    // One expression may be made of another key.
    let keys = (0...below(2)).map { _ in below(4) == 0 ? "coalesce(\(value(own, 3)), 1)" : any(own).name }
    var items = keys
    for _ in 0...below(2) { items.append(call(own)) }
    let list = keys.joined(separator: ", ")
    let grouping: String
    switch below(9) {
    case 3: grouping = "\(keys[0]), ROLLUP (\(list))"
    case 0: grouping = "ROLLUP (\(list))"
    case 1: grouping = "CUBE (\(list))"
    case 2: grouping = "GROUPING SETS ((\(keys[0])), (\(list)), ())"
    default: grouping = list
    }
    if grouping != list { items.append("grouping(\(keys[0]))") }
    let subquery = "max(\(value(own, 3))) \(pick(["<", ">", "="])) (SELECT max(b) FROM f1)"
    let having = below(3) == 0 ? " HAVING \(pick(["count(*) > \(below(3))", subquery]))" : ""
    return "SELECT \(items.joined(separator: ", ")) FROM \(from)\(filter(own, depth: 0)) GROUP BY \(grouping)\(having)"
  }

  /// An aggregate whose value does not depend on the order of the rows.
  private mutating func call(_ own: Columns) -> String {
    // JSON has no least value.
    let column = own.filter { $0.kind != .json && $0.kind != .array }.randomElement(using: &random)?.name ?? "1"
    switch below(11) {
    case 0: return "count(*)"
    case 1: return "sum(\(value(own, 2)))"
    case 2: return "min(\(column))"
    case 3: return "max(\(column))"
    case 4: return "count(DISTINCT \(column))"
    case 5: return "avg(\(value(own, 2)))"
    case 6: return "sum(DISTINCT \(value(own, 2)))"
    case 7: return "count(\(column)) FILTER (WHERE \(condition(own, 2)))"
    case 8: return "bool_or(\(condition(own, 2)))"
    case 9: return "array_agg(\(column) ORDER BY \(column) DESC)"
    default: return "string_agg(\(column)::text, ',' ORDER BY \(column)::text)"
    }
  }

  private mutating func windowed() -> String {
    let (from, own) = relations(depth: 0)
    // By all columns: rows that are equal in them are alike.
    let order = own.shuffled(using: &random).map { "\($0.name)\(pick(["", " DESC", " NULLS FIRST"]))" }
      .joined(separator: ", ")
    var items = [any(own).name]
    for place in 0...below(2) {
      let partition = below(2) == 0 ? "PARTITION BY \(any(own).name) " : ""
      let frame = pick([
        "", " ROWS UNBOUNDED PRECEDING", " ROWS BETWEEN 2 PRECEDING AND 1 FOLLOWING",
        " ROWS BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING", " RANGE BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING",
      ])
      let value = value(own, 2)
      // Of rows that are alike any may be the first, and another one for the next function.
      switch place == 0 ? below(6) : below(2) {
      case 0:
        items.append("\(pick(["rank()", "dense_rank()", "cume_dist()"])) OVER (\(partition)ORDER BY \(any(own).name))")
      case 1:
        let order = "\(number(own) ?? "1")\(pick(["", " DESC", " NULLS FIRST"]))"
        let range = "RANGE BETWEEN \(below(3)) PRECEDING AND \(below(3)) FOLLOWING"
        items.append("\(pick(["sum(\(value))", "count(*)"])) OVER (\(partition)ORDER BY \(order) \(range))")
      case 2:
        items.append("\(pick(["row_number()", "ntile(3)", "percent_rank()"])) OVER (\(partition)ORDER BY \(order))")
      case 3: items.append("\(pick(["lag", "lead"]))(\(value), \(below(3))) OVER (\(partition)ORDER BY \(order))")
      case 4:
        let name = pick(["first_value(\(value))", "last_value(\(value))", "nth_value(\(value), 2)"])
        items.append("\(name) OVER (\(partition)ORDER BY \(order)\(frame))")
      default:
        let name = pick(["sum(\(value))", "count(*)", "max(\(number(own) ?? "1"))", "avg(\(value))"])
        items.append("\(name) OVER (\(partition)ORDER BY \(order)\(frame))")
      }
    }
    return "SELECT \(items.joined(separator: ", ")) FROM \(from)\(filter(own, depth: 0))"
  }

  /// The first rows of an order by everything that is selected.
  private mutating func first() -> Query {
    let (from, own) = relations(depth: 0)
    let items = (0...below(3)).map { _ in any(own).name }
    let order = items.indices.map { "\($0 + 1)\(pick(["", " DESC", " NULLS FIRST", " DESC NULLS LAST"]))" }
    let distinct = pick(["", "", "DISTINCT ", "DISTINCT ON (\(items[0])) "])
    let limit = pick(["", " LIMIT \(below(9))", " LIMIT \(below(9)) OFFSET \(below(4))", " OFFSET \(below(9))"])
    return Query(
      text: "SELECT \(distinct)\(items.joined(separator: ", ")) FROM \(from)\(filter(own, depth: 0))"
        + " ORDER BY \(order.joined(separator: ", "))\(limit)", isOrdered: true)
  }

  /// Several queries of the same columns, with set operations between them.
  private mutating func combined(_ kinds: [Kind], depth: Int) -> String {
    func part() -> String {
      if depth < 2, below(4) == 0 { return "(\(combined(kinds, depth: depth + 1)))" }
      let (from, own) = relations(depth: 1)
      let items = kinds.map { kind in
        let column = own.filter { $0.kind == kind }.randomElement(using: &random)?.name
        // Of equal values with and without blanks behind them any may stand for both.
        return column.map { $0.hasSuffix(".s") ? "\($0)::text" : $0 }
          ?? "\(constant(kind))\(kind == .date ? "::date" : "")"
      }
      return "SELECT \(items.joined(separator: ", ")) FROM \(from)\(filter(own, depth: 1))"
    }
    var text = part()
    for _ in 0...below(2) { text += " \(setOperation()) \(part())" }
    return text
  }

  private mutating func setOperation() -> String {
    pick(["UNION", "UNION ALL", "INTERSECT", "INTERSECT ALL", "EXCEPT", "EXCEPT ALL"])
  }

  // MARK: - Relations

  private mutating func relation(depth: Int) -> (String, Columns) {
    aliasCount += 1
    let alias = "q\(aliasCount)"
    let number = [Column(name: "\(alias).v", kind: .number)]
    if !common.isEmpty, below(3) == 0 { return ("w \(alias)", number) }
    if depth < 2, below(6) == 0 {
      return ("(\(query(outer: [], depth: depth + 1, isNumber: true))) \(alias) (v)", number)
    }
    switch below(24) {
    case 0: return ("generate_series(\(below(3)), \(below(7))) \(alias) (v)", number)
    case 1:
      return (
        "(VALUES (\(below(7)), 'x'), (NULL, 'y'), (\(below(7)), NULL)) \(alias) (v, w)",
        number + [Column(name: "\(alias).w", kind: .text)]
      )
    case 2:
      let (start, end) = (below(3), below(7))
      return (
        "(WITH RECURSIVE r (v) AS (SELECT \(start) UNION SELECT v + 1 FROM r WHERE v < \(end)) SELECT v FROM r) \(alias)",
        number
      )
    case 7...9 where depth < 2:
      return ("(\(reshaped())) \(alias) (v, w)", number + [Column(name: "\(alias).w", kind: .number)])
    case 3...6:
      let view = pick(Self.views)
      return ("\(view.name) \(alias)", view.columns.map { Column(name: "\(alias).\($0.name)", kind: $0.kind) })
    default: break
    }
    let table = pick(tables)
    return ("\(table.name) \(alias)", table.columns.map { Column(name: "\(alias).\($0.name)", kind: $0.kind) })
  }

  /// Two numbers from a query whose rows depend on each other, so that a condition around it must not simply move into it.
  private mutating func reshaped() -> String {
    let (from, own) = relation(depth: 2)
    let (a, b) = (number(own) ?? "1", number(own) ?? "1")
    return pick([
      "SELECT \(a), count(*) FROM \(from) GROUP BY ROLLUP (1)", "SELECT \(a), max(\(b)) FROM \(from) GROUP BY 1",
      "SELECT \(a), rank() OVER (ORDER BY \(b)) FROM \(from)",
      "SELECT \(a), \(b) FROM \(from) ORDER BY 1 DESC, 2 DESC LIMIT 4",
      "SELECT DISTINCT ON (1) \(a), \(b) FROM \(from) ORDER BY 1, 2", "SELECT \(a), generate_series(1, 2) FROM \(from)",
      "SELECT \(a), 1 FROM \(from) ORDER BY 1 DESC LIMIT (SELECT 3)", "VALUES (1, (SELECT max(\(a)) FROM \(from)))",
      "SELECT \(a), CASE WHEN \(b) > 2 THEN (SELECT count(*) FROM f1 WHERE f1.a = \(a)) END FROM \(from)",
    ])
  }

  private mutating func relations(depth: Int, outer: Columns = []) -> (String, Columns) {
    var (from, columns) = relation(depth: depth)
    for _ in 0..<(depth == 0 ? below(3) : below(4) / 3) {
      if depth < 2, below(12) == 0 {
        var inner = "(\(query(outer: columns + outer, depth: depth + 1, isNumber: true)))"
        if let array = columns.filter({ $0.kind == .array }).randomElement(using: &random) {
          inner = "unnest(\(array.name))"
        }
        aliasCount += 1
        let equality = "q\(aliasCount).v = \(number(columns) ?? "1")"
        let (join, on) = pick([("CROSS JOIN", ""), ("LEFT JOIN", " ON true"), ("LEFT JOIN", " ON \(equality)")])
        from += " \(join) LATERAL \(inner) q\(aliasCount) (v)\(on)"
        columns.append(Column(name: "q\(aliasCount).v", kind: .number))
        continue
      }
      var (next, its) = relation(depth: depth)
      if depth == 0, below(8) == 0 {
        let (other, others) = relation(depth: 1)
        next = "(\(next) \(pick(["JOIN", "LEFT JOIN", "FULL JOIN"])) \(other) ON \(equality(its, others)))"
        its += others
      }
      let equality = equality(columns, its)
      switch below(7) {
      case 0: from += " CROSS JOIN \(next)"
      // PostgreSQL has full joins on plain equalities only.
      case 1: from += " FULL JOIN \(next) ON \(equality)"
      case let kind:
        // Now and then with a subquery.
        let more = below(4) == 0 ? " AND \(condition(columns + its, 1 + below(3) / 2))" : ""
        from += " \(kind < 4 ? "JOIN" : kind < 6 ? "LEFT JOIN" : "RIGHT JOIN") \(next) ON \(equality)\(more)"
      }
      columns += its
    }
    return (from, columns)
  }

  private mutating func equality(_ left: Columns, _ right: Columns) -> String {
    let texts = (left.filter { $0.kind == .text }, right.filter { $0.kind == .text })
    if below(5) == 0, let own = texts.0.randomElement(using: &random), let other = texts.1.randomElement(using: &random)
    {
      return "\(own.name) = \(other.name)"
    }
    return "\(number(left) ?? "1") = \(number(right) ?? "1")"
  }

  // MARK: - Expressions

  private mutating func value(_ columns: Columns, _ depth: Int) -> String {
    switch below(depth > 2 ? 7 : 10) {
    case 0..<6: return number(columns) ?? "\(below(7))"
    case 6: return "\(below(7))"
    case 7: return "(\(value(columns, depth + 1)) + \(value(columns, depth + 1)))"
    case 8: return "coalesce(\(value(columns, depth + 1)), \(below(5)))"
    default:
      return "CASE WHEN \(condition(columns, depth + 1)) THEN \(value(columns, depth + 1)) ELSE \(below(9)) END"
    }
  }

  private mutating func condition(_ columns: Columns, _ depth: Int) -> String {
    let not = below(3) == 0 ? "NOT " : ""
    switch below(depth > 1 ? 17 : 22) {
    case 15:
      return "(\(value(columns, 3)), \(value(columns, 3))) \(pick(["=", "<", ">=", "<>"])) (\(below(7)), \(below(7)))"
    case 16:
      return "(\(value(columns, 3)), \(value(columns, 3))) \(not)IN ((1, 2), (\(below(7)), \(below(7))), (3, NULL))"
    case 0..<5: return "\(value(columns, depth + 1)) \(pick(["=", "<", ">", "<=", "<>"])) \(value(columns, depth + 1))"
    case 5: return "\(any(columns).name) IS \(not)NULL"
    case 6:
      guard let column = columns.filter({ $0.kind != .number }).randomElement(using: &random) else { return "true" }
      if column.kind == .json || column.kind == .array {
        return "\(column.name) \(pick(["@>", "=", "<@"])) \(constant(column.kind))"
      }
      if column.kind == .text, below(3) == 0 { return "\(column.name) \(not)LIKE \(pick(["'x%'", "'%x'", "'_'"]))" }
      return "\(column.name) \(pick(["=", "<", "<>", ">="])) \(constant(column.kind))"
    case 7...8 where depth < 3:
      return "(\(condition(columns, depth + 1)) \(pick(["AND", "OR"])) \(condition(columns, depth + 1)))"
    case 7...8: return "true"
    case 9: return "\(value(columns, 2)) \(pick(["= ANY", "<> ALL", "< ANY"])) (\(array(columns)))"
    case 10: return "\(array(columns)) \(pick(["@>", "&&", "<@", "=", "<"])) \(array(columns))"
    case 11: return "\(value(columns, 2)) IS \(not)DISTINCT FROM \(value(columns, 2))"
    case 12: return "\(value(columns, 2)) \(not)BETWEEN \(below(4)) AND \(value(columns, 2))"
    case 13: return "\(value(columns, 2)) \(not)IN (\(below(7)), \(below(7)), \(below(4) == 0 ? "NULL" : "3"))"
    case 14: return "(\(condition(columns, depth + 2))) IS \(not)\(pick(["TRUE", "FALSE", "UNKNOWN"]))"
    case 17...18: return "\(not)EXISTS (\(query(outer: columns, depth: depth + 1)))"
    case 19: return "\(value(columns, 2)) \(not)IN (\(query(outer: columns, depth: depth + 1, isNumber: true)))"
    case 20:
      let test = "\(value(columns, 2)) \(pick(["<", ">=", "="])) \(pick(["ANY", "ALL"]))"
      return "\(test) (\(query(outer: columns, depth: depth + 1, isNumber: true)))"
    default: return "\(value(columns, 2)) = (\(aggregate(outer: columns, depth: depth + 1)))"
    }
  }

  /// An array of integers.
  private mutating func array(_ columns: Columns) -> String {
    switch below(4) {
    case 0: return "'{\(below(7)),NULL,\(below(7))}'::int[]"
    case 1: return "(ARRAY[\(below(7)), \(below(7))] || \(below(7)))"
    case 2: return "array_remove(ARRAY[\(value(columns, 3))::int, \(below(7))], \(below(7)))"
    default: return "ARRAY(SELECT x FROM unnest(ARRAY[\(below(7)), \(below(7))]) x WHERE x > \(below(7)))"
    }
  }

  // MARK: - Choices

  private mutating func below(_ bound: Int) -> Int { random.below(bound) }
  private mutating func pick<T>(_ all: [T]) -> T { random.pick(all) }
  private mutating func any(_ columns: Columns) -> Column { pick(columns) }
  private mutating func number(_ columns: Columns) -> String? {
    columns.filter { $0.kind == .number }.randomElement(using: &random)?.name
  }
}

/// Steele, Lea and Flood 2014: the same numbers for the same seed.
struct SplitMix: RandomNumberGenerator {
  var state: UInt64
  mutating func next() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    var mixed = state
    mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
    return mixed ^ (mixed >> 31)
  }

  mutating func below(_ bound: Int) -> Int { Int.random(in: 0..<bound, using: &self) }
  mutating func pick<T>(_ all: [T]) -> T { all[below(all.count)] }
}
