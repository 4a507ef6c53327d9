import Glibc

extension JSONB {
  /// In their order.
  package enum Kind: UInt8, Sendable { case null, string, number, boolean, array, object }

  /// A value within a document, or the name of a member, read where it lies.
  ///
  /// A checksum finds damage where a document is read (`init(stored:)`). Bytes that pass it and still break the layout read as null, or
  /// as an empty container. So nothing here throws, traps or recurses without a limit.
  package struct Part: Sendable {
    private let storage: [UInt8]
    /// Of the body.
    private let start: Int
    private let end: Int
    /// The containers around it.
    private let depth: Int32
    let tag: UInt8

    @inline(__always)
    init(in storage: [UInt8], tag: UInt8, _ start: Int, _ end: Int, depth: Int32) {
      (self.storage, self.tag, self.start, self.end, self.depth) = (storage, tag, start, end, depth)
    }

    @inline(__always)
    package var kind: Kind {
      switch tag {
      case Tag.false, Tag.true: .boolean
      case Tag.string: .string
      case Tag.smallNumber, Tag.largeNumber: .number
      case Tag.array...Tag.array + 2: .array
      case Tag.object...Tag.object + 2: .object
      default: .null
      }
    }

    package var isContainer: Bool { kind == .array || kind == .object }
    var bodyCount: Int { end - start }

    @inline(__always)
    func withBody<Result>(_ read: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
      storage.withUnsafeBufferPointer { read(UnsafeBufferPointer(rebasing: $0[start..<end])) }
    }
  }
}

// MARK: - Scalars

extension JSONB.Part {
  private typealias Tag = JSONB.Tag

  package var boolean: Bool? { kind == .boolean ? tag == Tag.true : nil }
  package var string: String? { tag == Tag.string ? withBody { String(decoding: $0, as: UTF8.self) } : nil }
  /// The bytes of a string; none of another value.
  package var utf8: ArraySlice<UInt8> { tag == Tag.string ? storage[start..<end] : [] }

  package var number: Numeric? {
    if tag == Tag.largeNumber {
      return withBody { Numeric(String(decoding: $0, as: UTF8.self)) }.flatMap { $0.isFinite ? $0 : nil } ?? .zero
    }
    guard tag == Tag.smallNumber else { return nil }
    guard bodyCount >= 2 else { return .zero }
    var (coefficient, index) = (Int64(Int8(bitPattern: storage[end - 1])), end - 2)
    while index > start {
      coefficient = coefficient << 8 | Int64(storage[index])
      index -= 1
    }
    return Numeric(coefficient: coefficient, scale: Int(storage[start]))
  }

  /// Whether it is this string.
  package func equals(_ text: String) -> Bool {
    var text = text
    return tag == Tag.string && text.withUTF8 { text in withBody { Self.orderOfNames($0, text) == 0 } }
  }

  /// Shorter names come first.
  @inline(__always)
  static func orderOfNames(_ a: UnsafeBufferPointer<UInt8>, _ b: UnsafeBufferPointer<UInt8>) -> Int {
    guard a.count == b.count, let x = a.baseAddress, let y = b.baseAddress else { return a.count - b.count }
    return Int(memcmp(x, y, a.count))
  }
}

// MARK: - Containers

extension JSONB.Part {
  /// The body of a container: the count, the ends of the entries, and the entries. An object's names come before all its values.
  fileprivate struct Layout {
    var count = 0
    var width = 1
    var endsStart = 0
    var entriesStart = 0
  }

  /// That of an empty container, for a value that is none.
  @inline(__always)
  fileprivate var layout: Layout {
    guard isContainer else { return Layout() }
    let width = 1 &<< Int(tag & 3)
    guard bodyCount >= width, depth < JSONB.storedDepthMax else { return Layout() }
    let count = unsigned(at: start, width: width)
    let entriesStart = start + width + (tag >= Tag.object ? 2 * count : count) * width
    return entriesStart > end
      ? Layout() : Layout(count: count, width: width, endsStart: start + width, entriesStart: entriesStart)
  }

  @inline(__always)
  private func unsigned(at offset: Int, width: Int) -> Int {
    let low = Int(storage[offset])
    if width == 1 { return low }
    let half = low | Int(storage[offset + 1]) << 8
    return width == 2 ? half : half | Int(storage[offset + 2]) << 16 | Int(storage[offset + 3]) << 24
  }

  @inline(__always)
  fileprivate func start(ofEntry index: Int, _ layout: Layout) -> Int {
    index == 0 ? layout.entriesStart : end(ofEntry: index - 1, from: layout.entriesStart, layout)
  }

  @inline(__always)
  fileprivate func end(ofEntry index: Int, from start: Int, _ layout: Layout) -> Int {
    let offset = unsigned(at: layout.endsStart + index * layout.width, width: layout.width)
    return max(start, min(end, layout.entriesStart + offset))
  }

  @inline(__always)
  fileprivate func value(_ start: Int, _ end: Int) -> Self {
    Self(in: storage, tag: start < end ? storage[start] : Tag.null, min(start + 1, end), end, depth: depth + 1)
  }

  @inline(__always)
  fileprivate func name(_ start: Int, _ end: Int) -> Self {
    Self(in: storage, tag: Tag.string, start, end, depth: depth + 1)
  }

  @inline(__always)
  private func value(ofEntry index: Int, _ layout: Layout) -> Self {
    let start = start(ofEntry: index, layout)
    return value(start, end(ofEntry: index, from: start, layout))
  }

  /// Of its elements or members.
  package var count: Int { layout.count }

  /// From 0, or from the end below 0; nil where there is none or this is no array.
  package subscript(index: Int) -> Self? {
    let layout = layout
    let place = index < 0 ? index + layout.count : index
    return kind == .array && place >= 0 && place < layout.count ? value(ofEntry: place, layout) : nil
  }

  /// Nil where there is none or this is no object.
  package subscript(name: String) -> Self? {
    var name = name
    return name.withUTF8 { member(named: $0) }
  }

  func member(named name: UnsafeBufferPointer<UInt8>) -> Self? {
    guard kind == .object else { return nil }
    let layout = layout
    var (low, high) = (0, layout.count)
    while low < high {
      let middle = (low + high) >> 1
      let start = start(ofEntry: middle, layout)
      let end = end(ofEntry: middle, from: start, layout)
      let order = storage.withUnsafeBufferPointer {
        Self.orderOfNames(UnsafeBufferPointer(rebasing: $0[start..<end]), name)
      }
      if order == 0 { return value(ofEntry: layout.count + middle, layout) }
      if order < 0 { low = middle + 1 } else { high = middle }
    }
    return nil
  }

  /// One step of a path: a name in an object, or an index in an array.
  package subscript(step step: String) -> Self? {
    kind == .array ? Int32(pathStep: step).flatMap { self[Int($0)] } : self[step]
  }

  /// The elements of an array, or the values of an object's members.
  @inline(__always)
  package var values: Entries { Entries(of: self, areNames: false) }
  /// Those of an object's members, as strings.
  @inline(__always)
  package var names: Entries { Entries(of: self, areNames: true) }

  /// Each entry begins where the last one ended, so no bytes are read twice, whatever the ends say.
  package struct Entries: Sequence, IteratorProtocol {
    private let container: JSONB.Part
    private let layout: Layout
    private let areNames: Bool
    private let last: Int
    private var index: Int
    private var start: Int

    @inline(__always)
    fileprivate init(of container: JSONB.Part, areNames: Bool) {
      (self.container, self.areNames, layout) = (container, areNames, container.layout)
      let nameCount = container.kind == .object ? layout.count : 0
      (index, last) = areNames ? (0, nameCount) : (nameCount, nameCount + layout.count)
      start = container.start(ofEntry: index, layout)
    }

    package var underestimatedCount: Int { last - index }

    @inline(__always)
    package mutating func next() -> JSONB.Part? {
      guard index < last else { return nil }
      let end = container.end(ofEntry: index, from: start, layout)
      defer { (index, start) = (index + 1, end) }
      return areNames ? container.name(start, end) : container.value(start, end)
    }
  }

  /// Whether it nests more than so many levels. A level takes three bytes at least, so only large parts are looked into.
  func isDeeper(than levels: Int) -> Bool {
    isContainer && bodyCount >= 3 * levels && (levels == 0 || values.contains { $0.isDeeper(than: levels - 1) })
  }
}
