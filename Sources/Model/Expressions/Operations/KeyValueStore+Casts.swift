import Values

/// What the casts of `hstore` share with its functions.
extension KeyValueStore {
  /// - Parameter isLoose: whether `t`, `f` and numbers go without quotes.
  package func json(isLoose: Bool) -> String {
    func shown(_ value: String?) -> String {
      guard let value else { return "null" }
      guard isLoose else { return quotedJSON(value) }
      if value == "t" || value == "f" { return value == "t" ? "true" : "false" }
      guard value.utf8.allSatisfy({ $0 > 0x20 }), case .number? = try? JSONValue.parse(value) else {
        return quotedJSON(value)
      }
      return value
    }
    return "{" + pairs.map { "\(quotedJSON($0.key)): \(shown($0.value))" }.joined(separator: ", ") + "}"
  }

  /// Of keys and values in turn, or of pairs.
  package static func value(alternating array: ArrayValue) throws(SQLError) -> Datum {
    guard array.dimensions.count <= 2 else { throw wrongSubscripts }
    if array.dimensions.count == 2, array.dimensions[1].count != 2 {
      throw SQLError(.arraySubscriptError, "array must have two columns")
    }
    guard array.elements.count.isMultiple(of: 2) else {
      throw SQLError(.arraySubscriptError, "array must have even number of elements")
    }
    let places = stride(from: 0, to: array.elements.count, by: 2)
    return try stored(keys: places.map { array.elements[$0] }, places.map { array.elements[$0 + 1] })
  }
}

extension Datum {
  package func store() throws(SQLError) -> KeyValueStore {
    guard let store = KeyValueStore(held: try byteArray()) else { throw Datum.mismatch("hstore") }
    return store
  }

  package var optionalText: String? { if case .text(let text) = self { text } else { nil } }
}

package let wrongSubscripts = SQLError(.arraySubscriptError, "wrong number of array subscripts")

package func stored(_ pairs: [KeyValueStore.Pair]) throws(SQLError) -> Datum {
  let held = KeyValueStore(pairs).held
  guard held.count <= resultBytesMax else { throw .resultTooLarge }
  return .bytes(held)
}

package func stored(keys: [Datum], _ values: [Datum]) throws(SQLError) -> Datum {
  var pairs: [KeyValueStore.Pair] = []
  for (key, value) in zip(keys, values) {
    guard let key = key.optionalText else { throw KeyValueStore.nullKey }
    pairs.append((key, value.optionalText))
  }
  return try stored(pairs)
}
