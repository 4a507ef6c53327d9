import Binder
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// What PostgreSQL counts as one object, with the names that event triggers see (PostgreSQL manual, 9.29). One descriptor has
/// several: a table also has its columns, types, defaults, constraints, indexes, triggers and policies.
package struct ObjectAddress: Sendable {
  package struct Key: Hashable, Sendable {
    /// Of the catalog that lists it.
    package var classID: UInt32
    package var oid: UInt32
    /// The number of a column, else 0.
    package var column: Int32 = 0
  }

  package var key: Key
  /// Such as `table` or `table constraint`.
  package var type: String
  package var schema: String?
  /// What statements call it.
  package var name: String
  /// Whether that name and the schema identify it.
  package var hasUniqueName = false
  package var identity: String
  package var addressNames: [String]
  package var addressArguments: [String] = []
  /// The descriptor that has it.
  package var owner: TableID
  /// Whether it is that descriptor's object, and no part of it.
  package var isWhole = false

  /// The object comes first. There are none for what event triggers do not see, nor for an index: its table has that.
  package static func all(of object: TableDescriptor, in catalog: CatalogSnapshot, facts: SessionFacts)
    -> [ObjectAddress]
  {
    guard object.isListed, !object.isShared, object.eventTrigger == nil, object.publicationMember == nil,
      !object.isSchema || TemporarySchema.processID(of: object.name) == nil
    else { return [] }
    let builder = AddressBuilder(object: object, names: CatalogNames(catalog: catalog, searchPath: [], facts: facts))
    return [builder.whole] + builder.types + builder.parts
  }
}

private struct AddressBuilder {
  let object: TableDescriptor
  let names: CatalogNames

  /// The types that the SQL standard names, and that an identity therefore shows without a schema.
  private static let standardTypes: Set<UInt32> = [
    16, 20, 21, 23, 700, 701, 1042, 1043, 1083, 1114, 1184, 1186, 1266, 1560, 1562, 1700,
  ]

  private var catalog: CatalogSnapshot { names.catalog }
  private var schema: String { object.isTemporary ? TemporarySchema.alias : object.schema }
  private var path: [String] { [schema, object.plainName] }

  private static func quoted(_ names: [String]) -> String { names.map(SQLText.identifier).joined(separator: ".") }

  private func name(ofType type: SQLType, _ declared: DeclaredType? = nil) -> String {
    let oid = declared.map(catalog.oid) ?? type.oid
    let name = names.name(of: oid, as: .regtype) ?? TypeCatalog.format(type)
    let isPlain =
      oid >= 16_384 || name.contains(".") || Self.standardTypes.contains((type.kind.element ?? type.kind).oid)
    return isPlain ? name : "pg_catalog." + name
  }

  var whole: ObjectAddress {
    let (classID, oid) = Dependencies.address(of: object)
    let name = object.function?.name ?? object.auxiliary?.name ?? object.plainName
    let hasSchema = !object.isSchema && !object.isOfNoSchema
    let path = hasSchema ? [schema, name] : [name]
    var address = ObjectAddress(
      key: .init(classID: classID, oid: oid), type: object.kindName, schema: hasSchema ? schema : nil, name: name,
      hasUniqueName: true, identity: Self.quoted(path), addressNames: path, owner: object.id, isWhole: true)
    if object.isType { address.addressNames = [address.identity] }
    if let function = object.function {
      if object.traits.aggregate != nil { address.type = "aggregate" }
      address.hasUniqueName = false
      address.addressArguments = function.parameters.map { self.name(ofType: $0.type, $0.declared) }
      address.identity += "(\(address.addressArguments.joined(separator: ",")))"
    } else if let own = object.auxiliary?.operatorDefinition {
      address.hasUniqueName = false
      address.addressArguments = own.operands.map { self.name(ofType: $0) }
      let operands = (own.left == nil ? ["NONE"] : []) + address.addressArguments
      address.identity = "\(SQLText.identifier(schema)).\(name)(\(operands.joined(separator: ",")))"
    } else if let own = object.auxiliary?.castDefinition {
      address.hasUniqueName = false
      address.addressNames = [self.name(ofType: own.source)]
      address.addressArguments = [self.name(ofType: own.target)]
      address.identity = "(\(address.addressNames[0]) AS \(address.addressArguments[0]))"
    }
    return address
  }

  /// The type of a relation's rows, and the type of arrays.
  var types: [ObjectAddress] {
    func type(_ oid: UInt32, _ name: String, _ identity: String) -> ObjectAddress {
      ObjectAddress(
        key: .init(classID: 1247, oid: oid), type: "type", schema: schema, name: name, hasUniqueName: true,
        identity: identity, addressNames: [identity], owner: object.id)
    }
    guard object.hasRowType || object.isType else { return [] }
    let identity = Self.quoted(path)
    let arrayOID =
      object.hasOwnType ? object.ownType.array?.oid : catalog.oid(of: DeclaredType(object.id, isArray: true))
    let array = arrayOID.map { [type($0, "_" + object.name, identity + "[]")] } ?? []
    if object.isComposite {
      let relation = ObjectAddress(
        key: .init(classID: 1259, oid: object.id.rawValue), type: "composite type", schema: schema, name: object.name,
        hasUniqueName: true, identity: identity, addressNames: path, owner: object.id)
      return [relation] + array
    }
    return object.isType ? array : [type(catalog.oid(of: DeclaredType(object.id)), object.name, identity)] + array
  }

  private func part(_ classID: UInt32, _ oid: UInt32, _ type: String, _ name: String) -> ObjectAddress {
    ObjectAddress(
      key: .init(classID: classID, oid: oid), type: type, schema: type == "rule" ? nil : schema, name: name,
      identity: "\(SQLText.identifier(name)) on \(Self.quoted(path))", addressNames: path + [name], owner: object.id)
  }

  var parts: [ObjectAddress] {
    var parts: [ObjectAddress] = []
    for check in object.domain?.checks ?? [] {
      var address = part(2606, object.partIDs[.constraint(check.name)] ?? 0, "domain constraint", check.name)
      address.addressNames = [Self.quoted(path)]
      address.addressArguments = [check.name]
      parts.append(address)
    }
    guard object.isRelation else { return parts }
    let columns = catalog.columns(of: object).columns
    for (place, column) in columns.enumerated() where !column.isHidden {
      parts.append(
        ObjectAddress(
          key: .init(classID: 1259, oid: object.id.rawValue, column: Int32(place + 1)),
          type: (object.isComposite ? "composite type" : object.kindName) + " column", schema: schema,
          name: column.name,
          identity: Self.quoted(path + [column.name]), addressNames: path + [column.name], owner: object.id))
    }
    for (oid, number, _) in catalog.listedDefaults(of: object) {
      var address = part(2604, oid, "default value", columns[number - 1].name)
      address.identity = "for " + Self.quoted(address.addressNames)
      parts.append(address)
    }
    if object.isTable || object.partition != nil {
      parts += catalog.listedConstraints(of: object, in: names.facts.dialect).map {
        part(2606, $0.oid, "table constraint", $0.name)
      }
      parts += catalog.listedIndexes(of: object).map { index in
        ObjectAddress(
          key: .init(classID: 1259, oid: index.oid), type: "index", schema: schema, name: index.name,
          hasUniqueName: true,
          identity: Self.quoted([schema, index.name]), addressNames: [schema, index.name], owner: object.id)
      }
    }
    if let rule = object.partIDs[.viewRule] { parts.append(part(2618, rule, "rule", "_RETURN")) }
    parts += catalog.listedTriggers(of: object).map { part(TriggerCatalog.classID, $0.oid, "trigger", $0.trigger.name) }
    return parts
      + object.traits.securityPolicies.map {
        part(PolicyCatalog.oid, object.partIDs[.policy($0.name)] ?? 0, "policy", $0.name)
      }
  }
}
