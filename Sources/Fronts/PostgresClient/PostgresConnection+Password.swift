import CLibPQ

extension PostgresConnection {
  /// What `ALTER ROLE … PASSWORD` takes in place of the password: its SCRAM verifier, with a new salt.
  package func verifier(of password: [UInt8], for user: String) throws(PostgresError) -> String {
    let characters = password.map { CChar(truncatingIfNeeded: $0) } + [0]
    guard let text = PQencryptPasswordConn(handle, characters, user, "scram-sha-256") else { throw connectionError() }
    defer { PQfreemem(text) }
    return String(cString: text)
  }
}
