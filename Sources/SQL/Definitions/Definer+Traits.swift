import Binder
import Executor
import Expressions
import Keys
import Schema
import SessionState
import Syntax
import Values

/// Row-level security and the replica identity of tables, and the options of views.
extension Definer {
  func set(_ trait: TraitSyntax, of object: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) {
    let wanted: ObjectTypeSyntax = if case .viewOptions = trait { .view } else { .table }
    guard object.syntaxType == wanted else {
      throw SQLError(.wrongObjectType, "\"\(object.name)\" is not a \(wanted.rawValue)")
    }
    if case .placement(let options, let isReset) = trait {
      return try await RegionalDefiner(definer: self).place(object, by: options, isReset: isReset, changes)
    }
    if case .hashTags(let options, let isReset) = trait {
      return try await HashTagOption(options).apply(to: object, isReset: isReset, changes)
    }
    try await holdRows(of: object, changes)
    try await changes.redefine(object.id) { object throws(SQLError) in
      switch trait {
      case .rowSecurity(let isOn): object.traits.hasRowSecurity = isOn
      case .forcedRowSecurity(let isOn): object.traits.forcesRowSecurity = isOn
      case .replicaIdentity(let identity): object.traits.replicaIdentity = identity
      case .replicaIndex(let name):
        object.traits.replicaIdentity = .index(try replicaIndex(name, of: catalog.presented(object)))
      case .expiry(let options, let isReset): try applyExpiry(options, isReset: isReset, to: &object)
      case .placement, .hashTags: break
      case .viewOptions(let options, let isReset): try apply(options, isReset: isReset, to: &object)
      }
    }
  }

  private func replicaIndex(_ name: String, of table: TableDescriptor) throws(SQLError) -> UInt32 {
    if table.primaryKey.constraintName == name, let id = table.partIDs[.primaryKeyIndex] { return id }
    guard let index = table.index(named: name) else {
      throw SQLError(.undefinedObject, "index \"\(name)\" for table \"\(table.name)\" does not exist")
    }
    let isOfValues = index.userKeys(of: table).allSatisfy {
      $0.column.map { table.columns[$0].isNotNull || table.notNullCheck(at: $0) != nil } ?? false
    }
    guard index.isUnique || index.isTemporal, index.predicate == nil, isOfValues else {
      throw SQLError(.wrongObjectType, "index \"\(name)\" cannot be used as replica identity")
    }
    return index.relation.rawValue
  }

  func apply(_ options: [OptionSyntax], isReset: Bool = false, to view: inout TableDescriptor) throws(SQLError) {
    for option in options {
      func flag() throws(SQLError) -> Bool? {
        if isReset { return nil }
        guard let isOn = try? StatementBinder.isOn(option) else {
          throw SQLError(.invalidParameterValue, "invalid value for boolean option \"\(option.name)\"")
        }
        return isOn
      }
      switch option.name {
      case "security_invoker": view.traits.isSecurityInvoker = try flag()
      case "security_barrier": view.traits.isSecurityBarrier = try flag()
      case "check_option" where isReset: view.traits.checkOption = nil
      case "check_option":
        guard case .text(let word) = option.value, let level = ObjectTraits.CheckOption(rawValue: word.lowercased())
        else {
          throw SQLError(.invalidParameterValue, "invalid value for enum option \"check_option\"")
        }
        guard WrittenView.writableColumns(of: view, in: bindingContext())?.contains(true) == true else {
          throw SQLError(.featureNotSupported, "WITH CHECK OPTION is supported only on automatically updatable views")
        }
        view.traits.checkOption = level
      default: throw SQLError(.invalidParameterValue, "unrecognized parameter \"\(option.name)\"")
      }
    }
  }

  /// `COMMENT ON ROLE` and `COMMENT ON DATABASE`.
  func comment(onShared name: String, isOfRole: Bool, _ text: String?) async throws(SQLError) {
    var object = isOfRole ? try role(.named(name)) : try database(named: name)
    if !isOfRole {
      try rights.requireOwnership(of: shown(object))
    } else if !rights.manages(object.id) || object.role?.isSuperuser == true {
      try rights.requireSuperuser(to: "comment on this role")
    }
    object.comments[.whole] = text
    try await store([object], by: "COMMENT")
  }
}
