import Encodings
import Expressions
import Values

extension FunctionLibrary {
  /// Conversions between text and its bytes in an encoding (PostgreSQL manual, 9.5).
  mutating func defineEncodingFunctions() {
    binary("pg_convert_from") { (a, b) throws(SQLError) -> Datum in
      .text(try encoding(b, of: "source").text(try a.byteArray()[...]))
    }
    binary("pg_convert_to") { (a, b) throws(SQLError) -> Datum in
      .bytes(try encoding(b, of: "destination").encoded(Array(try a.string().utf8)))
    }
    general("pg_convert") { (arguments, _) throws(SQLError) -> Datum in
      let source = try encoding(try arguments.argument(1), of: "source")
      let destination = try encoding(try arguments.argument(2), of: "destination")
      let bytes = try arguments.argument(0).byteArray()
      if destination.name == "SQL_ASCII" || source.name == "SQL_ASCII" && destination != .utf8 { return .bytes(bytes) }
      return .bytes(try destination.encoded(Array(try source.text(bytes[...]).utf8)))
    }
  }
}

private func encoding(_ given: Datum, of end: String) throws(SQLError) -> ClientEncoding {
  let name = try given.string()
  if let encoding = try ClientEncoding.supported(name) { return encoding }
  throw SQLError(.invalidParameterValue, "invalid \(end) encoding name \"\(name)\"")
}
