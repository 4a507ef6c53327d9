import Expressions
import Values

extension FunctionLibrary {
  /// PostgreSQL manual, 9.16.
  mutating func defineJSONPathFunctions() {
    for suffix in ["", "_tz", "_opr"] {
      let usesZone = suffix == "_tz"
      general(Routine(name: "jsonb_path_exists" + suffix)) { (arguments, context) throws(SQLError) in
        let run = try JSONPathRun(arguments, usesZone: usesZone, context)
        return try run.exists().map { .bool($0) } ?? .null
      }
      general(Routine(name: "jsonb_path_match" + suffix)) { (arguments, context) throws(SQLError) in
        let run = try JSONPathRun(arguments, usesZone: usesZone, context)
        let values = try run.values()
        if values.count == 1, let truth = values[0].boolean { return .bool(truth) }
        if values.count == 1, values[0].kind == .null { return .null }
        guard run.isSilent else { throw SQLError("22038", "single boolean result is expected") }
        return .null
      }
      if suffix == "_opr" { continue }
      general(Routine(name: "jsonb_path_query_array" + suffix)) { (arguments, context) throws(SQLError) in
        let values = try JSONPathRun(arguments, usesZone: usesZone, context).values()
        return try .document { builder in
          builder.beginArray()
          for value in values { builder.add(value) }
          builder.end()
        }
      }
      general(Routine(name: "jsonb_path_query_first" + suffix)) { (arguments, context) throws(SQLError) in
        try JSONPathRun(arguments, usesZone: usesZone, context).values().first.map { Datum($0) } ?? .null
      }
      define(
        Routine(name: "jsonb_path_query" + suffix),
        .rows { (arguments, _, context) throws(SQLError) in
          let parts = try JSONPathRun(arguments, usesZone: usesZone, context).values()
          var values = try ValueList(capacity: parts.count)
          for part in parts { try values.append(Datum(part)) }
          return FunctionRows(column: values.values)
        })
    }
  }
}
