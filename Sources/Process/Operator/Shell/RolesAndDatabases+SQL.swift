extension RolesAndDatabases {
  private static let attributes = [
    ("LOGIN", "rolcanlogin"), ("SUPERUSER", "rolsuper"), ("CREATEDB", "rolcreatedb"), ("CREATEROLE", "rolcreaterole"),
    ("INHERIT", "rolinherit"), ("REPLICATION", "rolreplication"), ("BYPASSRLS", "rolbypassrls"),
  ]

  /// Reads the cluster's catalog.
  init(from nodes: NodeClient) throws {
    self.init()
    let results = try nodes.rows(of: [
      """
      SELECT rolname, rolconnlimit, rolpassword,
        pg_catalog.to_char(rolvaliduntil AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"'),
        \(Self.attributes.map(\.1).joined(separator: ", "))
      FROM pg_catalog.pg_authid
      """,
      "SELECT pg_catalog.pg_get_userbyid(member), pg_catalog.pg_get_userbyid(roleid) FROM pg_catalog.pg_auth_members",
      "SELECT datname, pg_catalog.pg_get_userbyid(datdba), datconnlimit FROM pg_catalog.pg_database",
    ])
    for row in results[0] {
      var role = Role()
      role.connectionLimit = row[1].flatMap { Int($0) } ?? -1
      role.verifier = row[2]
      role.validUntil = row[3] ?? "infinity"
      role.attributes = Set(zip(Self.attributes, row[4...]).filter { $0.1 == "t" }.map { $0.0.0 })
      roles[SQLName(row[0] ?? "")] = role
    }
    for row in results[1] { roles[SQLName(row[0] ?? "")]?.inRoles.insert(SQLName(row[1] ?? "")) }
    for row in results[2] {
      databases[SQLName(row[0] ?? "")] = Database(
        owner: SQLName(row[1] ?? ""), connectionLimit: row[2].flatMap { Int($0) } ?? -1)
    }
  }
}
