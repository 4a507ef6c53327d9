import Schema

/// The name of a relation or a function, without its schema. Any object of that name in the database may be the first on a
/// session's search path.
struct BareName: Hashable {
  var database: String
  var tag: ObjectTag

  func objects(in catalog: CatalogSnapshot) -> some Sequence<TableDescriptor> {
    catalog.tables.ids(tag).lazy.compactMap { catalog.tables[$0] }.filter { $0.bareName == self }
  }
}

extension TableDescriptor {
  /// Nil unless sessions of other nodes can read rows by it.
  var bareName: BareName? {
    let isCallable = function?.isTrigger == false
    guard isTable || partition != nil || view != nil || isCallable, TemporarySchema.processID(of: schema) == nil else {
      return nil
    }
    let end = schema.utf8.firstIndex(of: 0x1f) ?? schema.startIndex
    return BareName(database: String(schema[..<end]), tag: function.map { .function(named: $0.name) } ?? .named(name))
  }
}

extension CatalogSnapshot {
  /// What a view or a function may read or call. In a body that is a string any word may be a name, and `EXECUTE` may read any table.
  func objects(namedBy object: TableDescriptor) -> [TableDescriptor] {
    guard let function = object.function, function.dependencies == nil else {
      return object.dependencies.compactMap { tables[$0.relation] }
    }
    guard let database = object.bareName?.database else { return [] }
    let words = function.words
    if words.contains("execute") { return tables.values.filter { $0.isTable && $0.bareName?.database == database } }
    let tags: [ObjectTag] = words.flatMap { [.named($0), .function(named: $0)] }
    return tags.flatMap { BareName(database: database, tag: $0).objects(in: self) } + unnamedCalls(in: database)
  }

  /// The functions of users' operators and casts, which a body calls without naming them.
  private func unnamedCalls(in database: String) -> [TableDescriptor] {
    let ids = tables.objects(.auxiliary).compactMap { object in
      object.auxiliary?.operatorDefinition?.function ?? object.auxiliary?.castDefinition?.function
    }
    return ids.compactMap { tables[$0] }.filter { $0.bareName?.database == database }
  }
}

extension FunctionDescriptor {
  /// The words of its body in lower case, and whatever stands between two double quotes.
  fileprivate var words: Set<String> {
    let bytes = Array(body.utf8)
    let folded: [UInt8] = bytes.map { (0x41...0x5a).contains($0) ? $0 + 0x20 : $0 }
    let plain = folded.split { byte in
      switch Unicode.Scalar(byte) {
      case "a"..."z", "0"..."9", "_", "$": false
      default: byte < 0x80
      }
    }
    return Set((plain + bytes.split(separator: UInt8(ascii: "\""))).map { String(decoding: $0, as: UTF8.self) })
  }
}
