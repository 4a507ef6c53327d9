/// `CREATE EVENT TRIGGER`. The other statements about an event trigger are an `AuxiliarySyntax`.
package struct EventTriggerSyntax: Sendable {
  package var name: String
  package var event: String
  /// Each `variable IN (…)` of `WHEN`.
  package var filters: [(variable: String, values: [String])]
  package var function: FunctionNameSyntax
}

extension TreeReader {
  func createEventTrigger(_ body: ParseNode) -> EventTriggerSyntax {
    let filters = body.list("whenclause").compactMap { $0["DefElem"] }.map { filter in
      (variable: filter.string("defname") ?? "", values: filter["arg"]?["List"]?.names("items") ?? [])
    }
    let function = FunctionNameSyntax(name: relation(named: body.qualifiedName("funcname")), arguments: [])
    return EventTriggerSyntax(
      name: body.string("trigname") ?? "", event: body.string("eventname") ?? "", filters: filters, function: function)
  }
}
