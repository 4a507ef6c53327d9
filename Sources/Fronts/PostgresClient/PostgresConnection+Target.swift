import CLibPQ
import Foundation

extension PostgresConnection {
  /// Where to connect to, and as whom: libpq's parameters. It takes those that are missing from its environment and files.
  package struct Target: Sendable, Equatable {
    package var parameters: [String: String]

    package init(host: String = "127.0.0.1", port: Int = 5433, user: String = "apus", database: String = "apus") {
      parameters = ["host": host, "port": "\(port)", "user": user, "dbname": database]
    }

    /// As psql reads its options: a connection string or URI in `dbname` is strongest, then the others, then the environment.
    /// Apus's defaults come last.
    package init(options: [String: String], environment: [String: String]) throws(PostgresError) {
      parameters = options
      if let text = options["dbname"], text.contains("=") || text.contains(/^postgres(ql)?:\/\//) {
        parameters["dbname"] = nil
        parameters.merge(try Target(connectionString: text).parameters) { $1 }
      }
      // A service names its own.
      guard parameters["service"] ?? environment["PGSERVICE"] == nil else { return }
      let variables = ["host": "PGHOST", "port": "PGPORT", "user": "PGUSER", "dbname": "PGDATABASE"]
      for (name, value) in Target().parameters where parameters[name] == nil {
        parameters[name] = variables[name].flatMap { environment[$0] }.flatMap { $0.isEmpty ? nil : $0 } ?? value
      }
    }

    /// Only what a connection string or URI says. The error may quote it.
    package init(connectionString text: String) throws(PostgresError) {
      var message: UnsafeMutablePointer<CChar>?
      defer { PQfreemem(message) }
      guard let parsed = PQconninfoParse(text, &message) else {
        throw PostgresError(message: PostgresConnection.text(message))
      }
      parameters = Self.values(freeing: parsed)
    }

    package var connectionString: String {
      parameters.sorted { $0.key < $1.key }.map { name, value in
        "\(name)='\(value.replacing("\\", with: "\\\\").replacing("'", with: "\\'"))'"
      }.joined(separator: " ")
    }

    /// The first one, where there are several.
    package var host: String {
      get { String(parameters["host"]?.prefix { $0 != "," } ?? "") }
      set { (parameters["host"], parameters["hostaddr"]) = (newValue, nil) }
    }
    package var port: Int {
      get { parameters["port"].flatMap { Int($0.prefix { $0 != "," }) } ?? 0 }
      set { parameters["port"] = "\(newValue)" }
    }
    package var user: String {
      get { parameters["user"] ?? "" }
      set { parameters["user"] = newValue }
    }
    package var database: String {
      get { parameters["dbname"] ?? "" }
      set { parameters["dbname"] = newValue }
    }

    /// With all that libpq takes from its environment, its service file and its password file.
    package var resolved: Target {
      // libpq has no call that only resolves; it drops this connection before it has sent anything.
      let connection = Self.passing(parameters) { PQconnectStartParams($0, $1, 0) }
      defer { PQfinish(connection) }
      var all = self
      if let options = PQconninfo(connection) { all.parameters = Self.values(freeing: options) }
      all.parameters["password"] = PQpass(connection).flatMap { $0.pointee == 0 ? nil : String(cString: $0) }
      return all
    }

    private static func values(freeing options: UnsafeMutablePointer<PQconninfoOption>) -> [String: String] {
      defer { PQconninfoFree(options) }
      var (values, option) = ([String: String](), options)
      while let name = option.pointee.keyword {
        if let value = option.pointee.val, value.pointee != 0 { values[String(cString: name)] = String(cString: value) }
        option += 1
      }
      return values
    }

    static func passing<Result>(
      _ parameters: [String: String], to body: ([UnsafePointer<CChar>?], [UnsafePointer<CChar>?]) -> Result
    ) -> Result {
      let (names, values) = (parameters.keys.map { strdup($0) }, parameters.values.map { strdup($0) })
      defer { for text in names + values { free(text) } }
      return body(names.map { UnsafePointer($0) } + [nil], values.map { UnsafePointer($0) } + [nil])
    }
  }
}
