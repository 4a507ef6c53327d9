import Schema

/// Which rows the views and functions of a numbered database can read. Commands store no others.
///
/// The schema states it by a function that returns the number, so dumps and backups carry it.
enum RedisSchemaFormat: Int, Comparable {
  case wholeKeys = 12
  /// Chunks and origins.
  case spreadKeys = 13
  case expiringFields = 14

  static var newest: Self { .expiringFields }
  private static var name: String { "storage_format" }

  static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }

  var function: DatabaseDefinition.Function {
    ("\(Self.name)() RETURNS int LANGUAGE sql IMMUTABLE", "SELECT \(rawValue)")
  }

  init(of database: Int, in catalog: CatalogSnapshot) {
    let objects = catalog.objects(in: KeyTable.schema(of: database))
    let isStated = objects.contains { $0.function?.name == Self.name && $0.function?.body == Self.newest.function.body }
    self = isStated ? .newest : Self(ofUnnumbered: objects, DatabaseDefinition(of: database))
  }
}
