import Values

/// The calls that the binder makes of SQL/JSON. The first argument of each is its options.
extension FunctionID {
  /// `JSON_EXISTS`, `JSON_VALUE` and `JSON_QUERY`. Behind `JSONQueryOptions` stand the document, the path, a NULL of the result's type, the
  /// defaults for no item and for an error, and then the names and values of the variables in turn.
  package static func jsonQuery(isImmutable: Bool) -> FunctionID { FunctionID(isImmutable ? 9400 : 9401) }

  /// `JSON`, `JSON_SCALAR`, `JSON_ARRAY` and `JSON_OBJECT`. Behind `JSONConstruction` stand the values.
  package static func jsonConstructor(isImmutable: Bool) -> FunctionID { FunctionID(isImmutable ? 9402 : 9403) }

  /// `IS JSON`: the kind of item or an empty text, whether keys have to be unique, and the value.
  package static let isJSON = FunctionID(9404)

  package var isOfSQLJSON: Bool { (9400...9404).contains(rawValue) }
}

/// Stored expressions have these bits.
package struct JSONQueryOptions: OptionSet, Sendable {
  package let rawValue: Int32

  package init(rawValue: Int32) { self.rawValue = rawValue }

  /// With neither of these two, it is `JSON_QUERY`.
  package static let exists = Self(rawValue: 1 << 0)
  package static let value = Self(rawValue: 1 << 1)
  package static let wrapsOne = Self(rawValue: 1 << 2)
  package static let wrapsSeveral = Self(rawValue: 1 << 3)
  package static let omitsQuotes = Self(rawValue: 1 << 4)
  package static let failsOnEmpty = Self(rawValue: 1 << 5)
  package static let failsOnError = Self(rawValue: 1 << 6)
}

/// Stored expressions have these bits.
package struct JSONConstruction: OptionSet, Sendable {
  package let rawValue: Int32

  package init(rawValue: Int32) { self.rawValue = rawValue }

  /// With none of these three, it only checks the keys of one document.
  package static let scalar = Self(rawValue: 1 << 0)
  package static let array = Self(rawValue: 1 << 1)
  package static let object = Self(rawValue: 1 << 2)
  package static let isBinary = Self(rawValue: 1 << 3)
  package static let skipsNulls = Self(rawValue: 1 << 4)
  package static let hasUniqueKeys = Self(rawValue: 1 << 5)
}
