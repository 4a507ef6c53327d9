import Expressions
import Keys
import Plan
import Schema
import Synchronization
import Syntax
import Values

/// The fields of the row values of one statement. A type names its entry by a modifier, so the fields stay known through
/// subqueries, arrays and function calls.
package final class RowShapes: Sendable {
  package typealias Field = RecordValue.Field
  private struct Shape: Hashable {
    var fields: [Field]
    /// Empty where no field has one.
    var domains: [DeclaredType?]
  }

  private final class Listing: Sendable {
    let known = Mutex<(list: [Shape], numbers: [Shape: Int32])>(([], [:]))
  }

  private let listing: Listing
  private let catalog: CatalogSnapshot
  private let system: VirtualTables

  convenience init(_ catalog: CatalogSnapshot, _ system: VirtualTables) {
    self.init(catalog, system, Listing())
  }

  private init(_ catalog: CatalogSnapshot, _ system: VirtualTables, _ listing: Listing) {
    self.catalog = catalog
    self.system = system
    self.listing = listing
  }

  /// The same list, with the composite types of another catalog.
  package func with(_ other: CatalogSnapshot) -> RowShapes {
    other === catalog ? self : RowShapes(other, system, listing)
  }

  package func type(of fields: [Field], domains: [DeclaredType?] = []) -> SQLType {
    let shape = Shape(fields: fields, domains: domains.contains { $0 != nil } ? domains : [])
    return listing.known.withLock { known in
      if let number = known.numbers[shape] { return SQLType(.record, .shape(number)) }
      let number = Int32(known.list.count)
      known.list.append(shape)
      known.numbers[shape] = number
      return SQLType(.record, .shape(number))
    }
  }

  /// Nil for a type that is no row, or whose fields are not known.
  package func fields(of type: SQLType) -> [Field]? {
    if type.kind == .record, let object = type.composite {
      return catalog.tables[TableID(object)]?.fields ?? system.rowType(of: object)?.fields
    }
    guard type.kind == .record, case .shape(let number) = type.modifier else { return nil }
    return listing.known.withLock { Int(number) < $0.list.count ? $0.list[Int(number)].fields : nil }
  }

  /// Of a field of such rows.
  func domain(ofField place: Int, in type: SQLType) -> DeclaredType? {
    if let object = type.composite {
      return catalog.tables[TableID(object)]?.visibleColumns.dropFirst(place).first?.domain?.type
    }
    guard case .shape(let number) = type.modifier else { return nil }
    return listing.known.withLock { $0.list.dropFirst(Int(number)).first?.domains.dropFirst(place).first ?? nil }
  }

  /// Row values, and arrays of them, compare field by field without a conversion.
  /// - Throws: 42804 where two of these types hold a field in different ways.
  func requireComparable(_ types: [SQLType]) throws(SQLError) {
    let rows = types.compactMap { $0.holdsRows ? fields(of: SQLType(.record, $0.modifier)) : nil }
    for other in rows.dropFirst() {
      for (place, (first, second)) in zip(rows[0], other).enumerated() {
        try requireComparable([first.type, second.type])
        let (a, b) = (SQLType(first.type.kind), SQLType(second.type.kind))
        if a == b || a.representation == .text && b.representation == .text { continue }
        throw SQLError(
          .datatypeMismatch,
          "cannot compare dissimilar column types \(TypeCatalog.format(a)) and \(TypeCatalog.format(b)) "
            + "at record column \(place + 1)")
      }
    }
  }
}

extension SQLType {
  /// - Throws: 42883 for points and snapshots, which have neither `=` nor an order.
  func requireOrder(at location: Int?) throws(SQLError) {
    guard kind.isIncomparable, (kind.element ?? kind) != .json else { return }
    throw SQLError(
      .undefinedFunction, "could not identify an ordering operator for type \(TypeCatalog.format(self))", at: location)
  }

  package var hasShape: Bool { if case .shape = modifier { true } else { composite != nil } }
  /// Whether it is the type of rows, or of arrays of rows.
  package var holdsRows: Bool { (kind.element ?? kind) == .record }

  /// The type of a result that is made of these values: its rows have their fields, where all agree.
  package func shaped(like values: [Expression]) -> SQLType {
    guard holdsRows else { return self }
    let shapes = Set(values.map(\.type).filter(\.holdsRows).map(\.modifier))
    return SQLType(kind, shapes.count == 1 ? shapes.first ?? .none : .none)
  }
}
