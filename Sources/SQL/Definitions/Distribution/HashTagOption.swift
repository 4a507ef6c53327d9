import Binder
import Keys
import Schema
import Syntax
import Values

/// `hash_tags` among the options of a table, which keeps the rows of one `HashTag` in one tablet.
struct HashTagOption {
  private let options: [OptionSyntax]

  init(_ options: [OptionSyntax]) { self.options = options }

  private var isOn: Bool {
    get throws(SQLError) {
      guard let option = options.last(where: { $0.name == HashTag.parameter }) else { return false }
      return try StatementBinder.isOn(option)
    }
  }

  /// The key that a new table gets with these options.
  func key(_ key: PrimaryKey, of columns: [ColumnDescriptor], in catalog: CatalogSnapshot) throws(SQLError)
    -> PrimaryKey
  {
    guard try isOn else { return key }
    return try key.hashingTags(of: columns)
  }

  /// For `ALTER TABLE`. Clients read and write the table meanwhile.
  func apply(to table: TableDescriptor, isReset: Bool, _ changes: SchemaChanges) async throws(SQLError) {
    guard options.count == 1 else {
      throw SQLError(.invalidParameterValue, "\(HashTag.parameter) stands alone in its list")
    }
    guard !isReset, try isOn else {
      if table.primaryKey.hashesTags { throw .unsupported("turning \(HashTag.parameter) off") }
      return
    }
    if table.primaryKey.hashesTags { return }
    _ = try key(table.primaryKey, of: table.columns, in: changes.catalog)
    try await changes.inTransaction { changes throws(SQLError) in
      guard let move = TableMove(of: table, to: table.tablespace, changes) else {
        throw .unsupported(
          "setting \(HashTag.parameter) in this transaction",
          hint: "Run the statement by itself, at READ COMMITTED.")
      }
      try await move.hashTags()
    }
  }
}
