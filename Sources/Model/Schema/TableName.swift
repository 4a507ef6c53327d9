package struct TableName: Hashable, Sendable {
  package var schema: String
  package var name: String
  package init(schema: String, name: String) {
    self.schema = schema
    self.name = name
  }
}
