/// Sessions that move a database between two servers.
extension PostgresConnection {
  package var release: Int { Int(parameter("server_version")?.prefix(while: \.isNumber) ?? "") ?? 0 }

  /// Values come in forms that any server reads back exactly, and a policy that would hide rows is an error.
  /// No timeout of the server ends a long step, but the server notices a client that is gone, and frees its locks.
  package var transferSettings: String {
    let settings = [
      (0, "statement_timeout = 0"), (17, "transaction_timeout = 0"), (14, "idle_session_timeout = 0"),
      (0, "lock_timeout = 0"), (0, "idle_in_transaction_session_timeout = 0"), (12, "wal_sender_timeout = '1min'"),
      (0, "tcp_keepalives_idle = 30"), (0, "tcp_keepalives_interval = 10"), (0, "tcp_keepalives_count = 3"),
      (0, "search_path = ''"), (0, "datestyle = ISO"), (0, "intervalstyle = postgres"), (0, "extra_float_digits = 3"),
      (0, "lc_monetary = 'C'"), (0, "standard_conforming_strings = on"), (0, "quote_all_identifiers = off"),
      (0, "row_security = off"), (11, "jit = off"),
    ]
    return settings.filter { $0.0 <= release }.map { "SET \($0.1);" }.joined(separator: " ")
  }

  /// With these, two servers also write a value alike.
  package var importSettings: String {
    """
    \(transferSettings) SET timezone = 'UTC'; SET bytea_output = hex; SET default_transaction_read_only = off;
    SET default_transaction_isolation = 'read committed'; SET synchronous_commit = local;
    """
  }

  /// Of the first row and column.
  package func value(_ query: String, _ parameters: String?...) throws(PostgresError) -> String? {
    try execute(query, parameters).rows.first?.first ?? nil
  }

  /// Those of the first column.
  package func values(_ query: String, _ parameters: String?...) throws(PostgresError) -> [String] {
    try execute(query, parameters).rows.compactMap { $0[0] }
  }
}
