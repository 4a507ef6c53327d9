/// A dictionary that mostly has a few entries, such as the relations of one transaction. It searches these in a list, which costs a
/// fraction of a hash table. Its entries have no order.
///
/// It is public only so that other modules can specialize it.
public struct SmallDictionary<Key: Hashable, Value> {
  public typealias Element = (key: Key, value: Value)

  /// With up to `fewMax` entries: the first one, which needs no allocation, and the others. Beyond that, `many` has all.
  @usableFromInline var head: Element?
  @usableFromInline var few: [Element] = []
  @usableFromInline var many = [Key: Value]()

  @inlinable static var fewMax: Int { 8 }

  @inlinable public init() {}

  @inlinable public var count: Int { head == nil ? many.count : 1 + few.count }
  @inlinable public var isEmpty: Bool { head == nil && many.isEmpty }

  @inlinable public subscript(key: Key) -> Value? {
    get {
      guard let head else { return many.isEmpty ? nil : many[key] }
      return head.key == key ? head.value : place(of: key).map { few[$0].value }
    }
    set {
      if let newValue { updateValue(newValue, forKey: key) } else { removeValue(forKey: key) }
    }
    _modify {
      var value = removeValue(forKey: key)
      defer { if let value { add(value, for: key) } }
      yield &value
    }
  }

  @inlinable public subscript(key: Key, default missing: @autoclosure () -> Value) -> Value { self[key] ?? missing() }

  /// Changes a value in its place. A subscript's accessor would allocate a frame for that.
  @inlinable @inline(__always)
  public mutating func change(_ key: Key, default missing: @autoclosure () -> Value, _ body: (inout Value) -> Void) {
    guard many.isEmpty else { return body(&many[key, default: missing()]) }
    if head?.key == key, var entry = head.take() {
      body(&entry.value)
      head = entry
    } else if let place = place(of: key) {
      body(&few[place].value)
    } else {
      var value = missing()
      body(&value)
      add(value, for: key)
    }
  }

  /// - Returns: the value that the key had.
  @discardableResult @inlinable
  public mutating func updateValue(_ value: Value, forKey key: Key) -> Value? {
    guard many.isEmpty else { return many.updateValue(value, forKey: key) }
    if head?.key == key { return exchange(&head, with: (key, value))?.value }
    if let place = place(of: key) { return exchange(&few[place].value, with: value) }
    add(value, for: key)
    return nil
  }

  @discardableResult @inlinable
  public mutating func removeValue(forKey key: Key) -> Value? {
    guard many.isEmpty else { return many.removeValue(forKey: key) }
    if head?.key == key { return exchange(&head, with: few.popLast())?.value }
    guard let place = place(of: key) else { return nil }
    few.swapAt(place, few.count - 1)
    return few.removeLast().value
  }

  @inlinable public mutating func removeAll(where isRemoved: (Element) -> Bool) {
    guard many.isEmpty else { return many = many.filter { !isRemoved($0) } }
    if !few.isEmpty { few.removeAll(where: isRemoved) }
    if head.map(isRemoved) == true { head = few.popLast() }
  }

  /// In `few`.
  @inlinable func place(of key: Key) -> Int? {
    let entries = few.span
    for place in entries.indices where entries[place].key == key { return place }
    return nil
  }

  /// - Precondition: the key has no value.
  @inlinable mutating func add(_ value: Value, for key: Key) {
    if isEmpty { return head = (key, value) }
    if few.count == Self.fewMax - 1, let entry = head.take() {
      many.reserveCapacity(2 * Self.fewMax)
      many[entry.key] = entry.value
      for entry in exchange(&few, with: []) { many[entry.key] = entry.value }
    }
    guard many.isEmpty else { return many[key] = value }
    if few.capacity == 0 { few.reserveCapacity(Self.fewMax - 1) }
    few.append((key, value))
  }
}

extension SmallDictionary: Sequence {
  public struct Iterator: IteratorProtocol {
    @usableFromInline var head: (key: Key, value: Value)?
    @usableFromInline var few: IndexingIterator<[(key: Key, value: Value)]>
    @usableFromInline var many: Dictionary<Key, Value>.Iterator?

    @inlinable init(_ dictionary: SmallDictionary) {
      head = dictionary.head
      few = dictionary.few.makeIterator()
      many = dictionary.many.isEmpty ? nil : dictionary.many.makeIterator()
    }

    @inlinable public mutating func next() -> (key: Key, value: Value)? { head.take() ?? few.next() ?? many?.next() }
  }

  @inlinable public func makeIterator() -> Iterator { Iterator(self) }
  @inlinable public var underestimatedCount: Int { count }
}

extension SmallDictionary: ExpressibleByDictionaryLiteral {
  @inlinable public init(dictionaryLiteral entries: (Key, Value)...) {
    for (key, value) in entries { self[key] = value }
  }
}

extension SmallDictionary: Sendable where Key: Sendable, Value: Sendable {}
