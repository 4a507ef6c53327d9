/// A type of text, or of arrays of texts, may carry a collation. It takes no part in `==`: overloads and casts do not depend on it.
extension TypeKind {
  /// Nil for the default one.
  package var collation: Collation? { collationNumber == 0 ? nil : Collation.numbered(collationNumber) }

  /// The collation, unless its order is that of the bytes.
  package var order: Collation? { collation.flatMap { $0.isByteOrder ? nil : $0 } }

  package var hasCollation: Bool { collationNumber != 0 }

  package var isCollatable: Bool {
    switch element ?? self {
    case .text, .varchar, .char, .name, .unknown, .citext: true
    default: false
    }
  }

  /// The same type with another collation; unchanged if it can have none.
  package func collated(by collation: Collation?, isExplicit: Bool = false) -> TypeKind {
    guard collation == nil || isCollatable else { return self }
    var kind = self
    (kind.collationNumber, kind.hasExplicitCollation) = (collation?.number ?? 0, isExplicit && collation != nil)
    return kind
  }

  /// The same type with the collation of another one.
  package func collated(like other: TypeKind) -> TypeKind {
    guard other.collationNumber == 0 || isCollatable else { return self }
    var kind = self
    (kind.collationNumber, kind.hasExplicitCollation) = (other.collationNumber, other.hasExplicitCollation)
    return kind
  }

  package func hasSameCollation(as other: TypeKind) -> Bool {
    collationNumber == other.collationNumber && hasExplicitCollation == other.hasExplicitCollation
  }

  /// Whether the collations of both put texts in the same order.
  package func hasSameOrder(as other: TypeKind) -> Bool {
    collationNumber == other.collationNumber || order?.oid == other.order?.oid
  }

  /// Whether texts, vectors or cubes may be equal that differ in more than their padding.
  package var equatesOtherBytes: Bool { self == .citext || isDenseVector || self == .cube || isNondeterministic }

  package var isNondeterministic: Bool { collationNumber != 0 && collation?.definition.isDeterministic == false }

  /// The part of a text that its collation orders.
  package func significant(_ text: String) -> String {
    if self == .citext { return collation?.knowsOnlyASCII == true ? text.asciiLowercased : text.caseFolded }
    return self == .char ? text.withoutTrailingBlanks : text
  }

  /// Whether `Datum.groupable(as:)` may change a value.
  package var hasLooseEquality: Bool { self == .char || equatesOtherBytes }
}

extension Datum {
  /// The order of two values of a type that has a collation of ICU.
  static func compare(_ a: Datum, _ b: Datum, as kind: TypeKind, by collation: Collation) -> Int {
    switch (a, b) {
    case (.text(let x), .text(let y)): collation.compare(kind.significant(x), kind.significant(y))
    case (.array(let x), .array(let y)): ArrayValue.compare(x, y, as: kind.element)
    default: compare(a, b)
    }
  }

  /// A value whose bytes are equal for all values that the type holds equal.
  func equated(as kind: TypeKind) -> Datum {
    switch self {
    case .text(let text) where kind == .citext: return .text(kind.significant(text))
    case .text(let text):
      return kind.collation.map { .bytes($0.sortKey(kind.significant(text))) } ?? self
    case .bytes(let held) where kind.isDenseVector: return .bytes(FloatVector.withoutNegativeZeros(held, as: kind))
    case .bytes(let held) where kind == .cube: return .bytes(Cube(held: held).canonical)
    case .array(let array):
      guard let element = kind.element else { return self }
      return .array(
        ArrayValue(array.elements.map { $0.equated(as: element) }, of: .bytea, dimensions: array.dimensions))
    default: return self
    }
  }
}
