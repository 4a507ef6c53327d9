import Keys
import Schema

/// The SQL that creates a numbered database: its schema, its table, and the views and functions for SQL clients.
struct DatabaseDefinition {
  typealias Function = (signature: String, body: String)

  private let schema: String

  init(of database: Int) { schema = KeyTable.schema(of: database) }

  /// One simple query, so one transaction.
  func text(hashingTags: Bool) -> String { table(hashingTags: hashingTags) + ";\n" + renewal }

  /// Creates or replaces the views and functions. Their grants stay.
  var renewal: String {
    let own = (functions + [writes.function, RedisSchemaFormat.newest.function]).map(text)
    return ([lockedReadersText] + views + own + writes.triggers).joined(separator: ";\n")
  }

  /// Takes a schema from `RedisSchemaFormat.spreadKeys` to `expiringFields`. Its queries keep their results.
  var conversion: String {
    [keysView, hashesView, text(of: RedisSchemaFormat.expiringFields.function)].joined(separator: ";\n")
  }

  private var writes: ViewWrites { ViewWrites(schema: schema) }

  /// Whether a schema is as the text has left it, so that dropping it loses nothing of a user's.
  /// - Parameter tablespace: another one into which Apus itself may have moved the table.
  func isUntouched(_ schema: TableDescriptor, with objects: [TableDescriptor], orIn tablespace: TableID?) -> Bool {
    // Ids ascend, so an object that a user has created, also in the place of a dropped one, comes last.
    let objects = objects.sorted { $0.id < $1.id }
    let later: [String?] = (lockedReaders + [writes.function, RedisSchemaFormat.newest.function]).map(\.body)
    let bodies = objects.map(\.function?.body).filter { !later.contains($0) }.dropFirst(1 + views.count)
    guard let table = objects.first, table.name == KeyTable.name,
      bodies.map({ $0 == getter(of: Self.headValue) ? getter : $0 }) == functions.map(\.body)
    else { return false }
    // The table's version tells nothing: `FLUSHDB` and table locks raise it.
    return ([schema] + objects).allSatisfy { $0.access == .standard && $0.comments.isEmpty }
      && ([schema] + objects.dropFirst()).allSatisfy {
        $0.version == 1 + $0.triggers.count { $0.name == ViewWrites.name }
      }
      && table.traits.policies.isEmpty && table.columns.allSatisfy { $0.defaultValue == nil }
      && [schema.tablespace, tablespace].contains(table.tablespace)
  }

  // MARK: Chunks and origins

  /// The body of `get`.
  var getter: String { getter(of: string) }

  private static let headValue = "h.value"

  private var chunks: String {
    """
    SELECT string_agg(m.value, ''::bytea ORDER BY m.member) FROM \(schema).data m WHERE \(Origin.joinCondition)
    """
  }

  private var string: String { "CASE WHEN h.size IS NULL THEN h.value ELSE (\(chunks)) END" }

  /// A `SELECT FOR UPDATE` that has waited has a newer head than its snapshot, and needs the chunks of that head.
  private var lockableString: String {
    """
    CASE WHEN h.size IS NULL THEN h.value ELSE coalesce((\(chunks)
      AND h.version = (SELECT s.version FROM \(schema).data s WHERE s.key = h.key AND s.generation = 0 AND s.member = ''::bytea)),
      \(schema).locked_string(h.key)) END
    """
  }

  /// The volatile one takes a new snapshot. The stable one hides it from the optimizer, which would not flatten the view.
  private var lockedReaders: [Function] {
    [
      ("newest_string(key bytea) RETURNS bytea LANGUAGE plpgsql", "BEGIN RETURN \(schema).get($1); END"),
      (
        "locked_string(key bytea) RETURNS bytea LANGUAGE plpgsql STABLE",
        "BEGIN RETURN \(schema).newest_string($1); END"
      ),
    ]
  }

  /// Whatever the default privileges are, the view's readers have to be able to call them. They run with the caller's rights.
  private var lockedReadersText: String {
    """
    \(lockedReaders.map(text).joined(separator: ";\n"));
    DO $$ BEGIN
      IF NOT has_function_privilege('public', '\(schema).locked_string(bytea)', 'EXECUTE') THEN
        GRANT EXECUTE ON FUNCTION \(schema).locked_string(bytea), \(schema).newest_string(bytea) TO PUBLIC;
      END IF;
    END $$
    """
  }

  private func getter(of value: String) -> String {
    """
    SELECT \(value) FROM \(schema).data h
    WHERE h.key = $1 AND \(Self.isHead) AND h.type = \(Head.Kind.string.rawValue) AND \(Self.isLive)
    """
  }

  // MARK: Objects

  private func text(of function: Function) -> String {
    "CREATE OR REPLACE FUNCTION \(schema).\(function.signature) AS $$\(function.body)$$"
  }

  private func table(hashingTags: Bool) -> String {
    """
    CREATE SCHEMA \(schema);
    CREATE TABLE \(schema).data (
      key bytea, generation int8, member bytea, type int2, version int8, expires_at int8, members int8, size int8,
      position int8, score float8, value bytea, PRIMARY KEY ((key) HASH, generation, member)
    ) \(hashingTags ? "WITH (\(HashTag.parameter))" : "") SPLIT INTO 1 TABLETS
    """
  }

  private static let now = "(extract(epoch FROM statement_timestamp()) * 1000)::int8"
  /// Not by `random()`, which repeats itself after `setseed`.
  static let newVersion = "('x' || left(md5(gen_random_uuid()::text), 15))::bit(60)::int8 + 1"
  private static let isHead = "h.generation = 0 AND h.member = ''::bytea"
  private static let isLive = "(h.expires_at IS NULL OR h.expires_at >= \(now))"

  private static let expiry = """
    CASE WHEN h.expires_at > 9e15 THEN 'infinity' ELSE to_timestamp(h.expires_at / 1000.0) END AS expires_at
    """
  private static let name = "substr(m.member, \(Member.namedHeaderBytes + 1))"
  private static let isNamed = #"m.member < '\x01'::bytea"#

  private var views: [String] {
    [
      keysView,
      """
      CREATE OR REPLACE VIEW \(schema).strings AS SELECT h.key, \(lockableString) AS value, \(Self.expiry)
      FROM \(schema).data h WHERE \(Self.isHead) AND h.type = \(Head.Kind.string.rawValue) AND \(Self.isLive)
      """,
      hashesView,
      view("lists", of: .list, "m.position - h.position AS index, m.value"),
      view("sets", of: .set, "\(Self.name) AS member"),
      view("sorted_sets", of: .sortedSet, "\(Self.name) AS member, m.score") + " AND \(Self.isNamed)",
    ]
  }

  /// The negative position of a hash is the floor of its `FieldExpiries`.
  private var keysView: String {
    let names = Head.Kind.allCases.dropFirst().map { "WHEN \($0.rawValue) THEN '\($0.name)'" }.joined(separator: " ")
    return """
      CREATE OR REPLACE VIEW \(schema).keys AS
      SELECT h.key, CASE h.type \(names) END AS type,
        CASE WHEN h.type = \(Head.Kind.hash.rawValue) AND h.position < 0 AND h.position > -\(Self.now)
        THEN h.size - (SELECT count(*) FROM \(schema).data m WHERE \(Origin.joinCondition) AND m.expires_at < \(Self.now))
        ELSE coalesce(h.size, length(h.value)) END AS size, \(Self.expiry)
      FROM \(schema).data h WHERE \(Self.isHead) AND h.type > 0 AND \(Self.isLive)
      """
  }

  private var hashesView: String {
    view("hashes", of: .hash, "\(Self.name) AS field, m.value")
      + " AND \(Self.isNamed) AND (m.expires_at IS NULL OR m.expires_at >= \(Self.now))"
  }

  private func view(_ name: String, of kind: Head.Kind, _ columns: String) -> String {
    """
    CREATE OR REPLACE VIEW \(schema).\(name) AS SELECT h.key, \(columns)
    FROM \(schema).data h JOIN \(schema).data m ON \(Origin.joinCondition)
    WHERE \(Self.isHead) AND h.type = \(kind.rawValue) AND \(Self.isLive)
    """
  }

  /// They write only heads. The members and chunks of a key that they replace are left to the sweeper.
  private var functions: [Function] {
    [
      ("get(key bytea) RETURNS bytea LANGUAGE sql STABLE", getter),
      (
        "set(key bytea, value bytea, ttl interval DEFAULT NULL) RETURNS void LANGUAGE plpgsql",
        """
        #variable_conflict use_column
        BEGIN
          IF $1 IS NULL OR $2 IS NULL THEN
            RAISE null_value_not_allowed USING MESSAGE = 'a key and its value must not be null';
          ELSIF length($1) > \(RedisLimits.nameBytesMax) OR length($2) > \(RedisLimits.valueBytesMax) THEN
            RAISE program_limit_exceeded USING
              MESSAGE = 'a key may have \(RedisLimits.nameBytesMax) bytes, and a value \(RedisLimits.valueBytesMax)';
          END IF;
          INSERT INTO \(schema).data (key, generation, member, type, version, expires_at, value)
          VALUES ($1, 0, '', \(Head.Kind.string.rawValue), \(Self.newVersion),
            (extract(epoch FROM clock_timestamp()) * 1000)::int8 + (extract(epoch FROM $3) * 1000)::int8, $2)
          ON CONFLICT (key, generation, member) DO UPDATE SET type = excluded.type, version = excluded.version,
            expires_at = excluded.expires_at, members = NULL, size = NULL, position = NULL, value = excluded.value;
        END
        """
      ),
      (
        "delete(key bytea) RETURNS boolean LANGUAGE plpgsql",
        """
        BEGIN
          -- A DELETE that waits for a head skips it, if the holder deletes it and writes it again.
          FOR attempt IN 1..100 LOOP
            DELETE FROM \(schema).data h WHERE h.key = $1 AND \(Self.isHead) AND h.type > 0 AND \(Self.isLive);
            IF FOUND THEN RETURN true; END IF;
            PERFORM FROM \(schema).data h WHERE h.key = $1 AND \(Self.isHead) AND h.type > 0 AND \(Self.isLive);
            EXIT WHEN NOT FOUND;
          END LOOP;
          RETURN false;
        END
        """
      ),
      (
        "get(key text) RETURNS text LANGUAGE sql STABLE",
        "SELECT convert_from(\(schema).get(convert_to($1, 'UTF8')), 'UTF8')"
      ),
      (
        "set(key text, value text, ttl interval DEFAULT NULL) RETURNS void LANGUAGE sql",
        "SELECT \(schema).set(convert_to($1, 'UTF8'), convert_to($2, 'UTF8'), $3)"
      ),
      ("delete(key text) RETURNS boolean LANGUAGE sql", "SELECT \(schema).delete(convert_to($1, 'UTF8'))"),
    ]
  }
}
