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

extension SubscriptionDescriptor: Record {
  package static var blank: Self { Self(connection: "", publications: [], slot: nil) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&connection)
    try coder.field(&publications)
    try coder.field(&slot)
    try coder.field(&isEnabled)
    try coder.field(&isBinary)
    try coder.field(&allowsStreaming)
    try coder.field(&disablesOnError)
    try coder.field(&synchronousCommit)
    try coder.optional(&skipped, blank: StreamPosition(0)) { coder, position throws(CodingError) in
      try coder.field(&position.rawValue)
    }
    try coder.field(&tables, minimumSize: 3)
    try coder.field(&lastTableNumber)
    try coder.field(&revision)
  }
}

extension SubscriptionDescriptor.Table: Record {
  package static var blank: Self { Self(TableID(0), number: 0, isCopied: false) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&id)
    try coder.field(&number)
    try coder.field(&isCopied)
  }
}
