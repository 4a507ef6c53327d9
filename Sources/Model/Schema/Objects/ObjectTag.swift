import Expressions
import Keys
import Values

/// What an object is looked up by, other than its id. An object's tags follow from its own descriptor alone.
package enum ObjectTag: Hashable, Sendable {
  case name(CatalogSnapshot.QualifiedName)
  /// In any schema: it has this name, or an index or a constraint of this name. The relation of an index lacks the tag.
  case named(String)
  /// A table whose primary key has this name.
  case primaryKey(CatalogSnapshot.QualifiedName)
  /// The schema is in the name's `schema`, and the rest is empty: see `member(of:)`.
  case member(CatalogSnapshot.QualifiedName)
  /// A function of this name, in any schema: see `function(named:)`.
  case function(CatalogSnapshot.QualifiedName)
  /// It has the id of that object in its definition. Each user of an object has this tag, unless it uses the object only through
  /// a domain, or the object is an extension.
  case mentions(TableID)
  /// A table with a foreign key to that one.
  case references(TableID)
  case sequence(of: TableID)
  case partition(of: TableID)
  /// A table that inherits from that one.
  case child(of: TableID)
  /// It has a part with this object id.
  case part(UInt32)
  case schema
  case partitioned
  /// But for publications, their members, and subscriptions.
  case auxiliary
  case publication
  case subscription
  case eventTrigger
  /// An extension, a collation, or a composite or range type.
  case typeObject
  /// A domain or an enumeration.
  case valueType
  case routine
  case view
  /// A partition, or a relation that was put into another tablespace than that of its storage.
  case placed
  /// A schema of temporary tables, a frozen table, or one with an index that is not ready.
  case unfinished
  /// A table that names a colocation group.
  case colocated
  /// A table or the relation of an index whose rows lie in that group's tablets.
  case stored(in: GroupID)
  case hasPolicies
  case hasExpiry
  /// The extension `pg_cron` of a database.
  case cron
  case hasTriggers
  case hasTruncateTrigger

  package static func member(of schema: String) -> Self { .member(.init(schema: schema, name: "")) }
  package static func function(named name: String) -> Self { .function(.init(schema: "", name: name)) }
}

extension TableDescriptor {
  var tags: Set<ObjectTag> {
    var tags = Set(mentionedObjects.lazy.map(ObjectTag.mentions))
    if let partition, partition.isRegion {
      return tags.union([.member(of: schema), .partition(of: partition.table), .placed])
    }
    tags.insert(.name(.init(schema: schema, name: name)))
    tags.insert(isSchema ? .schema : .member(of: schema))
    if isTable, hasUserKey { tags.insert(.primaryKey(.init(schema: schema, name: primaryKey.constraintName))) }
    tags.formUnion(partIDs.values.lazy.map(ObjectTag.part))
    if let function { tags.formUnion([.routine, .function(named: function.name)]) }
    if !isIndex { tags.formUnion(ownNames.map(ObjectTag.named)) }
    for key in foreignKeys { tags.insert(.references(key.referencedTable)) }
    if let owner = sequenceOwner { tags.insert(.sequence(of: owner.table)) }
    if let partition { tags.insert(.partition(of: partition.table)) }
    for parent in traits.parents { tags.insert(.child(of: parent)) }
    if partitioning != nil { tags.insert(.partitioned) }
    if auxiliary?.isOfReplication == false { tags.insert(.auxiliary) }
    if publication != nil { tags.insert(.publication) }
    if subscription != nil { tags.insert(.subscription) }
    if eventTrigger != nil { tags.insert(.eventTrigger) }
    if extensionName != nil || collation != nil || isComposite || rangeType != nil { tags.insert(.typeObject) }
    if domain != nil || labels != nil { tags.insert(.valueType) }
    if view != nil { tags.insert(.view) }
    if partition != nil || !isAtHome { tags.insert(.placed) }
    if let group = storage.group { tags.insert(.stored(in: group)) }
    if isFrozen || indexes.contains(where: { $0.state != .ready })
      || isSchema && TemporarySchema.processID(of: name) != nil
    {
      tags.insert(.unfinished)
    }
    if keyLayout.colocation != nil { tags.insert(.colocated) }
    if !triggers.isEmpty { tags.insert(.hasTriggers) }
    if !traits.policies.isEmpty { tags.insert(.hasPolicies) }
    if traits.expiryPolicy != nil { tags.insert(.hasExpiry) }
    if extensionName == Extension.cron.name { tags.insert(.cron) }
    if triggers.contains(where: { $0.operations.contains(.truncate) }) { tags.insert(.hasTruncateTrigger) }
    return tags
  }

  private var ownNames: [String] {
    let checks: [String] = (checks + (domain?.checks ?? [])).map(\.name)
    let key: [String] = isTable && hasUserKey ? [primaryKey.constraintName] : []
    let others: [String] = indexes.map(\.name) + foreignKeys.map(\.name)
    return [name] + key + checks + others + columns.compactMap(\.notNullName)
  }

  /// At least the objects that `references(of:)` and `Dependents` find in this descriptor.
  private var mentionedObjects: [TableID] {
    let whole: [TableID?] = [
      indexedTable, sequenceOwner?.table, partition?.table, partition?.parent, domain?.base?.id, rangeType?.difference,
    ]
    var ids = whole.compactMap { $0 } + indexes.map(\.relation) + triggers.flatMap(\.functions)
    ids += (dependencies + traits.policies.flatMap(\.dependencies)).map(\.relation)
    ids += auxiliary?.needs ?? []
    ids += functionsOfDefaults
    ids += traits.parents
    for key in foreignKeys { ids += [key.referencedTable, key.referencedPartition?.id].compactMap { $0 } }

    var types = columns.map(\.type) + (domain.map { [$0.type] } ?? [])
    if let function {
      ids += function.typesOfUsers
      types += (function.parameters + function.columns).map(\.type) + [function.result]
    }
    for column in columns {
      if let domain = column.domain { ids.append(domain.id) }
      if let collation = column.collation { ids.append(TableID(collation)) }
    }

    var expressions = (checks + (domain?.checks ?? [])).map(\.expression)
    for index in indexes {
      expressions += index.keys.map(\.expression) + (index.predicate.map { [$0.expression] } ?? [])
    }
    for case let value? in columns.map(\.defaultValue) + (partition?.ownDefaults.map(\.value) ?? []) {
      switch value {
      case .expression(let expression, _), .generated(let expression, _): expressions.append(expression)
      case .nextValue(let sequence), .identity(_, let sequence): ids.append(sequence)
      case .rowID: break
      }
    }
    ids += fixedEnumerations.map { TableID($0) }
    while let node = expressions.popLast() {
      ids += node.recordedFunctions
      types.append(node.type)
      expressions += node.operands
    }
    for type in types {
      if let object = type.ownObject { ids.append(TableID(object)) }
      if let collation = type.kind.collation { ids.append(TableID(collation.oid)) }
    }
    return ids
  }
}

extension CatalogSnapshot {
  /// At least all objects that need one, or belong to it; each once.
  package func possibleUsers(of object: TableDescriptor) -> [TableDescriptor] {
    // What an extension brings has built-in ids.
    if object.extensionName != nil { return tables.values }
    var ids = Set(object.isSchema ? tables.ids(.member(of: object.name)) : [])
    var targets = [object.id]
    while let target = targets.popLast() {
      // A column has the rules of all domains below its own.
      for id in tables.ids(.mentions(target)) where ids.insert(id).inserted && tables[id]?.domain != nil {
        targets.append(id)
      }
    }
    return ids.sorted().compactMap { tables[$0] }
  }
}
