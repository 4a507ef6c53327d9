import Expressions
import Keys
import Values

// Composite types, collations and extensions, and which of them a definition needs.

/// A collation that a user made.
package struct CollationDescriptor: Sendable {
  package enum Provider: Sendable { case icu, libc }

  /// Without the id, which is the object's.
  package var definition: Collation.Definition
  /// As it was declared. ICU orders the texts in either case.
  package var provider: Provider
  /// As it was declared.
  package var localeName: String

  package init(_ definition: Collation.Definition, provider: Provider, localeName: String) {
    self.definition = definition
    self.provider = provider
    self.localeName = localeName
  }
}

extension TableDescriptor {
  package var isComposite: Bool { if case .composite = kind { true } else { false } }

  /// With the object's id.
  package var collation: CollationDescriptor? {
    guard case .collation(var collation) = kind else { return nil }
    collation.definition.oid = id.rawValue
    return collation
  }

  package var extensionName: String? { if case .installedExtension(let name, _) = kind { name } else { nil } }

  /// The ids of an extension's stable functions that a superuser has marked as immutable. From cluster version 14 on.
  package var immutableMembers: [UInt32] { if case .installedExtension(_, let ids) = kind { ids } else { [] } }

  /// Of a function of this extension.
  package func volatility(of function: BuiltinFunction) -> Volatility {
    immutableMembers.contains(function.id.rawValue) ? .immutable : function.volatility
  }

  /// Collations and extensions do not share their names with relations, so those of their objects have the kind behind them.
  package static func objectName(ofCollation name: String) -> String { name + collationSuffix }
  package static func objectName(ofExtension name: String) -> String { name + " (extension)" }
  private static let collationSuffix = " (collation)"

  /// As statements name it.
  package var plainName: String {
    guard case .collation = kind, name.hasSuffix(Self.collationSuffix) else {
      return extensionName ?? auxiliary?.shownName ?? name
    }
    return String(decoding: name.utf8.dropLast(Self.collationSuffix.utf8.count), as: UTF8.self)
  }

  /// Of a value of its row type.
  package var fields: [RecordValue.Field] { visibleColumns.map { RecordValue.Field(name: $0.name, type: $0.type) } }
}

extension CatalogSnapshot {
  /// The object that says where the database has an extension; nil where it has not created it.
  package func installed(extension name: String) -> TableDescriptor? {
    // Those of other databases have a mark in the names of their schemas.
    tables.objects(.typeObject).first { $0.extensionName == name && !$0.schema.utf8.contains(0x1f) }
  }
}

/// Finds the composite types, collations and extensions that definitions need.
package struct TypeNeeds {
  private let catalog: CatalogSnapshot
  /// By the prefix of their database's schemas, and their names.
  private var extensions: TextMap<TableID> = [:]
  /// Whether the catalog has anything that an expression could need.
  private var hasObjects = false

  package init(_ catalog: CatalogSnapshot) {
    self.catalog = catalog
    for object in catalog.tables.objects(.typeObject) {
      if let name = object.extensionName { extensions[Self.database(of: object) + name] = object.id }
      hasObjects = true
    }
  }

  private static func database(of object: TableDescriptor) -> String {
    let bytes = Array(object.schema.utf8)
    return String(decoding: bytes.prefix(bytes.firstIndex(of: 0x1f).map { $0 + 1 } ?? 0), as: UTF8.self)
  }

  /// The extension that has a built-in type or function, in the database of an object.
  package func installed(owning oid: UInt32, for user: TableDescriptor) -> TableID? {
    Extension.owning(oid).flatMap { extensions[Self.database(of: user) + $0.name] }
  }

  package func of(_ type: SQLType, in user: TableDescriptor) -> [TableID] {
    let collation = type.kind.collation.flatMap { catalog.tables[TableID($0.oid)]?.id }
    return [
      (type.composite ?? type.kind.ownRange).map { TableID($0) }, collation,
      installed(owning: type.kind.oid, for: user),
    ].compactMap {
      $0
    }
  }

  package func of(_ column: ColumnDescriptor, in user: TableDescriptor) -> [TableID] {
    var all = of(column.type, in: user)
    if let collation = column.collation.flatMap({ catalog.tables[TableID($0)] }) { all.append(collation.id) }
    if case .generated(let value, _)? = column.defaultValue { all += of(value, in: user) }
    return Set(all).sorted()
  }

  /// Without what the columns that it reads need themselves.
  package func of(_ expression: Expression, in user: TableDescriptor) -> [TableID] {
    guard hasObjects else { return [] }
    var (left, all): ([Expression], Set<TableID>) = ([expression], [])
    while let node = left.popLast() {
      if case .column = node { continue }
      all.formUnion(of(node.type, in: user).filter { $0 != user.id })
      if case .call(let id, _, _) = node, let owner = installed(owning: id.rawValue, for: user) { all.insert(owner) }
      left += node.operands
    }
    return all.sorted()
  }

  /// Of a domain's type, a function's signature or a view's columns.
  package func of(whole object: TableDescriptor) -> [TableID] {
    var types = object.domain.map { [$0.type] } ?? []
    if let function = object.function {
      types = (function.parameters + function.columns).map(\.type) + [function.result]
    }
    if object.view != nil { types = object.columns.map(\.type) }
    return Set(types.flatMap { of($0, in: object) }).sorted()
  }
}

extension TableDescriptor {
  /// Whether its name stands alone in statements.
  package var isOfNoSchema: Bool {
    extensionName != nil || auxiliary?.kind == .cast || auxiliary?.isOfReplication == true || eventTrigger != nil
  }
}
