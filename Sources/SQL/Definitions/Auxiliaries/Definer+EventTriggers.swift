import Binder
import CatalogChanges
import Expressions
import Keys
import Schema
import Syntax
import Values

/// `CREATE EVENT TRIGGER`, and what the other statements about one have to check.
extension Definer {
  func create(_ syntax: EventTriggerSyntax) async throws(SQLError) {
    let changes = try schemaChanges("CREATE EVENT TRIGGER")
    guard rights.isSuperuser else {
      throw SQLError(
        .insufficientPrivilege, "permission denied to create event trigger \"\(syntax.name)\"",
        hint: "Must be superuser to create an event trigger.")
    }
    guard let event = EventTrigger.Event(rawValue: syntax.event) else {
      if syntax.event == "table_rewrite" { throw .unsupported("an event trigger on table_rewrite") }
      throw SQLError(.syntaxError, "unrecognized event name \"\(syntax.event)\"")
    }
    let tags = try syntax.tags()
    try requireFree(eventTrigger: syntax.name)
    let function = try eventFunction(syntax.function.name)
    let trigger = EventTrigger(event: event, function: function, tags: tags)
    let own = Auxiliary(name: syntax.name, .eventTrigger(trigger), needs: [function])
    try await changes.change(.createObject(TableDescriptor(own, schema: "pg_catalog")))
  }

  private func eventFunction(_ name: RelationSyntax) throws(SQLError) -> TableID {
    let names = (name.schema.map { [$0] } ?? []) + [name.name]
    let shown = names.joined(separator: ".")
    let object = try bindingContext().ownFunction(withoutParameters: names)
    if let object, object.function?.isEventTrigger == true { return object.id }
    guard object != nil || FunctionCatalog.functions(named: name.name).contains(where: \.argumentTypes.isEmpty) else {
      throw SQLError(.undefinedFunction, "function \(shown)() does not exist")
    }
    throw SQLError("42P17", "function \(shown) must return type event_trigger")
  }

  func eventTrigger(named name: String) throws(SQLError) -> TableDescriptor {
    guard let object = catalog.eventTriggers.first(where: { $0.plainName.utf8.elementsEqual(name.utf8) }) else {
      throw SQLError(.undefinedObject, "event trigger \"\(name)\" does not exist")
    }
    return object
  }

  func requireFree(eventTrigger name: String) throws(SQLError) {
    guard (try? eventTrigger(named: name)) != nil else { return }
    throw SQLError(.duplicateObject, "event trigger \"\(name)\" already exists")
  }

  func requireOwner(_ role: RoleID, ofEventTrigger object: TableDescriptor) throws(SQLError) {
    guard object.eventTrigger != nil, !rights.of(role).isSuperuser else { return }
    throw SQLError(
      .insufficientPrivilege, "permission denied to change owner of event trigger \"\(object.plainName)\"",
      hint: "The owner of an event trigger must be a superuser.")
  }
}

extension EventTriggerSyntax {
  fileprivate func tags() throws(SQLError) -> [String] {
    for (place, filter) in filters.enumerated() {
      guard filter.variable == "tag" else {
        throw SQLError(.syntaxError, "unrecognized filter variable \"\(filter.variable)\"")
      }
      guard place == 0 else { throw SQLError(.syntaxError, "filter variable \"tag\" specified more than once") }
    }
    return try filters.flatMap(\.values).map { written throws(SQLError) in
      let tag = written.uppercased()
      if EventTags.firing.contains(tag) { return tag }
      if EventTags.others.contains(tag) {
        throw SQLError(.featureNotSupported, "event triggers are not supported for \(written)")
      }
      throw SQLError(.syntaxError, "filter value \"\(written)\" not recognized for filter variable \"tag\"")
    }
  }
}
