import Keys

extension TableName {
  fileprivate static let messagesPrefix = "logical_messages_"

  /// The table through which `pg_logical_emit_message` writes for the databases in a tablespace. A message is a row that its
  /// transaction inserts and deletes again, so only streams see it.
  package static func messages(in tablespace: TableID) -> TableName {
    TableName(schema: "sys", name: messagesPrefix + "\(tablespace.rawValue)")
  }
}

extension TableDescriptor {
  package var holdsMessages: Bool { schema == "sys" && name.hasPrefix(TableName.messagesPrefix) }
}

extension CatalogSnapshot {
  /// The first message makes it, and it is dropped with its tablespace.
  package func messages(in tablespace: TableID) -> TableDescriptor? {
    let name = TableName.messages(in: tablespace)
    return table(schema: name.schema, name: name.name)
  }
}
