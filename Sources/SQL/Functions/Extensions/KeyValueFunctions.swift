import Expressions
import Values

/// The functions of `hstore`.
extension FunctionLibrary {
  mutating func defineKeyValueFunctions() {
    defineKeyLookups()
    defineStoreChanges()
    defineStoreConversions()
    for (name, operation) in [
      ("gt", ComparisonOperation.greater), ("ge", .greaterOrEqual), ("lt", .less), ("le", .lessOrEqual),
    ] {
      binary(Routine(name: "hstore_\(name)")) { a, b in .bool(operation.holds(Datum.compare(a, b))) }
    }
    binary("hstore_cmp") { a, b in .int4(Int32(Datum.compare(a, b))) }
  }

  private mutating func defineKeyLookups() {
    binary("hstore_fetchval") { (a, b) throws(SQLError) in nullable(try a.store()[try b.string()]?.value) }
    binary("hstore_exists") { (a, b) throws(SQLError) in .bool(try a.store()[try b.string()] != nil) }
    binary("hstore_defined") { (a, b) throws(SQLError) in .bool(try a.store()[try b.string()]?.value != nil) }
    binary("hstore_exists_any") { (a, b) throws(SQLError) in
      let store = try a.store()
      return .bool(try b.keys().contains { store[$0] != nil })
    }
    binary("hstore_exists_all") { (a, b) throws(SQLError) in
      let store = try a.store()
      return .bool(try b.keys().allSatisfy { store[$0] != nil })
    }
    binary("hstore_contains") { (a, b) throws(SQLError) in .bool(try a.store().contains(try b.store())) }
    binary("hstore_contained") { (a, b) throws(SQLError) in .bool(try b.store().contains(try a.store())) }
    binary("hstore_slice_to_array") { (a, b) throws(SQLError) in
      let (store, keys) = (try a.store(), try b.array())
      let values = keys.elements.map { key in nullable(key.optionalText.flatMap { store[$0]?.value }) }
      return .array(ArrayValue(values, of: .text, dimensions: keys.dimensions))
    }
    binary("hstore_slice_to_hstore") { (a, b) throws(SQLError) in
      let store = try a.store()
      return try stored(try b.keys().compactMap { store[$0] })
    }
  }

  private mutating func defineStoreChanges() {
    binary("hstore_concat") { (a, b) throws(SQLError) in try stored(try b.store().pairs + a.store().pairs) }
    binary("hstore_delete") { (a, b) throws(SQLError) in
      let key = try b.string()
      return try stored(try a.store().pairs.filter { $0.key != key })
    }
    binary("hstore_delete_array") { (a, b) throws(SQLError) in
      let keys = TextSet(try b.keys())
      return try stored(try a.store().pairs.filter { !keys.contains($0.key) })
    }
    binary("hstore_delete_hstore") { (a, b) throws(SQLError) in
      let other = try b.store()
      return try stored(try a.store().pairs.filter { !other.has($0) })
    }
    binary("hstore_from_text") { (a, b) throws(SQLError) in
      a.isNull ? .null : try stored([(try a.string(), b.optionalText)])
    }
    unary("hstore_from_array") { (a) throws(SQLError) in try KeyValueStore.value(alternating: try a.array()) }
    binary("hstore_from_arrays") { (a, b) throws(SQLError) in
      if a.isNull { return .null }
      let (keys, values) = (try a.array(), b.isNull ? nil : try b.array())
      guard keys.dimensions.count <= 1, values?.dimensions.count ?? 0 <= 1 else { throw wrongSubscripts }
      guard values?.dimensions ?? keys.dimensions == keys.dimensions else {
        throw SQLError(.arraySubscriptError, "arrays must have same bounds")
      }
      return try stored(keys: keys.elements, values?.elements ?? keys.elements.map { _ in .null })
    }
  }

  private mutating func defineStoreConversions() {
    unary("hstore_akeys") { (a) throws(SQLError) in .array(ArrayValue(try a.store().rows.map { $0[0] }, of: .text)) }
    unary("hstore_avals") { (a) throws(SQLError) in .array(ArrayValue(try a.store().rows.map { $0[1] }, of: .text)) }
    unary("hstore_to_array") { (a) throws(SQLError) in .array(ArrayValue(try a.store().rows.flatMap { $0 }, of: .text))
    }
    unary("hstore_to_matrix") { (a) throws(SQLError) in
      let rows = try a.store().rows
      let dimensions = [ArrayValue.Dimension(count: Int32(clamping: rows.count)), ArrayValue.Dimension(count: 2)]
      return .array(ArrayValue(rows.flatMap { $0 }, of: .text, dimensions: rows.isEmpty ? [] : dimensions))
    }
    for (name, columns) in [("skeys", 0..<1), ("svals", 1..<2), ("each", 0..<2)] {
      define(
        Routine(name: "hstore_\(name)"),
        .rows { (values, _, _) throws(SQLError) in
          FunctionRows(try values.argument(0).store().rows.map { Array($0[columns]) })
        })
    }
    for (ending, isLoose) in [("", false), ("_loose", true)] {
      unary(Routine(name: "hstore_to_json\(ending)")) { (a) throws(SQLError) in
        .json(try a.store().json(isLoose: isLoose))
      }
      unary(Routine(name: "hstore_to_jsonb\(ending)")) { (a) throws(SQLError) in
        .jsonb(try JSONB(parsing: try a.store().json(isLoose: isLoose)))
      }
    }
    typed("hstore_from_record") { (values, types, context) throws(SQLError) in
      let row = try RecordValue.base(try values.argument(0), of: types[0], context)
      var texts = try ValueList(capacity: row.values.count)
      for (field, value) in zip(row.fields, row.values) {
        try texts.append(value.isNull ? .null : .text(try outputText(value, field.type, context)))
      }
      return try stored(keys: row.fields.map { .text($0.name) }, texts.values)
    }
    typed("hstore_populate_record") { (values, types, context) throws(SQLError) in
      if try values.argument(1).isNull { return values[0] }
      let store = try values[1].store()
      return try RecordValue.base(values[0], of: types[0], context).replacing(as: types[0], context) {
        (field) throws(SQLError) in
        guard let pair = store[field.name] else { return nil }
        guard let text = pair.value else { return .some(.null) }
        return try TextFormat.parse(text, as: field.type, settings: context.settings, now: context.transactionTime)
      }
    }
  }
}

extension KeyValueStore {
  fileprivate var rows: [Row] { pairs.map { [.text($0.key), nullable($0.value)] } }

  fileprivate func has(_ pair: Pair) -> Bool { self[pair.key].map { $0.value == pair.value } ?? false }

}

private func nullable(_ text: String?) -> Datum { text.map { .text($0) } ?? .null }

extension Datum {

  /// The texts of an array, without its NULLs.
  fileprivate func keys() throws(SQLError) -> [String] { try array().elements.compactMap(\.optionalText) }
}
