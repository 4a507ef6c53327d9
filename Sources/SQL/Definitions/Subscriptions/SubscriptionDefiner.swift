import Executor
import Keys
import Schema
import SessionState
import Syntax
import Values

/// Executes one `CREATE`, `ALTER` or `DROP SUBSCRIPTION`.
///
/// Each also writes the subscription's row of progress in its transaction. So no worker commits by the old definition afterwards.
struct SubscriptionDefiner {
  private let definer: Definer
  private let syntax: SubscriptionSyntax

  init(_ syntax: SubscriptionSyntax, _ definer: Definer) { (self.syntax, self.definer) = (syntax, definer) }

  private var catalog: CatalogSnapshot { definer.catalog }
  private var session: any DefiningSession { definer.session }

  func run() async throws(SQLError) {
    try session.requireWritable(syntax.command)
    switch syntax.action {
    case .create(let connection): try await create(connection)
    case .drop(let ifExists):
      if ifExists, catalog.subscription(named: syntax.name) == nil {
        return try await definer.skip("subscription \"\(syntax.name)\" does not exist")
      }
      try await drop(try definer.subscription(named: syntax.name))
    default: try await alter(try definer.subscription(named: syntax.name))
    }
  }

  private func beginChanges() async throws(SQLError) -> SchemaChanges {
    try await SubscriptionProgress.createTable(in: definer.dataPlane.cluster, deadline: definer.executor.deadline)
    return try definer.schemaChanges(syntax.command, isOneStep: false)
  }

  private func connect(_ own: SubscriptionDescriptor) async throws(SQLError) -> any PublisherConnection {
    try await session.publishers().connect(to: own.connection, as: syntax.name)
  }

  // MARK: CREATE

  private func create(_ connection: String) async throws(SQLError) {
    let ofStart = ["enabled", "create_slot", "copy_data"]
    let options = try SubscriptionOptions(
      syntax.options, among: SubscriptionOptions.lasting + ofStart + ["connect", "two_phase"])
    if try options.flag("two_phase") == true {
      throw .unsupported(
        "a subscription with two_phase", hint: "Without it, a prepared transaction arrives when it commits.")
    }
    var own = SubscriptionDescriptor(connection: connection, publications: syntax.publications, slot: syntax.name)
    try options.apply(to: &own, in: definer.facts.dialect)
    let connects = try options.flag("connect") ?? true
    if !connects { try options.requireOff(ofStart, because: "connect = false") }
    own.isEnabled = try options.flag("enabled") ?? connects
    let (createsSlot, copies) = (try options.flag("create_slot") ?? connects, try options.flag("copy_data") ?? true)
    for (name, isOn) in [("enabled", own.isEnabled), ("create_slot", createsSlot)] where isOn && own.slot == nil {
      try options.requireOff([name], because: "slot_name = NONE")
      throw SQLError(.syntaxError, "subscription with slot_name = NONE must also set \(name) = false")
    }
    if createsSlot { try session.requireNoBlock("CREATE SUBSCRIPTION ... WITH (create_slot = true)") }
    try definer.rights.requireSuperuser(to: "create subscriptions")
    try definer.requireFree(subscription: syntax.name)
    try session.publishers().requireValid(connection: connection)
    try requireDistinctPublications()

    let publisher = connects ? try await connect(own) : nil
    if let publisher { try await refresh(&own, from: publisher, checking: own.publications, copies: copies) }
    let object = TableDescriptor(Auxiliary(name: syntax.name, .subscription(own)), schema: "pg_catalog")
    try await beginChanges().change(.createObject(object))
    let id = try definer.subscription(named: syntax.name).id
    try await session.runPart(SubscriptionProgress.fence(id, revision: own.revision))
    guard let publisher else {
      let advice = "you will have to run ALTER SUBSCRIPTION ... REFRESH PUBLICATION to subscribe the tables"
      return try await definer.notice(SQLError("01000", "tables were not subscribed, \(advice)"), .warning)
    }
    // Last, since no rollback removes it.
    guard createsSlot, let slot = own.slot else { return }
    try await publisher.createSlot(slot)
    try await definer.notice(SQLError("00000", "created replication slot \"\(slot)\" on publisher"), .notice)
  }

  private func requireDistinctPublications() throws(SQLError) {
    for (place, name) in syntax.publications.enumerated() where syntax.publications[..<place].contains(name) {
      throw SQLError(.duplicateObject, "publication name \"\(name)\" used more than once")
    }
  }

  /// Gives the subscription the tables that its publications have now.
  private func refresh(
    _ own: inout SubscriptionDescriptor, from publisher: any PublisherConnection, checking names: [String], copies: Bool
  ) async throws(SQLError) {
    let missing = try await publisher.missingPublications(among: names).map { "\"\($0)\"" }
    if !missing.isEmpty {
      let list = missing.joined(separator: ", ")
      let what = missing.count == 1 ? "publication \(list) does" : "publications \(list) do"
      try await definer.notice(SQLError(.undefinedObject, "\(what) not exist on the publisher"), .warning)
    }
    let known = Dictionary(own.tables.map { ($0.id, $0) }) { first, _ in first }
    own.tables = []
    for name in try await publisher.tableNames(of: own.publications) {
      let id = try catalog.subscriptionTarget(name).id
      if known[id] == nil { own.lastTableNumber += 1 }
      own.tables.append(known[id] ?? .init(id, number: own.lastTableNumber, isCopied: copies))
    }
  }

  // MARK: ALTER

  private func alter(_ object: TableDescriptor) async throws(SQLError) {
    let changes = try await beginChanges()
    guard var own = try await changes.lock(object.id).subscription else { return }
    switch syntax.action {
    case .connection(let connection):
      try session.publishers().requireValid(connection: connection)
      own.connection = connection
    case .set:
      try SubscriptionOptions(syntax.options, among: SubscriptionOptions.lasting).apply(
        to: &own, in: definer.facts.dialect)
      guard own.slot != nil || !own.isEnabled else {
        throw SQLError(.objectNotInPrerequisiteState, "cannot set slot_name = NONE for enabled subscription")
      }
    case .enable:
      own.isEnabled = try SubscriptionOptions(syntax.options, among: ["enabled"]).flag("enabled") ?? own.isEnabled
      guard own.slot != nil || !own.isEnabled else {
        throw SQLError(.objectNotInPrerequisiteState, "cannot enable subscription that does not have a slot name")
      }
    case .skip: own.skipped = try await skippedPosition(of: object.id)
    case .setPublications, .addPublications, .dropPublications: try await changePublications(of: &own)
    case .refresh:
      guard own.isEnabled else {
        throw SQLError(
          .objectNotInPrerequisiteState, "ALTER SUBSCRIPTION ... REFRESH is not allowed for disabled subscriptions")
      }
      let copies = try SubscriptionOptions(syntax.options, among: ["copy_data"]).flag("copy_data") ?? true
      try session.requireNoBlock("ALTER SUBSCRIPTION ... REFRESH")
      try await refresh(&own, from: try await connect(own), checking: [], copies: copies)
    case .create, .drop: return
    }
    own.revision += 1
    try await changes.redefine(object.id) { [own] in $0.setSubscription(own) }
    try await session.runPart(SubscriptionProgress.fence(object.id, revision: own.revision))
  }

  private func changePublications(of own: inout SubscriptionDescriptor) async throws(SQLError) {
    let options = try SubscriptionOptions(syntax.options, among: ["refresh", "copy_data"])
    try requireDistinctPublications()
    var new = syntax.publications
    switch syntax.action {
    case .addPublications:
      if let name = new.first(where: own.publications.contains) {
        throw SQLError(.duplicateObject, "publication \"\(name)\" is already in subscription \"\(syntax.name)\"")
      }
      own.publications += new
    case .dropPublications:
      if let name = new.first(where: { !own.publications.contains($0) }) {
        throw SQLError("42P17", "publication \"\(name)\" is not in subscription \"\(syntax.name)\"")
      }
      own.publications.removeAll(where: new.contains)
      new = []
      if own.publications.isEmpty { throw SQLError("42P17", "cannot drop all the publications from a subscription") }
    default: own.publications = new
    }
    guard try options.flag("refresh") ?? true else { return }
    guard own.isEnabled else {
      throw SQLError(
        .objectNotInPrerequisiteState, "ALTER SUBSCRIPTION with refresh is not allowed for disabled subscriptions",
        hint: "Use ALTER SUBSCRIPTION ... WITH (refresh = false).")
    }
    try session.requireNoBlock("ALTER SUBSCRIPTION with refresh")
    let copies = try options.flag("copy_data") ?? true
    try await refresh(&own, from: try await connect(own), checking: new, copies: copies)
  }

  private func skippedPosition(of id: TableID) async throws(SQLError) -> StreamPosition? {
    guard let text = try SubscriptionOptions(syntax.options, among: ["lsn"]).text("lsn"), text != "none" else {
      return nil
    }
    guard let position = StreamPosition(try TextFormat.parse(text, as: SQLType(.lsn), now: 0)), position.rawValue > 0
    else { throw SQLError(.invalidParameterValue, "invalid WAL location (LSN): \(text)") }
    if let reached = try await SubscriptionProgress.read(from: definer.dataPlane)[id]?.position, position < reached {
      throw SQLError(
        .invalidParameterValue, "skip WAL location (LSN \(position)) must be greater than origin LSN \(reached)")
    }
    return position
  }

  // MARK: DROP

  private func drop(_ object: TableDescriptor) async throws(SQLError) {
    if object.subscription?.slot != nil { try session.requireNoBlock("DROP SUBSCRIPTION") }
    let changes = try await beginChanges()
    guard let own = try await changes.lock(object.id).subscription else { return }
    var publisher: (any PublisherConnection)?
    do throws(SQLError) { if own.slot != nil { publisher = try await connect(own) } } catch {
      var error = error
      error.hint =
        "Use ALTER SUBSCRIPTION ... DISABLE to disable the subscription, and then use ALTER SUBSCRIPTION ... "
        + "SET (slot_name = NONE) to disassociate it from the slot."
      throw error
    }
    // The next worker waits for the lock of this row, so it does not take the slot.
    try await session.runPart(SubscriptionProgress.removal(of: object.id))
    try await endWorker(of: object.id)
    try await changes.change(.dropObjects([object.id], cascade: false))
    guard let publisher, let slot = own.slot else { return }
    try await publisher.dropSlot(slot)
    try await definer.notice(SQLError("00000", "dropped replication slot \"\(slot)\" on publisher"), .notice)
  }

  private func endWorker(of id: TableID) async throws(SQLError) {
    let progress = try await SubscriptionProgress.read(from: definer.dataPlane)[id]
    let sessions = await definer.dataPlane.otherSessions() + session.localSessions
    guard let worker = progress?.worker(among: sessions)?.processID,
      !definer.executor.registry.signal(.terminate, to: worker)
    else { return }
    _ = await definer.dataPlane.signal(.terminate, to: worker)
  }
}

extension Definer {
  /// - Throws: 42704 where there is none, 42501 unless the role is a superuser.
  func subscription(named name: String) throws(SQLError) -> TableDescriptor {
    guard let object = catalog.subscription(named: name) else {
      throw SQLError(.undefinedObject, "subscription \"\(name)\" does not exist")
    }
    try rights.requireOwnership(of: shown(object))
    try rights.requireSuperuser(to: "change subscriptions")
    return object
  }

  func requireFree(subscription name: String) throws(SQLError) {
    guard catalog.subscription(named: name) != nil else { return }
    throw SQLError(.duplicateObject, "subscription \"\(name)\" already exists")
  }

  /// - Throws: 42501 where a role may not own a subscription.
  func requireOwner(_ role: RoleID, ofSubscription object: TableDescriptor) throws(SQLError) {
    guard object.subscription != nil, !rights.of(role).isSuperuser else { return }
    throw SQLError(
      .insufficientPrivilege, "permission denied to change owner of subscription \"\(object.plainName)\"",
      hint: "The owner of a subscription must be a superuser.")
  }

  /// - Throws: 55006 for a database whose removal would leave a slot at a publisher.
  func requireNoSlots(in database: String) throws(SQLError) {
    let all = dataPlane.cluster.catalog.tables.objects(.subscription)
    let count = all.count { $0.nameOfDatabase == database && $0.subscription?.slot != nil }
    guard count > 0 else { return }
    throw SQLError(
      "55006", "database \"\(database)\" is being used by logical replication subscription",
      detail: count == 1 ? "There is 1 subscription." : "There are \(count) subscriptions.")
  }
}
