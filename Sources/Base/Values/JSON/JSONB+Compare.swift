extension JSONB {
  /// PostgreSQL's order: object > array > boolean > number > string > null; more members or elements are greater, then
  /// member by member.
  package static func compare(_ a: JSONB, _ b: JSONB) -> Int {
    a.withView { a in b.withView { compare(a, $0) } }
  }

  private static func compare(_ a: View, _ b: View) -> Int {
    // PostgreSQL holds a top-level scalar as an array of one, so the empty array, with fewer elements, is below it.
    if a.kind == .array, !b.isContainer, a.count == 0 { return -1 }
    if b.kind == .array, !a.isContainer, b.count == 0 { return 1 }
    return a.order(b)
  }

  /// `@>` (PostgreSQL manual, 8.14.3).
  /// - Parameter isCanceled: ends a long search early, with a result that means nothing.
  package func contains(_ other: JSONB, isCanceled: () -> Bool = { false }) -> Bool {
    withView { own in
      // An array may hold a scalar that stands by itself, at the top only.
      other.withView {
        own.kind == .array && !$0.isContainer
          ? own.hasElement(containing: $0, isCanceled) : own.contains($0, isCanceled)
      }
    }
  }

  /// `?`: whether a text is the name of a member, an element, or the value itself.
  package func has(_ text: String) -> Bool {
    var text = text
    return text.withUTF8 { text in
      withView { root in
        switch root.kind {
        case .object: root.member(named: text) != nil
        case .array: root.values.contains { $0.equals(text) }
        case .null, .string, .number, .boolean: root.equals(text)
        }
      }
    }
  }
}

extension JSONB.Part {
  /// −1, 0 or 1.
  package func order(_ other: Self) -> Int { withView { own in other.withView { own.order($0) } } }
}

extension JSONB.View {
  fileprivate func order(_ other: Self) -> Int {
    guard kind == other.kind else { return kind.rawValue < other.kind.rawValue ? -1 : 1 }
    switch kind {
    case .null: return 0
    case .boolean: return (Int(tag) - Int(other.tag)).signum()
    case .number: return Numeric.compare(number ?? .zero, other.number ?? .zero)
    case .string: return Datum.orderBytes(UnsafeRawBufferPointer(body), UnsafeRawBufferPointer(other.body))
    case .array, .object:
      guard count == other.count else { return count < other.count ? -1 : 1 }
      if hasBytes(of: other) { return 0 }
      var (names, otherNames, otherValues) = (names, other.names, other.values)
      for value in values {
        if let name = names.next(), let order = otherNames.next().map(name.order), order != 0 { return order }
        if let order = otherValues.next().map(value.order), order != 0 { return order }
      }
      return 0
    }
  }

  @inline(__always)
  private func hasBytes(of other: Self) -> Bool {
    tag == other.tag && Self.orderOfNames(body, other.body) == 0
  }

  fileprivate func contains(_ other: Self, _ isCanceled: () -> Bool) -> Bool {
    guard kind == other.kind else { return false }
    switch kind {
    case .null, .boolean, .string: return hasBytes(of: other)
    case .number: return number == other.number
    case .array:
      guard min(count, other.count) > 64 else {
        return other.values.allSatisfy { hasElement(containing: $0, isCanceled) }
      }
      // Long arrays find equal elements by their hashes, so that they do not take quadratic time.
      func code(of value: Self) -> Int {
        var hasher = Hasher()
        value.hash(into: &hasher)
        return hasher.finalize()
      }
      let wanted = Set(other.values.lazy.map(code))
      var known: [Int: Self] = [:]
      for value in values {
        let own = code(of: value)
        if wanted.contains(own) { known[own] = value }
      }
      return other.values.allSatisfy {
        known[code(of: $0)]?.contains($0, isCanceled) == true || hasElement(containing: $0, isCanceled)
      }
    case .object:
      var names = other.names
      for wanted in other.values {
        guard let name = names.next(), let value = member(named: name.body), value.contains(wanted, isCanceled) else {
          return false
        }
      }
      return true
    }
  }

  fileprivate func hasElement(containing wanted: Self, _ isCanceled: () -> Bool) -> Bool {
    let isLong = bodyCount > 1_024
    for element in values {
      // Each container may be a search of its own.
      if isLong, element.isContainer, isCanceled() { return false }
      if element.contains(wanted, isCanceled) { return true }
    }
    return false
  }

  /// Values that compare equal (`1.0` and `1.00`) hash alike.
  func hash(into hasher: inout Hasher) {
    switch kind {
    case .null: hasher.combine(UInt8(0))
    case .boolean: hasher.combine(tag)
    case .number: hasher.combine(number)
    case .string:
      hasher.combine(bytes: UnsafeRawBufferPointer(body))
      hasher.combine(UInt8(0xff))
    case .array, .object:
      hasher.combine(count)
      for name in names { name.hash(into: &hasher) }
      for value in values { value.hash(into: &hasher) }
    }
  }
}
