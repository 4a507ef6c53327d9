import Expressions

/// The ordinary objects that the scripts of extensions make. They are known by their names. An extension and its members go only together,
/// and a dump has the extension in their place.
extension CatalogSnapshot {
  /// The extension that an object is a member of.
  package func owningExtension(of object: TableDescriptor) -> TableDescriptor? {
    if let cron = cronExtension(owning: object) { return cron }
    guard let name = memberName(of: object), let known = Extension.all.first(where: { $0.members.contains(name) })
    else {
      return nil
    }
    return tables.objects(.typeObject).first { $0.extensionName == known.name && $0.schema == object.schema }
  }

  /// None for an object that is no extension.
  package func members(of owner: TableDescriptor) -> [TableDescriptor] {
    if let name = owner.cronSchema {
      return [schema(named: name)].compactMap { $0 } + objects(in: name).filter { cronExtension(owning: $0) != nil }
    }
    guard let names = owner.extensionName.flatMap(Extension.named)?.members, !names.isEmpty else { return [] }
    return objects(in: owner.schema).filter { memberName(of: $0).map(names.contains) ?? false }
  }

  /// As `Extension.members` has it.
  private func memberName(of object: TableDescriptor) -> String? {
    guard let function = object.function else {
      return object.isTable || object.view != nil || object.domain != nil ? object.name : nil
    }
    let types = function.parameters.map { $0.declared.flatMap { tables[$0.id]?.name } ?? String($0.type.kind.oid) }
    return "\(function.name)(\(types.joined(separator: " ")))"
  }
}
