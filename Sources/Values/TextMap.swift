/// A text that equals another only if their bytes do.
private struct TextKey: Hashable {
  let text: String

  static func == (a: Self, b: Self) -> Bool { a.text == b.text }
}

/// A dictionary by users' names, which are compared by their bytes.
package struct TextMap<Value>: ExpressibleByDictionaryLiteral {
  private var entries: [TextKey: Value] = [:]

  package init(dictionaryLiteral elements: (String, Value)...) {
    for (key, value) in elements { self[key] = value }
  }

  package subscript(key: String) -> Value? {
    get { entries[TextKey(text: key)] }
    set { entries[TextKey(text: key)] = newValue }
  }

  package subscript(key: String, default missing: @autoclosure () -> Value) -> Value {
    get { self[key] ?? missing() }
    _modify { yield &entries[TextKey(text: key), default: missing()] }
  }

  package var count: Int { entries.count }
  package var isEmpty: Bool { entries.isEmpty }
  package var values: some Collection<Value> { entries.values }

  @discardableResult
  package mutating func removeValue(forKey key: String) -> Value? { entries.removeValue(forKey: TextKey(text: key)) }

  package mutating func removeAll(keepingCapacity: Bool = false) { entries.removeAll(keepingCapacity: keepingCapacity) }

  package func filter(_ isKept: ((key: String, value: Value)) -> Bool) -> TextMap {
    var kept = self
    kept.entries = entries.filter { isKept(($0.key.text, $0.value)) }
    return kept
  }
}

extension TextMap: Sequence {
  package func makeIterator() -> IndexingIterator<[(key: String, value: Value)]> {
    entries.map { (key: $0.key.text, value: $0.value) }.makeIterator()
  }
}

extension TextMap: Sendable where Value: Sendable {}

/// A set of users' names, which are compared by their bytes.
package struct TextSet: Hashable, Sendable, Sequence, ExpressibleByArrayLiteral {
  private var members: Set<TextKey>

  package init(_ texts: some Sequence<String>) { members = Set(texts.lazy.map { TextKey(text: $0) }) }
  package init(arrayLiteral texts: String...) { self.init(texts) }

  package var count: Int { members.count }
  package var isEmpty: Bool { members.isEmpty }

  package func contains(_ text: String) -> Bool { members.contains(TextKey(text: text)) }

  /// - Returns: whether it is new.
  @discardableResult
  package mutating func insert(_ text: String) -> Bool { members.insert(TextKey(text: text)).inserted }

  package mutating func remove(_ text: String) { members.remove(TextKey(text: text)) }
  package mutating func formUnion(_ texts: some Sequence<String>) { for text in texts { insert(text) } }

  package func makeIterator() -> IndexingIterator<[String]> { members.map(\.text).makeIterator() }
}
