import Coding
import Keys
import Values

/// From where a database takes changes by logical replication. How far it has got is in `SubscriptionProgress`.
package struct SubscriptionDescriptor: Sendable {
  package struct Table: Sendable {
    package var id: TableID
    /// Names its row of progress. A table that leaves the subscription and comes back gets a new one.
    package var number: Int64
    /// Whether its rows are copied before its changes apply.
    package var isCopied: Bool

    package init(_ id: TableID, number: Int64, isCopied: Bool) {
      (self.id, self.number, self.isCopied) = (id, number, isCopied)
    }
  }

  /// libpq's connection string. It is a secret.
  package var connection: String
  package var publications: [String]
  package var slot: String?
  package var isEnabled = true
  package var isBinary = false
  package var allowsStreaming = false
  package var disablesOnError = false
  package var synchronousCommit = "off"
  /// The commit of a transaction that is not to be applied.
  package var skipped: StreamPosition?
  /// Some may have been dropped.
  package var tables: [Table] = []
  package var lastTableNumber: Int64 = 0
  /// Grows with each change that a worker has to know. A worker of an earlier revision cannot commit.
  package var revision: Int64 = 0

  package init(connection: String, publications: [String], slot: String?) {
    (self.connection, self.publications, self.slot) = (connection, publications, slot)
  }
}

extension TableDescriptor {
  package var subscription: SubscriptionDescriptor? {
    if case .subscription(let own)? = auxiliary?.definition { own } else { nil }
  }

  package mutating func setSubscription(_ own: SubscriptionDescriptor) {
    kind = .auxiliary(Auxiliary(name: plainName, .subscription(own)))
  }

  /// As a copy of its database has it. The slot of a subscription belongs to the original, which may still read it.
  package var withoutSlot: TableDescriptor {
    guard var own = subscription else { return self }
    (own.isEnabled, own.slot, own.skipped, own.tables) = (false, nil, nil, [])
    var copy = self
    copy.setSubscription(own)
    return copy
  }

  /// Of an object in the cluster's catalog. Nil for the cluster's own database.
  package var nameOfDatabase: String? {
    schema.utf8.firstIndex(of: 0x1f).map { String(decoding: schema.utf8[..<$0], as: UTF8.self) }
  }
}

extension CatalogSnapshot {
  /// Those of this database, by id.
  package var subscriptions: [TableDescriptor] { tables.objects(.subscription).filter { $0.nameOfDatabase == nil } }

  package func subscription(named name: String) -> TableDescriptor? {
    subscriptions.first { $0.plainName.utf8.elementsEqual(name.utf8) }
  }

  /// The table or partition that takes the rows which a publisher sends under a name.
  package func subscriptionTarget(_ name: TableName) throws(SQLError) -> TableDescriptor {
    let shown = "\(name.schema).\(name.name)"
    guard let object = relation(schema: name.schema, name: name.name) else {
      throw SQLError(.undefinedTable, "relation \"\(shown)\" does not exist")
    }
    guard object.isPublishable else {
      throw SQLError(
        .wrongObjectType, "cannot use relation \"\(shown)\" as logical replication target",
        detail: "Only tables can take the rows of a subscription.")
    }
    return object
  }
}

extension ByteWriter {
  mutating func write(_ subscription: SubscriptionDescriptor) {
    write(subscription.connection)
    writeArray(subscription.publications) { $0.write($1) }
    writeOptional(subscription.slot) { $0.write($1) }
    let flags = [
      subscription.isEnabled, subscription.isBinary, subscription.allowsStreaming, subscription.disablesOnError,
    ]
    for flag in flags { write(flag) }
    write(subscription.synchronousCommit)
    writeOptional(subscription.skipped) { $0.writeVarint($1.rawValue) }
    writeArray(subscription.tables) { writer, table in
      writer.writeVarint(UInt64(table.id.rawValue))
      writer.writeSigned(table.number)
      writer.write(table.isCopied)
    }
    for number in [subscription.lastTableNumber, subscription.revision] { writeSigned(number) }
  }
}

extension ByteReader {
  mutating func readSubscription() throws(CodingError) -> SubscriptionDescriptor {
    var own = SubscriptionDescriptor(
      connection: try readString(),
      publications: try readArray { reader throws(CodingError) in try reader.readString() },
      slot: try readOptional { reader throws(CodingError) in try reader.readString() })
    (own.isEnabled, own.isBinary) = (try readBool(), try readBool())
    (own.allowsStreaming, own.disablesOnError) = (try readBool(), try readBool())
    own.synchronousCommit = try readString()
    own.skipped = try readOptional { reader throws(CodingError) in StreamPosition(try reader.readVarint()) }
    own.tables = try readArray(minimumSize: 3) { reader throws(CodingError) in
      SubscriptionDescriptor.Table(
        try reader.readTableID(), number: try reader.readSigned(), isCopied: try reader.readBool())
    }
    (own.lastTableNumber, own.revision) = (try readSigned(), try readSigned())
    return own
  }
}
