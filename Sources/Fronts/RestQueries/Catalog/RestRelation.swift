import Schema
import Values

/// A table, a view, or the rows of a function.
struct RestRelation {
  struct Column {
    var name: String
    var type: SQLType
    var declared: DeclaredType?

    var sql: String { SQLText.quotedIdentifier(name) }
  }

  /// Nil for a function that names its columns itself.
  var object: TableDescriptor?
  var schema: String
  var name: String
  var columns: [Column]

  var sql: String { Self.sql(schema: schema, name: name) }

  static func sql(schema: String, name: String) -> String {
    SQLText.quotedIdentifier(schema) + "." + SQLText.quotedIdentifier(name)
  }

  func column(named name: String) -> Column? { columns.first { $0.name.utf8.elementsEqual(name.utf8) } }

  func missing(column name: String) -> RestError {
    RestError(400, "42703", "column \(self.name).\(name) does not exist")
  }
}
