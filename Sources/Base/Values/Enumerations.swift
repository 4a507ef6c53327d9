package import Coding

/// Types that a user made of a list of labels (`CREATE TYPE … AS ENUM`).
///
/// A value is the number of its label, and labels are in the order of their numbers: tablets and keys hold and compare values
/// like object ids, and know no labels. Those are in the catalog, and reach text by way of ``ObjectNames``.
extension TypeKind {
  /// Where the object ids of such types begin. The id follows from that of the catalog's object, and the type of arrays comes
  /// right behind it, so that an id alone says how values are held.
  package static let enumerationBase: UInt32 = 1 << 30

  /// - Parameter object: the id of the catalog's object.
  package static func enumeration(_ object: UInt32) -> TypeKind { TypeKind(enumerationBase &+ 2 &* object, .oid) }

  /// The id of the catalog's object; nil for all other types, arrays among them.
  package var enumeration: UInt32? {
    oid >= Self.enumerationBase && oid & 1 == 0 ? (oid - Self.enumerationBase) / 2 : nil
  }

  /// The same of the type or, where it is one of arrays, of their elements.
  package var ownEnumeration: UInt32? { oid >= Self.enumerationBase ? (oid - Self.enumerationBase) / 2 : nil }

  /// The type of the copy of its object.
  package func renumbered(by renumbering: Renumbering) -> TypeKind {
    ownObject == nil ? self : TypeKind(renumbering.oid(oid), representation)
  }

  /// The type with an object id, if that is one of those.
  static func made(oid: UInt32) -> TypeKind? {
    if oid >> 28 == 1 { return TypeKind(oid, oid & 1 == 0 ? .range : .array) }
    guard oid >= enumerationBase, oid < enumerationBase << 1 else { return nil }
    return TypeKind(oid, oid & 1 == 0 ? .oid : .array)
  }
}

extension Renumbering {
  /// The same as `id`, also for the object ids of such types, of composite and range types, and of their arrays.
  package func oid(_ oid: UInt32) -> UInt32 {
    if let object = TypeKind.made(oid: oid)?.ownRange {
      return oid & ~(TypeKind.rangeObjectMax << 5) | (id(object) & TypeKind.rangeObjectMax) << 5
    }
    guard let base = [TypeKind.enumerationBase, SQLType.compositeBase].first(where: { oid / $0 == 1 }) else {
      return id(oid)
    }
    return base &+ 2 &* id((oid - base) / 2) &+ oid % 2
  }
}

/// A label of such a type.
package struct EnumerationLabel: Hashable, Sendable {
  package var number: UInt32
  package var name: String
  package init(number: UInt32, name: String) {
    self.number = number
    self.name = name
  }
}

/// The labels and fields of some types, without a catalog: what tablets get along with an expression that asks for them.
package final class EnumerationLabels: ObjectNames.Source {
  package let labels: [TypeKind: [EnumerationLabel]]

  private let composites: [UInt32: [RecordValue.Field]]

  package init(_ labels: [TypeKind: [EnumerationLabel]], composites: [UInt32: [RecordValue.Field]] = [:]) {
    self.labels = labels
    self.composites = composites
  }

  package func fields(of composite: UInt32) -> [RecordValue.Field]? { composites[composite] }

  package func name(of oid: UInt32, as type: TypeKind) -> String? { labels[type]?.first { $0.number == oid }?.name }

  package func objectID(of name: String, as type: TypeKind) throws(SQLError) -> UInt32 {
    if let label = labels[type]?.first(where: { $0.name == name }) { return label.number }
    let shown = TypeCatalog.format(SQLType(type))
    guard labels[type] != nil else { throw SQLError(.featureNotSupported, "names of type \(shown) are not known here") }
    throw SQLError(.invalidTextRepresentation, "invalid input value for enum \(shown): \"\(name)\"")
  }

  package func labels(of type: TypeKind) -> [EnumerationLabel] { labels[type] ?? [] }
  package func value(of function: String, _ arguments: [Datum]) throws(SQLError) -> Datum? { nil }
}
