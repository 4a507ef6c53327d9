extension JSONB {
  /// In their order.
  package enum Kind: UInt8, Sendable { case null, string, number, boolean, array, object }

  /// A value within a document, or the name of a member, read where it lies. It keeps the document alive, and `View` reads the layout.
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
    func withView<Result>(_ read: (View) -> Result) -> Result {
      storage.withUnsafeBufferPointer { read(View(in: $0, tag: tag, start, end, depth: depth)) }
    }

    /// Another part of the same document.
    @inline(__always)
    fileprivate func part(_ find: (View) -> View?) -> Part? {
      withView { find($0).map { Part(in: storage, tag: $0.tag, $0.start, $0.end, depth: $0.depth) } }
    }

    @inline(__always)
    func withBody<Result>(_ read: (UnsafeBufferPointer<UInt8>) -> Result) -> Result { withView { read($0.body) } }

    package var kind: Kind { withView { $0.kind } }
    package var isContainer: Bool { withView { $0.isContainer } }
    var bodyCount: Int { end - start }
  }

  @inline(__always)
  func withView<Result>(_ read: (View) -> Result) -> Result {
    bytes.withUnsafeBufferPointer { read(View(in: $0, tag: $0[0], 1, $0.count, depth: 0)) }
  }
}

// MARK: - Scalars

extension JSONB.Part {
  private typealias Tag = JSONB.Tag

  package var boolean: Bool? { kind == .boolean ? tag == Tag.true : nil }
  package var string: String? { tag == Tag.string ? withBody { String(decoding: $0, as: UTF8.self) } : nil }
  /// The bytes of a string; none of another value.
  package var utf8: ArraySlice<UInt8> { tag == Tag.string ? storage[start..<end] : [] }
  package var number: Numeric? { withView { $0.number } }

  /// Whether it is this string.
  package func equals(_ text: String) -> Bool {
    var text = text
    return text.withUTF8 { text in withView { $0.equals(text) } }
  }
}

// MARK: - Containers

extension JSONB.Part {
  /// Of its elements or members.
  package var count: Int { withView { $0.count } }

  /// From 0, or from the end below 0; nil where there is none or this is no array.
  package subscript(index: Int) -> Self? { part { $0[index] } }

  /// Nil where there is none or this is no object.
  package subscript(name: String) -> Self? {
    var name = name
    return part { view in name.withUTF8 { view.member(named: $0) } }
  }

  /// One step of a path: a name in an object, or an index in an array.
  package subscript(step step: String) -> Self? {
    kind == .array ? Int32(pathStep: step).flatMap { self[Int($0)] } : self[step]
  }

  /// The elements of an array, or the values of an object's members.
  package var values: Entries { Entries(of: self, areNames: false) }
  /// Those of an object's members, as strings.
  package var names: Entries { Entries(of: self, areNames: true) }

  package struct Entries: Sequence, IteratorProtocol {
    private let container: JSONB.Part
    private var cursor: JSONB.View.Cursor

    fileprivate init(of container: JSONB.Part, areNames: Bool) {
      (self.container, cursor) = (container, container.withView { .init(in: $0, areNames: areNames) })
    }

    package var underestimatedCount: Int { cursor.countLeft }

    package mutating func next() -> JSONB.Part? { container.part { cursor.next(in: $0) } }
  }
}
