extension JSONB {
  /// Puts a document together from its values, in the order of a text. In an object, strings for names and their values come in turn.
  ///
  /// It notes the values on a tape and lays them out at the end, so each byte is copied twice however deep it lies. The tape has:
  ///
  /// | for | bytes |
  /// | --- | --- |
  /// | a finished value | its tag; the length of its body in one byte, or 255 and four bytes; the body |
  /// | a container that was begun here | its tag with `containerMark`; four bytes each for its end on the tape, the length of its body and its count; its entries; for an object, where the names that stay begin, in their order |
  package struct Builder {
    /// A value on the tape.
    private struct Entry {
      var tag: UInt8
      /// Of the body, or of a container's first entry.
      var start: Int
      var end: Int
      /// In the finished document.
      var bodyCount: Int
      /// Of the elements or members; nil where the body is finished.
      var count: Int?
    }

    private static var containerMark: UInt8 { 0x80 }
    private static var containerHeaderSize: Int { 13 }
    private static var longLengthMark: UInt8 { 255 }

    private let isStored: Bool
    private var tape: [UInt8] = []
    /// Where the open containers begin.
    private var open: [Int] = []
    /// Where the names of the object that is being ended begin.
    private var names: [UInt32] = []
    /// The bodies, and four bytes for each value, as PostgreSQL counts them.
    private var countedBytes = 0
    private var claim: MemoryClaim
    private var failure: SQLError?

    /// - Parameter isStored: the document was one before. Its members then keep their order, and the limits of new ones do not hold.
    package init(isStored: Bool = false) {
      self.isStored = isStored
      claim = isStored ? .exempt : MemoryClaim()
      tape.reserveCapacity(992)
    }

    var depthMax: Int { isStored ? JSONB.storedDepthMax : JSONValue.depthMax }
    /// PostgreSQL's limit, and one that keeps places on the tape within four bytes.
    private var bytesMax: Int { isStored ? Int(UInt32.max) / 5 : 0x0fff_ffff }

    private static let tooLarge = SQLError(
      .programLimitExceeded, "total size of jsonb elements exceeds the maximum of 268435455 bytes")

    // MARK: Values

    package mutating func addNull() { _ = beginValue(Tag.null, bodyCount: 0) }
    package mutating func add(_ value: Bool) { _ = beginValue(value ? Tag.true : Tag.false, bodyCount: 0) }

    package mutating func add(string: String) {
      var string = string
      string.withUTF8 { add(Tag.string, body: $0) }
    }

    /// - Parameter number: finite.
    package mutating func add(_ number: Numeric) {
      guard failure == nil else { return }
      guard number.smallForm != nil else {
        var body: [UInt8] = []
        let tag = body.appendBody(of: number)
        return body.withUnsafeBufferPointer { add(tag, body: $0) }
      }
      guard beginValue(Tag.smallNumber, bodyCount: 0) else { return }
      let start = tape.count
      _ = tape.appendBody(of: number)
      let bodyCount = tape.count - start
      tape[start - 1] = UInt8(bodyCount)
      countedBytes += bodyCount
    }

    package mutating func add(_ part: Part) { part.withBody { add(part.tag, body: $0) } }

    package mutating func add(parsing text: String) throws(SQLError) {
      var parser = JSONParser(Array(text.utf8), depthMax: depthMax, typeName: "json")
      try parser.parseDocument(into: &self)
    }

    mutating func add(_ tree: JSONValue) throws(SQLError) {
      switch tree {
      case .null: addNull()
      case .bool(let value): add(value)
      case .number(let text): add(try Numeric.parse(text))
      case .string(let text): add(string: text)
      case .array(let elements):
        beginArray()
        for element in elements { try add(element) }
        end()
      case .object(let members):
        beginObject()
        for member in members {
          add(string: member.name)
          try add(member.value)
        }
        end()
      }
    }

    mutating func add(_ tag: UInt8, body: UnsafeBufferPointer<UInt8>) {
      if beginValue(tag, bodyCount: body.count) { tape.append(contentsOf: body) }
    }

    /// Writes what stands before a body.
    /// - Returns: false once the document has failed.
    private mutating func beginValue(_ tag: UInt8, bodyCount: Int) -> Bool {
      guard admits(bodyCount) else { return false }
      tape.append(tag)
      if bodyCount < Int(Self.longLengthMark) {
        tape.append(UInt8(bodyCount))
      } else {
        tape.append(Self.longLengthMark)
        append(word: bodyCount)
      }
      return true
    }

    /// Whether one more value fits the document and the node's memory.
    private mutating func admits(_ bodyCount: Int) -> Bool {
      guard failure == nil else { return false }
      countedBytes += bodyCount + MemoryLayout<UInt32>.size
      do throws(SQLError) {
        guard countedBytes <= bytesMax else { throw Self.tooLarge }
        try claim.cover(growing: tape.count + bodyCount)
        return true
      } catch {
        failure = error
        return false
      }
    }

    // MARK: Containers

    package mutating func beginArray() { begin(Tag.array) }
    package mutating func beginObject() { begin(Tag.object) }

    private mutating func begin(_ tag: UInt8) {
      if open.isEmpty { open.reserveCapacity(4) }
      open.append(tape.count)
      if open.count > depthMax { failure = .jsonTooDeep(depthMax) }
      guard admits(0) else { return }
      tape.append(tag | Self.containerMark)
      tape.append(contentsOf: repeatElement(0, count: Self.containerHeaderSize - 1))
    }

    /// Ends the container that was begun last.
    package mutating func end() {
      let start = open.removeLast()
      guard failure == nil else { return }
      let isObject = tape[start] == Tag.object | Self.containerMark
      let first = start + Self.containerHeaderSize
      let (count, entriesSize) = isObject ? endMembers(from: first) : measureElements(from: first)
      let widthCode: UInt8 = entriesSize <= 0xff ? 0 : entriesSize <= 0xffff ? 1 : 2
      let size = entriesSize + ((1 + (isObject ? 2 * count : count)) << Int(widthCode))
      guard size <= bytesMax else {
        failure = Self.tooLarge
        return
      }
      tape[start] |= widthCode
      set(wordAt: start + 1, to: tape.count)
      set(wordAt: start + 5, to: size)
      set(wordAt: start + 9, to: count)
    }

    private func measureElements(from first: Int) -> (count: Int, size: Int) {
      var (position, count, size) = (first, 0, 0)
      while position < tape.count {
        let element = entry(at: position)
        count += 1
        size += 1 + element.bodyCount
        position = element.end
      }
      return (count, size)
    }

    /// Puts the places of the names that stay behind the members.
    private mutating func endMembers(from first: Int) -> (count: Int, size: Int) {
      var found = exchange(&names, with: [])
      found.removeAll(keepingCapacity: true)
      found.reserveCapacity(16)
      var (position, isSorted) = (first, true)
      while position < tape.count {
        let name = UInt32(position)
        let value = entry(at: position).end
        // A caller that throws may end an object behind a name.
        if value == tape.count { break }
        if isSorted, !isStored, let last = found.last { isSorted = order(last, name) < 0 }
        found.append(name)
        position = entry(at: value).end
      }
      // The sort is stable, so the last of equal names is the one that came last.
      if !isSorted { found.sort { order($0, $1) < 0 } }
      var (count, size) = (0, 0)
      for index in found.indices
      where isSorted || index == found.count - 1 || order(found[index], found[index + 1]) != 0 {
        let name = entry(at: Int(found[index]))
        count += 1
        // Each value has a tag, and no name has one.
        size += name.bodyCount + 1 + entry(at: name.end).bodyCount
        append(word: Int(found[index]))
      }
      names = found
      return (count, size)
    }

    /// Of two names, by their places on the tape.
    private func order(_ a: UInt32, _ b: UInt32) -> Int {
      let (a, b) = (entry(at: Int(a)), entry(at: Int(b)))
      return tape.withUnsafeBufferPointer {
        View.orderOfNames(
          UnsafeBufferPointer(rebasing: $0[a.start..<a.end]), UnsafeBufferPointer(rebasing: $0[b.start..<b.end]))
      }
    }

    // MARK: The tape

    @inline(__always)
    private func entry(at position: Int) -> Entry {
      let tag = tape[position]
      if tag & Self.containerMark != 0 {
        return Entry(
          tag: tag & ~Self.containerMark, start: position + Self.containerHeaderSize, end: word(at: position + 1),
          bodyCount: word(at: position + 5), count: word(at: position + 9))
      }
      let isLong = tape[position + 1] == Self.longLengthMark
      let bodyCount = isLong ? word(at: position + 2) : Int(tape[position + 1])
      let start = position + (isLong ? 6 : 2)
      return Entry(tag: tag, start: start, end: start + bodyCount, bodyCount: bodyCount)
    }

    private func word(at position: Int) -> Int {
      Int(tape.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: position, as: UInt32.self) })
    }

    private mutating func set(wordAt position: Int, to value: Int) {
      tape.withUnsafeMutableBytes { $0.storeBytes(of: UInt32(value), toByteOffset: position, as: UInt32.self) }
    }

    private mutating func append(word: Int) {
      Swift.withUnsafeBytes(of: UInt32(word)) { tape.append(contentsOf: $0) }
    }

    // MARK: Layout

    /// - Throws: 54001 where the document nests too deep, 54000 where it is too large, 53200 where the node lacks the memory.
    package func finish() throws(SQLError) -> JSONB {
      if let failure { throw failure }
      precondition(open.isEmpty, "\(open.count) containers are open")
      let root = entry(at: 0)
      precondition(root.end == tape.count, "a document has more than one value")
      var claim = claim
      try claim.cover(tape.capacity + root.bodyCount)
      defer { claim.end() }
      let bytes = [UInt8](unsafeUninitializedCapacity: 1 + root.bodyCount) { bytes, count in
        bytes[0] = root.tag
        count = 1
        writeBody(of: root, into: bytes, at: &count)
      }
      let document = JSONB(bytes: bytes)
      // Parts of other documents bring their own levels.
      if document.withView({ $0.isDeeper(than: depthMax) }) { throw .jsonTooDeep(depthMax) }
      return document
    }

    private func writeBody(of node: Entry, into bytes: UnsafeMutableBufferPointer<UInt8>, at position: inout Int) {
      guard let count = node.count else {
        tape.withUnsafeBufferPointer {
          _ = UnsafeMutableBufferPointer(rebasing: bytes[position...])
            .initialize(fromContentsOf: UnsafeBufferPointer(rebasing: $0[node.start..<node.end]))
        }
        position += node.bodyCount
        return
      }
      let (width, nameCount, start) = (1 << Int(node.tag & 3), node.tag >= Tag.object ? count : 0, position)
      func store(_ index: Int, _ value: Int) {
        for byte in 0..<width { bytes[start + index * width + byte] = UInt8(truncatingIfNeeded: value &>> (8 * byte)) }
      }
      func name(_ index: Int) -> Entry { entry(at: word(at: node.end - 4 * (nameCount - index))) }
      store(0, count)
      position += (1 + nameCount + count) * width
      let entriesStart = position
      for index in 0..<nameCount {
        writeBody(of: name(index), into: bytes, at: &position)
        store(1 + index, position - entriesStart)
      }
      var next = node.start
      for index in 0..<count {
        let value = entry(at: nameCount > 0 ? name(index).end : next)
        next = value.end
        bytes[position] = value.tag
        position += 1
        writeBody(of: value, into: bytes, at: &position)
        store(1 + nameCount + index, position - entriesStart)
      }
    }
  }
}

extension SQLError {
  package static func jsonTooDeep(_ depthMax: Int) -> SQLError {
    SQLError(.statementTooComplex, "stack depth limit exceeded", detail: "JSON nests deeper than \(depthMax) levels.")
  }
}
