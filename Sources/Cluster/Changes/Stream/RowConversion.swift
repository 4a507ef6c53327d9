import Schema
import Values

/// Gives a row of a leaf the columns and types that the leaf has after a change of its definition.
struct RowConversion {
  /// A column whose old value would name a row for the consumer, and is none of the new type.
  typealias Misfit = (table: String, column: String)

  private let before: Leaf
  private let after: Leaf
  /// For each later column, the position of the earlier one.
  let sources: [Int?]

  init(from before: Leaf, to after: Leaf) {
    (self.before, self.after) = (before, after)
    let (old, new) = (before.root, after.root)
    let places = Self.lasting(of: old, in: new)
    sources = new.columns.enumerated().map { place, column in
      // `ATTACH` matches the columns of two tables by their names.
      let source = old.id == new.id ? places.dropFirst(place).first : old.position(ofColumnNamed: column.name)
      return source.flatMap { column.isHidden || old.columns[$0].isHidden ? nil : $0 }
    }
  }

  /// The positions of the columns that a later state of a table begins with. Names and ids do not tell: a new column may have the
  /// name of a dropped one, and a new type gives a column another id. But only a row id ever gives up its place, to a primary key.
  private static func lasting(of old: TableDescriptor, in new: TableDescriptor) -> [Int] {
    var places = Array(old.columns.indices)
    guard let rowID = old.columns.firstIndex(where: { if case .rowID? = $0.defaultValue { true } else { false } })
    else { return places }
    let successor = new.columns.dropFirst(rowID).first
    if successor?.isHidden != true || successor?.id != old.columns[rowID].id || successor?.type.kind != .uuid {
      places.remove(at: rowID)
    }
    return places
  }

  func row(_ packed: ArraySlice<UInt8>, refuse: (Misfit) -> Void) throws(SQLError) -> Row? {
    guard let old = try before.row(packed) else { return nil }
    return try after.root.columns.enumerated().map { (place, column) throws(SQLError) -> Datum in
      if column.isPartitionNumber { return after.object.partition.map { .int2($0.number) } ?? .null }
      guard let source = sources[place] else { return column.missingValue ?? .null }
      let (value, type) = (old[source], before.root.columns[source].type)
      if value.isNull || type == column.type { return value }
      let text = TextFormat.text(value, as: type, settings: before.format)
      var parsed: Datum? = type.kind == column.type.kind ? value : nil
      do throws(SQLError) {
        if parsed == nil {
          parsed = try TextFormat.parse(text, as: SQLType(column.type.kind), settings: after.format, now: 0)
        }
        if namesRows(place) { _ = try parsed?.applyingModifier(of: column.type, explicitCast: false) }
      } catch {
        // A lack of memory says nothing about the value.
        if error.state == .outOfMemory { throw error }
        if namesRows(place) { refuse((after.object.name, column.name)) }
      }
      // The text differs from any value of the new type, so the row counts as changed.
      return parsed ?? .text(text)
    }
  }

  /// Whether the consumer gets the old values of a column.
  private func namesRows(_ position: Int) -> Bool {
    guard let table = after.table, after.route?.actions.isDisjoint(with: [.update, .delete]) == false else {
      return false
    }
    return table.columns.contains { $0.position == position && ($0.isInIdentity || !table.hasIdentity) }
  }
}
