import Glibc

extension JSONB {
  /// A `Part` that does not own its bytes, so a walk through a document counts no references. It lives only within `Part.withView`.
  ///
  /// A checksum finds damage where a document is read (`init(stored:)`). Bytes that pass it and still break the layout read as null, or
  /// as an empty container. So nothing here throws, traps, reads beyond `end` or recurses without a limit.
  struct View {
    let storage: UnsafeBufferPointer<UInt8>
    /// Of the body.
    let start: Int
    let end: Int
    /// The containers around it.
    let depth: Int32
    let tag: UInt8

    @inline(__always)
    init(in storage: UnsafeBufferPointer<UInt8>, tag: UInt8, _ start: Int, _ end: Int, depth: Int32) {
      (self.storage, self.tag, self.start, self.end, self.depth) = (storage, tag, start, end, depth)
    }

    @inline(__always)
    var kind: Kind {
      switch tag {
      case Tag.false, Tag.true: .boolean
      case Tag.string: .string
      case Tag.smallNumber, Tag.largeNumber: .number
      case Tag.array...Tag.array + 2: .array
      case Tag.object...Tag.object + 2: .object
      default: .null
      }
    }

    @inline(__always)
    var isContainer: Bool { kind == .array || kind == .object }
    var bodyCount: Int { end - start }

    @inline(__always)
    var body: UnsafeBufferPointer<UInt8> { UnsafeBufferPointer(rebasing: storage[start..<end]) }
  }
}

// MARK: - Scalars

extension JSONB.View {
  private typealias Tag = JSONB.Tag

  var number: Numeric? {
    if tag == Tag.largeNumber {
      return Numeric(String(decoding: body, as: UTF8.self)).flatMap { $0.isFinite ? $0 : nil } ?? .zero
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

  func equals(_ text: UnsafeBufferPointer<UInt8>) -> Bool { tag == Tag.string && Self.orderOfNames(body, text) == 0 }

  /// Shorter names come first.
  @inline(__always)
  static func orderOfNames(_ a: UnsafeBufferPointer<UInt8>, _ b: UnsafeBufferPointer<UInt8>) -> Int {
    guard a.count == b.count, let x = a.baseAddress, let y = b.baseAddress else { return a.count - b.count }
    return Int(memcmp(x, y, a.count))
  }
}

// MARK: - Containers

extension JSONB.View {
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

  var count: Int { layout.count }

  subscript(index: Int) -> Self? {
    let layout = layout
    let place = index < 0 ? index + layout.count : index
    return kind == .array && place >= 0 && place < layout.count ? value(ofEntry: place, layout) : nil
  }

  func member(named name: UnsafeBufferPointer<UInt8>) -> Self? {
    guard kind == .object else { return nil }
    let layout = layout
    var (low, high) = (0, layout.count)
    while low < high {
      let middle = (low + high) >> 1
      let start = start(ofEntry: middle, layout)
      let end = end(ofEntry: middle, from: start, layout)
      let order = Self.orderOfNames(self.name(start, end).body, name)
      if order == 0 { return value(ofEntry: layout.count + middle, layout) }
      if order < 0 { low = middle + 1 } else { high = middle }
    }
    return nil
  }

  /// A place among the names or the values of a container. Each entry begins where the last one ended, so no bytes are read twice,
  /// whatever the ends say.
  struct Cursor {
    private let layout: Layout
    private let areNames: Bool
    private let last: Int
    private var index: Int
    private var start: Int

    @inline(__always)
    init(in container: JSONB.View, areNames: Bool) {
      (self.areNames, layout) = (areNames, container.layout)
      let nameCount = container.kind == .object ? layout.count : 0
      (index, last) = areNames ? (0, nameCount) : (nameCount, nameCount + layout.count)
      start = container.start(ofEntry: index, layout)
    }

    var countLeft: Int { last - index }

    @inline(__always)
    mutating func next(in container: JSONB.View) -> JSONB.View? {
      guard index < last else { return nil }
      let end = container.end(ofEntry: index, from: start, layout)
      defer { (index, start) = (index + 1, end) }
      return areNames ? container.name(start, end) : container.value(start, end)
    }
  }

  struct Entries: Sequence, IteratorProtocol {
    fileprivate let container: JSONB.View
    fileprivate var cursor: Cursor

    @inline(__always)
    mutating func next() -> JSONB.View? { cursor.next(in: container) }
  }

  @inline(__always)
  var values: Entries { Entries(container: self, cursor: Cursor(in: self, areNames: false)) }
  @inline(__always)
  var names: Entries { Entries(container: self, cursor: Cursor(in: self, areNames: true)) }

  /// Whether it nests more than so many levels. A level takes three bytes at least, so only large parts are looked into.
  func isDeeper(than levels: Int) -> Bool {
    isContainer && bodyCount >= 3 * levels && (levels == 0 || values.contains { $0.isDeeper(than: levels - 1) })
  }
}
