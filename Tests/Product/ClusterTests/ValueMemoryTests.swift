import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// Statements that parse, build or convert a value of `$n` parts.
private enum LargeValues {
  static let numbers = "('[' || repeat('1,', $n) || '1]')"
  static let series = "generate_series(1, $n) g"
  /// The first value is short, so that it cannot stand for the others.
  static let texts = "(SELECT g, repeat('x', least(g - 1, 1) * 5000) AS t FROM generate_series(1, $n / 500 + 1) g) s"

  static let nestedOperands = (1...30).reduce("'x'") { (inner: String, level: Int) -> String in
    "left(repeat('x', 5 * $n + \(level)), length(\(inner)))"
  }

  static let expressions: [String] = [
    // Each type from its text.
    "\(numbers)::jsonb", "('[' || repeat('[],', $n) || '1]')::jsonb",
    "('{' || repeat('\"a\":1,', $n) || '\"b\":1}')::jsonb",
    "('[' || repeat('1e99999,', $n / 100) || '1]')::jsonb", "('{' || repeat('1,', $n) || '1}')::int[]",
    "('{' || repeat('a,', $n) || 'a}')::text[]", "repeat('1 ', $n)::int2vector", "repeat('a=>b,', $n)::hstore",
    "repeat('a ', $n)::tsvector", "(repeat('a&', $n) || 'a')::tsquery", "('$' || repeat('.a', $n))::jsonpath",
    "(repeat('a.', $n) || 'a')::ltree", "(repeat('a.', $n) || 'a')::lquery", "repeat('10', $n)::varbit",
    "('{' || repeat('[1,2),', $n) || '[1,2)}')::int4multirange", "('[' || repeat('1,', $n) || '1]')::vector",
    // Conversions.
    "array_fill('a'::text, ARRAY[$n / 50])::char(10000)[]",
    "to_json(repeat(chr(1), 2 * $n))", "to_jsonb(array_fill(1, ARRAY[$n / 2]))",
    "array_fill(repeat('x', 10000), ARRAY[$n / 50])::text",
    "ROW(ROW(ROW(ROW(ROW(ROW(ROW(repeat('\"', $n))))))))::text",
    "jsonb_pretty((repeat('[', 500) || repeat('1,', $n / 20) || '1' || repeat(']', 500))::jsonb)",
    // Functions.
    "repeat('x', 60 * $n)", "lpad('x', 16 * $n)", "replace(repeat('a', $n / 20), 'a', repeat('b', 1000))",
    "regexp_replace(repeat('a', $n / 20), 'a', repeat('b', 1000), 'g')", "string_to_array(repeat('ab', $n), NULL)",
    "regexp_split_to_array(repeat('a,', $n), ',')", "array_fill(1, ARRAY[2 * $n])", "show_trgm(repeat('ab ', $n))",
    "similarity(repeat('a ', $n / 2), 'a')",
    "(SELECT count(*) FROM regexp_matches(repeat('a', $n), '(a)', 'g'))",
    "(SELECT count(*) FROM json_array_elements(\(numbers)::json))",
    "(SELECT count(*) FROM ts_debug(repeat('a ', $n / 4)))",
    // Operands that wait for each other.
    nestedOperands,
    // Aggregates.
    "(SELECT string_agg(t, ',') FROM \(texts))", "(SELECT array_agg(t) FROM \(texts))",
    "(SELECT array_agg(t ORDER BY g) FROM \(texts))", "(SELECT array_agg(ARRAY[t]) FROM \(texts))",
    "(SELECT json_agg(t) FROM \(texts))", "(SELECT jsonb_agg(t) FROM \(texts))",
    "(SELECT json_object_agg(g, t) FROM \(texts))", "(SELECT jsonb_object_agg(g, t) FROM \(texts))",
    "(SELECT range_agg(int4range(2 * g, 2 * g + 1)) FROM \(series))",
    "(SELECT string_agg(repeat('x', 5000), ',') OVER () FROM generate_series(1, $n / 20) LIMIT 1)",
    "grown($n / 500)",
  ]

  static let setup = """
    CREATE EXTENSION hstore; CREATE EXTENSION ltree; CREATE EXTENSION vector; CREATE EXTENSION pg_trgm;
    CREATE FUNCTION grown(count int) RETURNS int LANGUAGE plpgsql AS $$
    DECLARE a text[] := '{}';
    BEGIN
      FOR i IN 1..count LOOP a := a || repeat('x', 100000 + i); END LOOP;
      RETURN cardinality(a);
    END $$
    """

  static func query(_ expression: String, count: Int) -> String {
    // With a constant, the planner would compute the value once more.
    let number = "(\(count) + (0 * random())::int)"
    return "SELECT (\(expression.replacing("$n", with: number))) IS NOT NULL"
  }
}

extension LocalCluster {
  /// The most memory that the first node's process has had.
  func peakMebibytes() throws -> Int {
    let process = try #require(processID(of: 1))
    let status = try String(contentsOfFile: "/proc/\(process)/status", encoding: .utf8)
    let found = status.firstMatch(of: /VmHWM:\s*(\d+)/).flatMap { Int($0.1) }
    let kibibytes = try #require(found)
    return kibibytes >> 10
  }
}

extension ClusterTests {
  @Test("Large values stay within the node's memory, also several at once, and give it back")
  func largeValues() throws {
    let memoryMebibytes = 8
    var scratch = try SharedCluster.scratch("values")
    scratch.nodes = 1
    scratch.environment["APUS_MEMORY_MIB"] = "\(memoryMebibytes)"
    let cluster = scratch
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    let connection = try PostgresConnection(cluster.targets[0])
    try connection.execute(LargeValues.setup)
    for expression in LargeValues.expressions {
      #expect(try connection.execute(LargeValues.query(expression, count: 100)).rows == [["t"]], "\(expression)")
    }

    // A container has four times `memory_mib`. The allocator keeps some freed pages besides.
    let cap = try cluster.peakMebibytes() + 4 * memoryMebibytes + 16
    @Sendable func state(of expression: String) -> String? {
      do throws(PostgresError) {
        let query = LargeValues.query(expression, count: 500_000)
        try PostgresConnection(cluster.targets[0]).execute(query, timeout: .seconds(120))
        return nil
      } catch {
        return error.sqlState
      }
    }
    for expression in LargeValues.expressions {
      #expect(state(of: expression) == "53200", "\(expression)")
      let peak = try cluster.peakMebibytes()
      try #require(peak <= cap, "\(expression)")
    }
    let states = try onThreads(LargeValues.expressions) { state(of: $0) }
    #expect(states.allSatisfy { $0 == "53200" }, "\(states)")
    #expect(try cluster.peakMebibytes() <= cap)

    // Each of these needs much of the memory, and a small multiple of its size.
    for (query, answer) in [
      ("SELECT octet_length(repeat('x', 6000000))", "6000000"),
      ("SELECT jsonb_array_length(('[' || repeat('1,', 150000) || '1]')::jsonb)", "150001"),
      ("SELECT json_array_length(('[' || repeat('1000,', 200000) || '1]')::json)", "200001"),
      ("SELECT cardinality(('{' || repeat('1000,', 60000) || '1}')::int[])", "60001"),
    ] {
      try Wait.until("the node answers \(query)", seconds: 60) {
        (try? connection.execute(query, timeout: .seconds(60)).rows) == [[answer]]
      }
    }
  }
}
