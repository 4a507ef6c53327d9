import Keys
import Schema
import Values

/// The names of the array types of one schema. As in PostgreSQL, each is its element's name behind as many underscores as make it
/// unique, cut to 63 bytes. The catalog stores none of them, so a name can change when another type is dropped.
private final class ArrayTypeNames: Sendable {
  let names: [TableID: String]

  /// No shorter name was cut: a character has up to four bytes.
  static let cutBytesMin = 60

  /// - Parameter types: by id.
  init(of types: [TableDescriptor]) {
    var (taken, names) = (Set(types.map { Array($0.name.utf8) }), [TableID: String]())
    for type in types {
      var name = type.name
      for _ in 1..<63 {
        name = "_" + name
        while name.utf8.count > 63 { name.unicodeScalars.removeLast() }
        if taken.insert(Array(name.utf8)).inserted { break }
      }
      names[type.id] = name
    }
    self.names = names
  }
}

extension CatalogSnapshot {
  func arrayTypeName(of type: TableDescriptor) -> String {
    let plain = "_" + type.name
    let mayBeTaken =
      plain.utf8.starts(with: "__".utf8) || plain.utf8.count >= ArrayTypeNames.cutBytesMin
      || relation(schema: type.schema, name: plain) != nil
    guard mayBeTaken, let schema = schema(named: type.schema) else { return plain }
    let all: ArrayTypeNames? = derived.value(for: schema.id) {
      ArrayTypeNames(of: objects(in: schema.name).filter { $0.isType || $0.hasRowType })
    }
    return all?.names[type.id] ?? plain
  }

  /// Ascending lists with all types whose array type may have a name.
  func possibleElements(ofArrayNamed name: String) -> [[TableID]] {
    let count = name.utf8.prefix { $0 == UInt8(ascii: "_") }.count
    if count == 0 { return [] }
    if name.utf8.count >= ArrayTypeNames.cutBytesMin { return [tables.values.map(\.id).sorted()] }
    return (1...count).map { tables.ids(.named(String(decoding: name.utf8.dropFirst($0), as: UTF8.self))) }
  }
}
