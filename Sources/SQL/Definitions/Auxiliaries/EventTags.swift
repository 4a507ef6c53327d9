/// PostgreSQL's command tags, by whether event triggers fire for them (PostgreSQL manual, 40.2). A trigger may name a command that
/// is refused here.
package enum EventTags {
  package static let firing = tags(
    of: """
      ACCESS METHOD,AGGREGATE,CAST,COLLATION,CONSTRAINT,CONVERSION,DOMAIN,EXTENSION,FOREIGN DATA WRAPPER,FOREIGN TABLE,FUNCTION,\
      INDEX,LANGUAGE,MATERIALIZED VIEW,OPERATOR,OPERATOR CLASS,OPERATOR FAMILY,POLICY,PROCEDURE,PUBLICATION,ROUTINE,RULE,SCHEMA,\
      SEQUENCE,SERVER,STATISTICS,SUBSCRIPTION,TABLE,TEXT SEARCH CONFIGURATION,TEXT SEARCH DICTIONARY,TEXT SEARCH PARSER,\
      TEXT SEARCH TEMPLATE,TRANSFORM,TRIGGER,TYPE,USER MAPPING,VIEW
      """,
    and: """
      ALTER DEFAULT PRIVILEGES,ALTER LARGE OBJECT,COMMENT,CREATE TABLE AS,DROP OWNED,GRANT,IMPORT FOREIGN SCHEMA,\
      REFRESH MATERIALIZED VIEW,REVOKE,SECURITY LABEL,SELECT INTO
      """)

  static let others = tags(
    of: "DATABASE,EVENT TRIGGER,ROLE,TABLESPACE",
    and: """
      ALTER SYSTEM,ANALYZE,BEGIN,CALL,CHECKPOINT,CLUSTER,COMMIT,COPY,DELETE,DO,EXECUTE,EXPLAIN,GRANT ROLE,INSERT,LISTEN,\
      LOCK TABLE,MERGE,NOTIFY,PREPARE,REASSIGN OWNED,REINDEX,RESET,REVOKE ROLE,ROLLBACK,SELECT,SET,SHOW,TRUNCATE TABLE,UPDATE,VACUUM
      """)

  /// - Parameter kinds: of objects that can be created, altered and dropped.
  private static func tags(of kinds: String, and further: String) -> Set<String> {
    let tags = kinds.split(separator: ",").flatMap { kind in ["CREATE", "ALTER", "DROP"].map { "\($0) \(kind)" } }
    return Set(tags + further.split(separator: ",").map(String.init))
  }
}
