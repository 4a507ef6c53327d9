extension JSONB {
  /// Puts a document together from its values, in the order of a text. In an object, strings for names and their values come in turn.
  ///
  /// It notes the values first and lays them out at the end, so each byte is copied twice however deep it lies.
  package struct Builder {
    private struct Node {
      var tag: UInt8
      /// Of the body in `bodies`, or of a container's entries in `entries`.
      var start: Int
      var bodyCount: Int
      /// Nil where the body is finished.
      var entryCount: Int32?
    }

    private let isStored: Bool
    private var bodies: [UInt8] = []
    /// Those of the finished containers.
    private var entries: [Node] = []
    /// The entries of the open containers.
    private var pending: [Node] = []
    private var open: [(tag: UInt8, firstEntry: Int)] = []
    private var failure: SQLError?

    /// - Parameter isStored: the document was one before. Its members then keep their order, and the limits of new ones do not hold.
    package init(isStored: Bool = false) {
      self.isStored = isStored
      bodies.reserveCapacity(480)
      pending.reserveCapacity(24)
    }

    var depthMax: Int { isStored ? JSONB.storedDepthMax : JSONValue.depthMax }
    /// PostgreSQL's limit, and that of the layout.
    private var bytesMax: Int { isStored ? Int(UInt32.max) : 0x0fff_ffff }

    private static let tooLarge = SQLError(
      .programLimitExceeded, "total size of jsonb elements exceeds the maximum of 268435455 bytes")

    // MARK: Values

    package mutating func addNull() { finishBody(Tag.null, from: bodies.count) }
    package mutating func add(_ value: Bool) { finishBody(value ? Tag.true : Tag.false, from: bodies.count) }

    package mutating func add(string: String) {
      var string = string
      string.withUTF8 { add(Tag.string, body: $0) }
    }

    /// - Parameter number: finite.
    package mutating func add(_ number: Numeric) {
      let start = bodies.count
      if failure == nil { finishBody(bodies.appendBody(of: number), from: start) }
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
      guard failure == nil else { return }
      let start = bodies.count
      bodies.append(contentsOf: body)
      finishBody(tag, from: start)
    }

    private mutating func finishBody(_ tag: UInt8, from start: Int) {
      guard failure == nil else { return }
      pending.append(Node(tag: tag, start: start, bodyCount: bodies.count - start))
      if bodies.count + MemoryLayout<UInt32>.size * (pending.count + entries.count) > bytesMax {
        failure = Self.tooLarge
      }
    }

    // MARK: Containers

    package mutating func beginArray() { begin(Tag.array) }
    package mutating func beginObject() { begin(Tag.object) }

    private mutating func begin(_ tag: UInt8) {
      if open.isEmpty { open.reserveCapacity(4) }
      open.append((tag, pending.count))
      if open.count > depthMax { failure = .jsonTooDeep(depthMax) }
    }

    /// Ends the container that was begun last.
    package mutating func end() {
      let (tag, first) = open.removeLast()
      guard failure == nil else { return }
      let start = entries.count
      if start == 0 { entries.reserveCapacity(max(32, pending.count)) }
      if tag == Tag.object { moveMembers(from: first) } else { entries.append(contentsOf: pending[first...]) }
      pending.removeLast(pending.count - first)
      let entryCount = entries.count - start
      // Each value has a tag, and no name has one.
      var size = tag == Tag.object ? entryCount / 2 : entryCount
      for index in start..<entries.count { size += entries[index].bodyCount }
      let widthCode: UInt8 = size <= 0xff ? 0 : size <= 0xffff ? 1 : 2
      size += (1 + entryCount) << Int(widthCode)
      pending.append(Node(tag: tag | widthCode, start: start, bodyCount: size, entryCount: Int32(entryCount)))
      if size > bytesMax { failure = Self.tooLarge }
    }

    /// First the names in their order, then the values.
    private mutating func moveMembers(from first: Int) {
      let count = (pending.count - first) / 2
      var sorted = 1
      while sorted < count, isStored || order(first + 2 * sorted - 2, first + 2 * sorted) < 0 { sorted += 1 }
      if sorted >= count {
        for member in 0..<count { entries.append(pending[first + 2 * member]) }
        for member in 0..<count { entries.append(pending[first + 2 * member + 1]) }
        return
      }
      var names = Array(stride(from: first, to: first + 2 * count, by: 2))
      // The sort is stable, so the last of equal names is the one that came last.
      names.sort { order($0, $1) < 0 }
      var kept = 0
      for index in 0..<count where index == count - 1 || order(names[index], names[index + 1]) != 0 {
        names[kept] = names[index]
        kept += 1
      }
      for index in 0..<kept { entries.append(pending[names[index]]) }
      for index in 0..<kept { entries.append(pending[names[index] + 1]) }
    }

    /// Of two names, by their places in `pending`.
    private func order(_ a: Int, _ b: Int) -> Int {
      let (a, b) = (pending[a], pending[b])
      return bodies.withUnsafeBufferPointer {
        View.orderOfNames(
          UnsafeBufferPointer(rebasing: $0[a.start..<a.start + a.bodyCount]),
          UnsafeBufferPointer(rebasing: $0[b.start..<b.start + b.bodyCount]))
      }
    }

    // MARK: Layout

    /// - Throws: 54001 where the document nests too deep, 54000 where it is too large.
    package func finish() throws(SQLError) -> JSONB {
      if let failure { throw failure }
      precondition(open.isEmpty && pending.count == 1, "\(pending.count) values, in \(open.count) open containers")
      let root = pending[0]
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

    private func writeBody(of node: Node, into bytes: UnsafeMutableBufferPointer<UInt8>, at position: inout Int) {
      guard let entryCount = node.entryCount.map(Int.init) else {
        bodies.withUnsafeBufferPointer {
          _ = UnsafeMutableBufferPointer(rebasing: bytes[position...])
            .initialize(fromContentsOf: UnsafeBufferPointer(rebasing: $0[node.start..<node.start + node.bodyCount]))
        }
        position += node.bodyCount
        return
      }
      let (width, nameCount, start) = (1 << Int(node.tag & 3), node.tag >= Tag.object ? entryCount / 2 : 0, position)
      func set(_ index: Int, to value: Int) {
        for byte in 0..<width { bytes[start + index * width + byte] = UInt8(truncatingIfNeeded: value &>> (8 * byte)) }
      }
      set(0, to: entryCount - nameCount)
      position += (1 + entryCount) * width
      let entriesStart = position
      for index in 0..<entryCount {
        let entry = entries[node.start + index]
        if index >= nameCount {
          bytes[position] = entry.tag
          position += 1
        }
        writeBody(of: entry, into: bytes, at: &position)
        set(1 + index, to: position - entriesStart)
      }
    }
  }
}

extension SQLError {
  package static func jsonTooDeep(_ depthMax: Int) -> SQLError {
    SQLError(.statementTooComplex, "stack depth limit exceeded", detail: "JSON nests deeper than \(depthMax) levels.")
  }
}
