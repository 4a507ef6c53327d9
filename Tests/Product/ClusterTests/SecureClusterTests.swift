import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// A local cluster with certificates, and the programs that users bring.
private struct SecureCluster {
  var cluster: LocalCluster
  var address = ""

  var certificates: String { cluster.directory.path + "/certs" }
  var password: String {
    ((try? String(contentsOfFile: certificates + "/password", encoding: .utf8)) ?? "").filter(\.isHexDigit)
  }
  var log: String { log(of: "node1") }

  func log(of node: String) -> String {
    (try? String(contentsOf: cluster.directory.appendingPathComponent("\(node)/apus.log"), encoding: .utf8)) ?? ""
  }

  /// Runs bash in the certificates' directory, where `apus` is the program and libpq's environment names node 1.
  @discardableResult
  func run(_ script: String) throws -> String {
    let variables = [
      "PGHOST": "127.0.0.1", "PGPORT": "\(cluster.sqlPort)", "PGUSER": "apus", "PGDATABASE": "apus",
      "PGSSLROOTCERT": "ca.crt",
      "PASSWORD": password, "RPC": "127.0.0.1:\(cluster.sqlPort + 2000)", "HTTP": "127.0.0.1:\(cluster.sqlPort + 3000)",
      "KV": "\(cluster.redisPort(of: 1))", "APUS": cluster.binary.path,
    ]
    let prelude = #"cd "$0"; apus() { "$APUS" "$@"; }; sql() { psql -XAtw "$1" -c "${2:-SELECT current_user}"; }; "#
    return try Program.run("/usr/bin/timeout", ["100", "bash", "-c", prelude + script, certificates], variables).text
  }

  /// The script's output has the text, and the log of node 1 gets the cause.
  func expect(_ script: String, _ text: String, cause: String? = nil, at place: SourceLocation = #_sourceLocation)
    throws
  {
    let output = try run(script)
    #expect(text.isEmpty || output.contains(text), "\(script): \(output)", sourceLocation: place)
    guard let cause else { return }
    // The log omits refusals beyond a number for each second, so a fast machine has to repeat this one.
    var repeated = ContinuousClock.now
    try Wait.until("the log says \"\(cause)\"") {
      if log.contains(cause) { return true }
      if repeated.duration(to: .now) > .seconds(3) {
        try run(script)
        repeated = .now
      }
      return false
    }
  }
}

extension ClusterTests {
  private func secureCluster(_ name: String, nodes: Int, rules: String? = nil, _ body: (SecureCluster) throws -> Void)
    throws
  {
    var secure = SecureCluster(cluster: try SharedCluster.scratch(name))
    secure.cluster.nodes = nodes
    defer { try? FileManager.default.removeItem(at: secure.cluster.directory) }
    defer { _ = try? secure.cluster.destroy() }
    if let rules {
      try FileManager.default.createDirectory(atPath: secure.certificates, withIntermediateDirectories: true)
      try rules.write(toFile: secure.certificates + "/rules", atomically: true, encoding: .utf8)
      secure.cluster.environment["APUS_HOST_RULES"] = secure.certificates + "/rules"
    }
    let start = try secure.cluster.run(
      "start", ["--no-build", "--secure", "--nodes", "\(nodes)", "--sql-port", "\(secure.cluster.sqlPort)"])
    secure.address = String(try #require(start.text.firstMatch(of: /psql '(.*)'/), "\(start.text)").1)
    let password = secure.password
    try body(secure)
    #expect(!secure.log.contains(password))
  }

  @Test("cluster/apus import logs in to a secure cluster, and to its source without the cluster's TLS settings")
  func importIntoSecure() throws {
    let source = try [try ReferenceServer.running()].inDatabase("plain_source")[0]
    let address = "host=\(source.host) port=\(source.port) user=\(source.user) dbname=\(source.database)"
    try secureCluster("import", nodes: 1) { secure in
      let script = URL(fileURLWithPath: #filePath + "/../../../../cluster/apus").standardized.path
      let output = try Program.run(
        script, ["--dir", secure.cluster.directory.path, "import", address, "--check", "--rows-only"],
        ["APUS_BINARY": secure.cluster.binary.path])
      #expect(output.status == 0, "\(output.text)")
    }
  }

  @Test("A secure node lets in the clients that prove a password or a certificate, over SQL, HTTP and Redis")
  func logins() throws {
    try secureCluster("logins", nodes: 1) { secure in
      let certificate = "sslcert=client.apus.crt sslkey=client.apus.key"
      try secure.expect(
        "sql '\(secure.address)' 'SELECT version FROM pg_stat_ssl'", "TLSv1.3", cause: "method=password")
      try secure.expect("apus sql -h 127.0.0.1 '\(secure.address)' -c 'SELECT 6 * 7'", "42")
      try secure.expect(
        #"sql "password=$PASSWORD channel_binding=require ssl_max_protocol_version=TLSv1.2" 'SELECT 6 * 7'"#, "42")
      try secure.expect(#"sql "password=$PASSWORD channel_binding=disable" 'SELECT 6 * 7'"#, "42")
      try secure.expect(
        "sql '\(certificate)' 'SELECT length(repeat(chr(120), 3000000)), repeat(chr(120), 3000000)' | wc -c", "3000009")
      try secure.expect(#"sql "password=$PASSWORD sslmode=disable""#, "requires TLS", cause: "does not use TLS")
      try secure.expect("sql password=wrong", "password authentication failed", cause: "the password is wrong")
      try secure.expect(
        "sql 'user=ghost password=x \(certificate)'", "password authentication failed", cause: "no such role")
      try secure.expect("sql 'sslcert=node1/node.crt sslkey=node1/node.key'", "error", cause: "and no client's")
      // On a slow machine the first pauses are over before the next attempt.
      try secure.expect(
        "for n in $(seq 12); do sql 'user=ann password=x' 2>&1 | grep 'too many' && break; done",
        "too many logins have failed")
      try secure.expect("pg_isready", "accepting connections")
      let old = "openssl s_client -connect $PGHOST:$PGPORT -starttls postgres -tls1_1 -cipher DEFAULT@SECLEVEL=0"
      try secure.expect(old, "alert protocol version", cause: "unsupported protocol")
      try secure.expect("openssl s_client -connect $PGHOST:$PGPORT -alpn h2", "no application protocol")
      try secure.expect("openssl s_client -connect $PGHOST:$PGPORT -alpn postgresql", "ALPN protocol: postgresql")
      try secure.expect("openssl s_client -connect $RPC -tls1_2", "alert protocol version")
      // A query behind the request for TLS was not sent by the client that owns the connection.
      try secure.expect(
        #"exec 3<>/dev/tcp/$PGHOST/$PGPORT; env printf '\0\0\0\10\4\322\26\57Q' >&3; tr -d '\0' <&3"#,
        "unencrypted data")

      let get = "curl -s --cacert ca.crt -w ' %{http_code}'"
      for page in ["", "status", "metrics", "cluster", "folder", "transactions", "upgrade", "nothing"] {
        try secure.expect(
          "\(get) http://$HTTP/\(page); \(get) https://$HTTP/\(page)", " 426this page needs a login\n 401")
      }
      try secure.expect("\(get) http://$HTTP/livez; \(get) http://$HTTP/readyz?verbose", "ok\n 200ready\n 200")
      try secure.expect("\(get) -u apus:wrong https://$HTTP/metrics", " 401")
      try secure.expect("\(get) -u apus:$PASSWORD -H 'Host: evil.test' https://$HTTP/metrics", " 421")
      try secure.expect("\(get) -u apus:$PASSWORD https://$HTTP/metrics", #"expiry_timestamp_seconds{file="node.crt"}"#)
      try secure.expect("PGPASSWORD=$PASSWORD apus balance off --http $HTTP", "balancing is off")
      try secure.expect("apus status --http $HTTP -d '\(certificate)'", "local")
      try secure.expect("apus status --http $HTTP", "needs a login")

      let roles = """
        CREATE ROLE prom LOGIN PASSWORD '"'plänted Ⅸ'"' IN ROLE pg_monitor; CREATE ROLE idle PASSWORD '"'planted'"';
        CREATE ROLE bo LOGIN PASSWORD '"'planted'"'; CREATE ROLE past LOGIN PASSWORD '"'planted'"' VALID UNTIL '"'2001-01-01'"'
        """
      try secure.expect("sql '\(certificate)' '\(roles)'", "CREATE ROLE", cause: "audit=statement")
      try secure.expect("PGPASSWORD='pla\u{308}nted \u{2168}' sql user=prom 'SELECT upper(current_user)'", "PROM")
      try secure.expect("sql 'user=idle password=planted'", "password authentication failed", cause: "may not log in")
      try secure.expect("sql 'user=past password=planted'", "password authentication failed", cause: "has expired")
      try secure.expect("\(get) -u 'prom:plänted IX' https://$HTTP/status", " 200")
      try secure.expect("\(get) -u bo:planted https://$HTTP/status", " 403")
      try secure.expect("PGUSER=bo PGPASSWORD=planted apus node drain 1", "superuser")

      // The node's environment names the superuser's certificate, which a subscription must not borrow.
      try secure.expect(
        #"sql '\#(certificate)' "CREATE SUBSCRIPTION s CONNECTION 'host=$PGHOST port=$PGPORT user=apus' PUBLICATION p""#,
        "could not connect to the publisher")

      let (redis, bo) = ("exec 3<>/dev/tcp/$PGHOST/$KV; printf", "PGUSER=bo PGPASSWORD=planted apus kv")
      try secure.expect(#"\#(redis) 'GET a\nQUIT\n' >&3; cat <&3"#, "-NOAUTH")
      try secure.expect(
        #"\#(redis) 'AUTH bo planted\nQUIT\n' >&3; cat <&3"#, "only connections with TLS", cause: "port=kv")
      try secure.expect(
        "PGSSLCERT=client.apus.crt PGSSLKEY=client.apus.key apus kv put -p $KV a swift && echo put", "put")
      try secure.expect("PGPASSWORD=$PASSWORD apus kv get -p $KV a", "swift")
      try secure.expect("PGUSER=bo PGPASSWORD=wrong apus kv get -p $KV a", "WRONGPASS")
      try secure.expect("\(bo) get -p $KV a", "NOPERM permission denied for schema kv0")
      try secure.expect(
        "sql '\(certificate)' 'GRANT USAGE ON SCHEMA kv0 TO bo; GRANT SELECT ON kv0.data TO bo'", "GRANT")
      try secure.expect("\(bo) get -p $KV a; \(bo) delete -p $KV a", "swifterror: NOPERM")
      let tls = "| openssl s_client -quiet -connect $PGHOST:$KV 2>/dev/null | cut -c 1-7 | tr -d '\\r\\n'"
      try secure.expect(
        #"printf 'AUTH bo planted\nPUBLISH a b\nSELECT 7\nSUBSCRIBE a\nGET a\nQUIT\n' \#(tls)"#,
        "+OK-NOPERM+OK-NOPERM-NOPERM+OK")
      #expect(!secure.log.contains("nted"))

      try secure.run("apus cert revoke client.apus.crt --dir . && cp ca.crl node1/")
      try Wait.until("the revocation is in force") { try secure.run("sql '\(certificate)'; echo $?").hasSuffix("2\n") }
      try secure.run("echo new-password >password")
      try Wait.until("the new password is in force") { try secure.run("sql password=new-password") == "apus\n" }
    }
  }

  @Test("Host rules decide, and are read again")
  func hostRules() throws {
    try secureCluster("rules", nodes: 1, rules: "hostssl all apus 127.0.0.1/32 cert\r\n") { secure in
      try secure.expect(
        #"sql "password=$PASSWORD""#, "certificate authentication failed", cause: "line 1 needs a certificate")
      try secure.expect("sql user=ann", "no host rule admits", cause: "no host rule matches")
      try secure.expect("echo 'host all all all ldap' >rules", "", cause: "rules, line 1: the method")
      try secure.expect("sql 'sslcert=client.apus.crt sslkey=client.apus.key' 'SELECT 6 * 7'", "42")
      try secure.expect(
        "PGPASSWORD=$PASSWORD apus kv get -p $KV a", "DENIED the login needs another client certificate")
      try secure.expect("PGUSER=ann PGPASSWORD=x apus kv get -p $KV a", "DENIED no host rule")
      try secure.expect(
        "PGSSLCERT=client.apus.crt PGSSLKEY=client.apus.key apus kv put -p $KV a b && echo stored", "stored")
      try secure.run("echo 'host all all 127.0.0.0/8 trust' >rules")
      try Wait.until("the new rules are in force") { try secure.run("sql sslmode=disable") == "apus\n" }
      try secure.expect(
        #"exec 3<>/dev/tcp/$PGHOST/$KV; printf 'AUTH any\nSTRLEN a\nQUIT\n' >&3; tr -d '\r\n' <&3"#, "+OK:1+OK")
      try secure.expect("sql user=ghost", "no host rule admits", cause: "no such role that may log in")
    }
  }

  @Test("A node joins with a token once, or with a certificate; no other does")
  func secureJoins() throws {
    try secureCluster("joins", nodes: 1) { secure in
      func start(_ name: String, port: Int, _ options: String) -> String {
        let ports = zip(["sql", "rpc", "http"], [0, 2000, 3000]).map {
          "--set \($0)_port=\(secure.cluster.sqlPort + port + $1)"
        }
        return
          "mkdir -p ../\(name); \"$APUS\" start --set data_directory=../\(name) \(ports.joined(separator: " ")) \(options)"
      }
      let joining = start("late", port: 6, "--join $RPC")
      try secure.run("apus cert authority --dir other; apus cert node 1 --dir other --out other")
      try secure.run("cp ca.key node1/; apus cert token --dir node1 >token")
      try Wait.until("the node has the authority's key") { secure.log.contains("new certificates or rules") }
      try secure.expect("export APUS_JOIN_TOKEN=$(apus cert token --dir node1 --minutes 0); \(joining)", "has expired")
      try secure.expect("export APUS_JOIN_TOKEN=$(apus cert token --dir other); \(joining)", "another authority")
      try secure.expect("export APUS_JOIN_TOKEN=$(cut -c-50 token); \(joining)", "not a whole token")

      try secure.run(
        "export APUS_JOIN_TOKEN=$(cat token); \(start("new", port: 5, "--join $RPC")) >../new/apus.log 2>&1 & echo $! >pid"
      )
      defer { _ = try? secure.run("kill -9 $(cat pid)") }
      try Wait.until("the new node serves", seconds: 60) {
        try secure.run(
          "sql 'port=\(secure.cluster.sqlPort + 5) sslmode=verify-full sslcert=client.apus.crt sslkey=client.apus.key' "
            + "'SELECT count(*) FROM sys.nodes'") == "2\n"
      }
      try secure.expect("export APUS_JOIN_TOKEN=$(cat token); \(joining)", "the token was used before")

      // A node of the same authority cannot speak for another number.
      try secure.expect(
        "cp -r node1 copy; " + start("copy", port: 7, "--set certificates=copy --set node=2"), "node.crt is for node 1")
      var cluster = secure.cluster
      try secure.run("sed -i 's/^nodes=1/nodes=2/; s/^gone=.*/gone=2/' ../cluster.conf")
      cluster.nodes = 2
      #expect(try cluster.addNode() == 3)
    }
  }

  @Test("A running cluster becomes secure node by node, under load")
  func becomingSecure() throws {
    var secure = SecureCluster(cluster: try SharedCluster.scratch("becoming"))
    defer { try? FileManager.default.removeItem(at: secure.cluster.directory) }
    defer { _ = try? secure.cluster.destroy() }
    try secure.cluster.start()
    try FileManager.default.createDirectory(atPath: secure.certificates, withIntermediateDirectories: true)
    try secure.run(
      """
      . ../cluster.conf; apus cert authority --dir .; echo 'host all all 127.0.0.1/32 trust' >rules
      for n in 1 2 3; do
        apus cert node $n --cluster $cluster --dir . --out node$n
        printf 'certificates: %s\\nhost_rules: %s\\n' $PWD/node$n $PWD/rules >>../node$n/apus.yaml
      done
      """)
    let run = try SharedWorkload.started(on: secure.cluster, [.set, .counter])
    for mode in ["optional", "required"] {
      secure.cluster.environment["APUS_RPC_TLS"] = mode
      for node in 1...3 {
        for verb in ["stop", "start"] { try secure.cluster.node(node, verb) }
        let before = run.successes
        try Wait.until("every client goes on", seconds: 30) { run.everyClient(since: before) }
      }
    }
    let report = run.finish(at: secure.cluster.targets)
    #expect(report.isGood, "\(report.text)")
    try secure.expect("echo hello >/dev/tcp/${RPC/:/\\/}", "", cause: "the peer does not use TLS")
  }
}
