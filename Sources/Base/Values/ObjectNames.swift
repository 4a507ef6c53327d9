/// Leads from the names of catalog objects to their ids and back, as one session sees them: for `regclass`, `regtype` and
/// the other types whose values are objects, and for the labels of enumerations.
package struct ObjectNames: Hashable, Sendable {
  /// What knows the catalog.
  package protocol Source: AnyObject, Sendable {
    /// The object's name, in quotes where it needs them, and with its schema where the search path does not lead to it; nil
    /// where there is none of this id.
    func name(of oid: UInt32, as type: TypeKind) -> String?
    /// - Throws: what PostgreSQL does for a name that leads nowhere: 42P01, 42704, 42883, 42725 or 3F000.
    func objectID(of name: String, as type: TypeKind) throws(SQLError) -> UInt32
    /// Of an enumeration, in their order.
    func labels(of type: TypeKind) -> [EnumerationLabel]
    /// Of a composite type or a relation; nil where there is none of this id.
    func fields(of composite: UInt32) -> [RecordValue.Field]?
    /// - Throws: 23502 or 23514 where a field's value breaks a rule of its domain.
    func requireRules(of composite: UInt32, in values: [Datum]) throws(SQLError)
    /// What a function over the catalog yields, such as `format_type`; nil for one that it does not have. None of the
    /// arguments of a strict function is NULL.
    func value(of function: String, _ arguments: [Datum]) throws(SQLError) -> Datum?
  }

  private let source: any Source

  package init(_ source: any Source) { self.source = source }

  package func name(of oid: UInt32, as type: TypeKind) -> String? { source.name(of: oid, as: type) }
  package func objectID(of name: String, as type: TypeKind) throws(SQLError) -> UInt32 {
    try source.objectID(of: name, as: type)
  }

  package func labels(of type: TypeKind) -> [EnumerationLabel] { source.labels(of: type) }

  package func fields(of composite: UInt32) -> [RecordValue.Field]? { source.fields(of: composite) }

  package func requireRules(of composite: UInt32, in values: [Datum]) throws(SQLError) {
    try source.requireRules(of: composite, in: values)
  }

  package func value(of function: String, _ arguments: [Datum]) throws(SQLError) -> Datum? {
    try source.value(of: function, arguments)
  }

  package static func == (a: Self, b: Self) -> Bool { a.source === b.source }
  package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(source)) }
}

extension ObjectNames.Source {
  package func fields(of composite: UInt32) -> [RecordValue.Field]? { nil }
  package func requireRules(of composite: UInt32, in values: [Datum]) throws(SQLError) {}
}
