import Binder
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// A successor gets the indexes and constraints of the former object, under their names. The rows have kept them until now.
extension Succession {
  /// A foreign key of the successors' table that the rows may break.
  struct UnprovenKey {
    var name: String
    /// The number of a partition that has it from above; nil for all rows that have to keep it.
    var partition: Int16?
  }

  func passOnParts(of member: Member) async throws(SQLError) -> [UnprovenKey] {
    let (made, former) = (try successor(of: member), member.shown)
    let table = try changes.table(of: made)
    let moved = table.positions(ofColumnsOf: former)
    // What a partition has from above stands for one equal part of the former object each.
    var inherited = changes.catalog.parts(ofPartition: made).map(\.part).filter { $0.state == .attached }
    func take(_ isEqual: (PartitionPart) -> Bool) -> PartitionPart? {
      inherited.firstIndex(where: isEqual).map { inherited.remove(at: $0) }
    }
    var named: [PartitionPart] = []
    var own: [IndexDescriptor] = []
    for stored in former.keyAndIndexes where stored.state.isReadable {
      let index = former.asWritten(stored).mapColumns(moved)
      let equal = take { part in
        part.role.isIndex && (part.role == .index || index.role != .index)
          && table.keyAndIndexes.contains { $0.name == part.source && table.asWritten($0).isSame(as: index) }
      }
      guard var part = equal else {
        own.append(index)
        continue
      }
      if part.name == index.name, part.role == index.role { continue }
      (part.name, part.role) = (index.name, index.role)
      named.append(part)
    }
    var (keys, unproven): ([ForeignKey], [String]) = ([], [])
    for var key in former.foreignKeys {
      key.columns = key.columns.map(moved)
      let equal = take { [key] part in
        part.role == .foreignKey && table.foreignKeys.contains { $0.name == part.source && $0.isSame(as: key) }
      }
      guard var part = equal else {
        keys.append(key)
        continue
      }
      if !key.isValidated, table.foreignKeys.contains(where: { $0.name == part.source && $0.isValidated }) {
        unproven.append(part.source)
      }
      if part.name == key.name { continue }
      part.name = key.name
      named.append(part)
    }
    if !named.isEmpty {
      try await changes.redefine(table.id) { [named] table in for part in named { table.store(part) } }
    }
    for (position, column) in former.columns.enumerated()
    where made.partition != nil && !column.isHidden && column.isNotNull {
      try await definer.setNotNull(true, at: moved(position), ofPartition: made, changes)
    }
    for index in own { try await add(index, to: made) }
    for var check in former.checks where !inherited.contains(where: { $0.role == .check && $0.name == check.name }) {
      check.expression = check.expression.mapColumns(moved)
      if made.isTable {
        try await changes.change(.alterTable(made.id, .addCheck(check)))
      } else {
        try await definer.add(check, to: made, changes)
      }
    }
    unproven += inherited.filter { $0.role == .foreignKey }.map(\.source)
    var left = made.isDivided ? [] : unproven.map { UnprovenKey(name: $0, partition: made.partition?.number) }
    for key in keys { if let unproven = try await add(key, of: member, to: made) { left.append(unproven) } }
    try await passOnPartComments(of: member, to: made)
    try await passOnReplicaIdentity(of: former, to: made)
    return left
  }

  /// A foreign key from above stays disabled in a partition that had an equal, disabled key of its own.
  func passOnDisabledKeys(of member: Member) async throws(SQLError) {
    let made = try successor(of: member)
    let table = try changes.table(of: made)
    for var former in member.shown.foreignKeys where !former.enabledIn.referring.contains(member.object.id) {
      former.columns = former.columns.map(table.positions(ofColumnsOf: member.shown))
      guard let key = table.foreignKeys.first(where: { [former] in $0.isSame(as: former) }) else {
        continue
      }
      try await changes.changeEnabledObjects(ofKey: key.name, in: table.id) { $0.referring.removeAll { $0 == made.id } }
    }
  }

  func passOnTriggers(of member: Member) async throws(SQLError) {
    for former in member.triggers {
      let made = try successor(of: member)
      let shape = changes.catalog.shape(of: made)
      let trigger = former.mapColumns { id in
        member.shown.column(id: id).flatMap { shape.column(named: $0.name) }?.id ?? id
      }
      try changes.catalog.requireFreeName(of: trigger, aroundPartitionsOf: made)
      try await changes.redefine(made.id) { object in
        object.put(trigger)
        object.comments[.trigger(trigger.name)] = member.object.comments[.trigger(trigger.name)]
      }
    }
  }

  /// - Precondition: the successor has the id that the conditions name.
  func passOnPolicies(of member: Member) async throws(SQLError) {
    let former = member.object.traits
    guard former.hasRowSecurity || former.forcesRowSecurity || !former.policies.isEmpty else { return }
    var policies = former.policies
    for (place, policy) in policies.enumerated() {
      if let using = policy.using {
        policies[place].using = try StoredPolicy.rebound(using, in: definer.bindingContext())
      }
      if let check = policy.check {
        policies[place].check = try StoredPolicy.rebound(check, in: definer.bindingContext())
      }
    }
    try await changes.redefine(try successor(of: member).id) { [policies] object in
      object.traits.hasRowSecurity = former.hasRowSecurity
      object.traits.forcesRowSecurity = former.forcesRowSecurity
      object.traits.policies = policies
      for policy in policies { object.comments[.policy(policy.name)] = member.object.comments[.policy(policy.name)] }
    }
  }

  private func passOnReplicaIdentity(of former: TableDescriptor, to made: TableDescriptor) async throws(SQLError) {
    switch former.traits.replicaIdentity {
    case .standard: break
    case .full, .nothing: try await definer.set(.replicaIdentity(former.traits.replicaIdentity), of: made, changes)
    case .index(let id):
      let key = former.partIDs[.primaryKeyIndex] == id ? former.primaryKey.constraintName : nil
      guard let name = key ?? former.index(relation: TableID(id))?.name else { break }
      try await definer.set(.replicaIndex(name), of: made, changes)
    }
  }

  private func add(_ index: IndexDescriptor, to made: TableDescriptor) async throws(SQLError) {
    guard made.isTable else {
      if index.isPrimaryKey { try changes.catalog.presented(made).requireNoPrimaryKey() }
      return try await definer.add(index, to: made, isOnly: false, changes)
    }
    // The rows lie in it.
    if index.isPrimaryKey, made.hasUserKey { return }
    var stored = index
    (stored.relation, stored.keys) = (TableID(0), made.partitionKey + index.keys)
    try await RebuiltIndex(stored, in: changes.catalog).build(on: made.id, changes)
  }

  private func add(
    _ key: ForeignKey, of member: Member, to made: TableDescriptor
  ) async throws(SQLError) -> UnprovenKey? {
    let (id, new) = (try changes.table(of: made).id, key.definition(to: try changes.table(key.referencedTable)))
    var source = key.name
    if made.isTable {
      try await changes.change(.alterTable(id, .addForeignKey(new)))
    } else {
      source = try await definer.add(new, to: made, changes)
    }
    let disabled = members.filter(\.isDisabled).map(\.object.id)
    try await changes.changeEnabledObjects(ofKey: source, in: id) { enabled in
      enabled.referring.removeAll { disabled.contains($0) && !key.enabledIn.referring.contains($0) }
      // PostgreSQL gives the referenced table new triggers for a key that came from above.
      if member.inheritedKeys.contains(key.name) { return }
      enabled.referenced.removeAll { !key.enabledIn.referenced.contains($0) }
    }
    guard key.isValidated else { return nil }
    // Rows may have referred to others that have left the table with them.
    if key.referencedTable == members[0].object.partition?.table { return UnprovenKey(name: source) }
    try await changes.change(.alterTable(id, .validateForeignKey(source)))
    return nil
  }

  private func passOnPartComments(of member: Member, to made: TableDescriptor) async throws(SQLError) {
    let (former, table) = (member.shown, try changes.table(of: made))
    guard made.isTable else {
      let commented = changes.catalog.parts(ofPartition: made).compactMap { held -> PartitionPart? in
        var part = held.part
        if part.role.isIndex { part.indexComment = member.indexComments[part.name] }
        if part.role != .index { part.constraintComment = former.comments[.constraint(part.name)] }
        return part == held.part ? nil : part
      }
      if commented.isEmpty { return }
      return try await changes.redefine(table.id) { table in for part in commented { table.store(part) } }
    }
    try await changes.redefine(table.id) { table in
      for name in table.constraintNames { table.comments[.constraint(name)] = former.comments[.constraint(name)] }
      table.comments[.primaryKeyIndex] = member.indexComments[table.primaryKey.constraintName]
    }
    for index in table.indexes {
      guard let comment = member.indexComments[index.name] else { continue }
      try await changes.redefine(index.relation) { $0.comments[.whole] = comment }
    }
  }
}
