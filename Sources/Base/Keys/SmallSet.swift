/// A set that mostly has a few members, such as the keys of one statement.
///
/// It is public only so that other modules can specialize it.
public struct SmallSet<Element: Hashable> {
  @usableFromInline var members = SmallDictionary<Element, Void>()

  @inlinable public init() {}

  @inlinable public init(_ elements: some Sequence<Element>) {
    for element in elements { insert(element) }
  }

  @inlinable public var count: Int { members.count }
  @inlinable public var isEmpty: Bool { members.isEmpty }

  @inlinable public func contains(_ element: Element) -> Bool { members[element] != nil }

  /// - Returns: whether it is new.
  @discardableResult @inlinable
  public mutating func insert(_ element: Element) -> Bool { members.updateValue((), forKey: element) == nil }

  /// - Returns: whether it was a member.
  @discardableResult @inlinable
  public mutating func remove(_ element: Element) -> Bool { members.removeValue(forKey: element) != nil }
}

extension SmallSet: Sequence {
  public struct Iterator: IteratorProtocol {
    @usableFromInline var members: SmallDictionary<Element, Void>.Iterator

    @inlinable init(_ set: SmallSet) { members = set.members.makeIterator() }

    @inlinable public mutating func next() -> Element? { members.next()?.key }
  }

  @inlinable public func makeIterator() -> Iterator { Iterator(self) }

  @inlinable public var underestimatedCount: Int { count }
}

extension SmallSet: ExpressibleByArrayLiteral {
  @inlinable public init(arrayLiteral elements: Element...) { self.init(elements) }
}

extension SmallSet: Sendable where Element: Sendable {}
