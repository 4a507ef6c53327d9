import Schema

/// A function that a request may call. Only `APICatalog.functions` makes one, and a statement gets the name of a function only from one.
struct ExposedFunction {
  let definition: FunctionDescriptor
  let schema: String

  fileprivate init(_ definition: FunctionDescriptor, schema: String) {
    self.definition = definition
    self.schema = schema
  }

  func call(_ arguments: [String]) -> String {
    "\(RestRelation.sql(schema: schema, name: definition.name))(\(arguments.joined(separator: ", ")))"
  }
}

extension APICatalog {
  /// Finds none in a schema that the API does not expose.
  func functions(named name: String, in schema: String) -> [ExposedFunction] {
    guard exposedSchemas.contains(where: { $0.utf8.elementsEqual(schema.utf8) }) else { return [] }
    return snapshot.tables.objects(.function(named: name)).filter { $0.schema.utf8.elementsEqual(schema.utf8) }
      .compactMap(\.function).filter { !$0.traits.isProcedure }.map { ExposedFunction($0, schema: schema) }
  }

  /// A function that takes a row of a relation, and so serves as a further column or an embedding.
  /// - Parameter schema: that of the request. The relation's own schema comes first.
  func function(named name: String, ofRowOf relation: RestRelation, in schema: String) -> ExposedFunction? {
    guard let id = relation.object?.id else { return nil }
    return (functions(named: name, in: relation.schema) + functions(named: name, in: schema)).first {
      $0.definition.parameters.count == 1 && $0.definition.parameters[0].declared == DeclaredType(id)
    }
  }
}
