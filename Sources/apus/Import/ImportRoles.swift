import PostgresClient
import Values

/// The roles that have a part in the source's database: owners and grantees, their members, and the groups of all these.
///
/// Roles belong to the whole cluster. So an import adds to those that exist but replaces nothing, and leaves superusers alone.
struct ImportRoles {
  private struct Fact {
    var role: String
    var statement: String
    /// Of a membership.
    var group = ""
  }

  /// Quoted.
  private let names: [String]
  /// The statement that gives each attribute, setting and membership, by its name.
  let facts: [String: String]
  /// The names of the facts of all the source's roles.
  private let atSource: Set<String>

  init(of source: ImportSource, into apus: PostgresConnection) throws(PostgresError) {
    let superusers = try apus.values("SELECT oid::regrole FROM pg_roles WHERE rolsuper")
    let memberships = "(SELECT * FROM pg_auth_members WHERE \(Self.givesRights(source.server))) m"
    names = try source.server.values(
      """
      WITH RECURSIVE own AS (SELECT oid, datdba FROM pg_database WHERE datname = current_database()),
      named(id) AS (
        SELECT refobjid FROM pg_shdepend, own WHERE refclassid = 'pg_authid'::regclass AND (dbid = own.oid OR dbid = 0 AND objid = own.oid)
        UNION SELECT setrole FROM pg_db_role_setting, own WHERE setdatabase = own.oid UNION SELECT datdba FROM own
        UNION SELECT oid FROM pg_roles WHERE rolname IN (current_user, 'pg_read_all_data', 'pg_write_all_data')),
      below(id) AS (SELECT id FROM named UNION SELECT member FROM \(memberships) JOIN below ON roleid = id),
      above(id) AS (SELECT id FROM below UNION SELECT roleid FROM \(memberships) JOIN above ON member = id)
      SELECT oid::regrole FROM pg_roles JOIN above ON oid = id WHERE rolname !~ '^pg_' ORDER BY rolname
      """
    ).filter { !superusers.contains($0) }
    let all = try Self.facts(at: source.server)
    let own = Set(names)
    facts = all.filter { own.contains($0.value.role) }.mapValues(\.statement)
    atSource = Set(all.keys)
  }

  /// From release 16 on, the creator of a role is its member only to administer it.
  private static func givesRights(_ server: PostgresConnection) -> String {
    server.release >= 16 ? "(inherit_option OR set_option)" : "true"
  }

  /// Without `SUPERUSER`, `CREATEROLE` and `REPLICATION`, which would reach the cluster's other databases.
  private static func facts(at server: PostgresConnection) throws(PostgresError) -> [String: Fact] {
    let options = """
      , CASE WHEN bool_or(inherit_option) <> rolinherit THEN 'INHERIT ' || bool_or(inherit_option) END,
      CASE WHEN NOT bool_or(set_option) THEN 'SET false' END
      """
    let query = """
      SELECT oid::regrole, 'role ' || oid::regrole, concat_ws(' ', 'CREATE ROLE', oid::regrole,
        CASE WHEN rolcanlogin AND NOT rolsuper THEN 'LOGIN' END, CASE WHEN NOT rolinherit THEN 'NOINHERIT' END,
        CASE WHEN rolcreatedb THEN 'CREATEDB' END, CASE WHEN rolbypassrls OR rolsuper THEN 'BYPASSRLS' END,
        'CONNECTION LIMIT ' || nullif(rolconnlimit, -1), 'VALID UNTIL ' || quote_literal(nullif(rolvaliduntil, 'infinity'))), NULL::regrole FROM pg_roles
      UNION ALL SELECT member::regrole, format('membership of %s in %s', member::regrole, roleid::regrole),
        concat('GRANT ', roleid::regrole, ' TO ', member::regrole,
          ' WITH ' || nullif(concat_ws(', ', CASE WHEN bool_or(admin_option) THEN 'ADMIN OPTION' END\(server.release >= 16 ? options : "")), '')), roleid::regrole
      FROM pg_auth_members JOIN pg_roles r ON r.oid = member WHERE \(givesRights(server)) GROUP BY member, roleid, rolinherit
      """
    var facts: [String: Fact] = [:]
    for row in try server.execute(query).rows.map({ $0.map { $0 ?? "" } }) {
      facts[row[1]] = Fact(role: row[0], statement: row[2], group: row[3])
    }
    let settings = """
      SELECT setrole::regrole, lower(split_part(item, '=', 1)), substr(item, strpos(item, '=') + 1)
      FROM pg_db_role_setting, unnest(setconfig) item WHERE setdatabase = 0
      """
    for row in try server.execute(settings).rows.map({ $0.map { $0 ?? "" } }) {
      facts["setting \(row[1]) for role \(row[0])"] =
        Fact(
          role: row[0],
          statement: "ALTER ROLE \(row[0]) SET \(SQLText.quotedIdentifier(row[1])) TO \(literals(row[2], of: row[1]))")
    }
    return facts
  }

  /// The elements of a list of names are stored with their quotes.
  private static func literals(_ value: String, of setting: String) -> String {
    guard ["search_path", "temp_tablespaces"].contains(setting), !value.isEmpty else { return SQLText.literal(value) }
    return value.matches(of: /"((?:[^"]|"")*)"|[^", ]+/)
      .map { SQLText.literal(String($0.1 ?? $0.0).replacing("\"\"", with: "\"")) }.joined(separator: ", ")
  }

  /// With the members that these roles have only there.
  func facts(in apus: PostgresConnection) throws(PostgresError) -> [String: String] {
    let own = Set(names)
    let groups = own.union(["pg_read_all_data", "pg_write_all_data"])
    var found: [String: String] = [:]
    for (name, fact) in try Self.facts(at: apus)
    where own.contains(fact.role) || groups.contains(fact.group) && !atSource.contains(name) {
      // A database of dialect 15 does not show INHERIT and SET of a membership.
      let shown = facts[name]?.replacing(/( WITH|,) (INHERIT|SET) (true|false)/, with: "")
      found[name] = apus.release < 16 && shown == fact.statement ? facts[name] : fact.statement
    }
    return found
  }

  /// What Apus lacks, by name.
  func missing(in apus: PostgresConnection) throws(PostgresError) -> [(key: String, value: String)] {
    let present = try facts(in: apus)
    return facts.filter { present[$0.key] == nil }.sorted { $0.key < $1.key }
  }
}
