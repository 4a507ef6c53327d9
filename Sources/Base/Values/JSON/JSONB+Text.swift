extension JSONB.Part: CustomStringConvertible {
  /// As PostgreSQL writes it: `{"a": 1, "b": [true, null]}`.
  package var description: String {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(bodyCount + bodyCount / 4 + 24)
    write(into: &bytes)
    return String(decoding: bytes, as: UTF8.self)
  }

  /// `->>`: a string without its quotes, nil for null, and any other value as JSON.
  package var plainText: String? {
    if tag == JSONB.Tag.smallNumber, case (let integer, 0)? = number?.smallForm { return String(integer) }
    return kind == .null ? nil : string ?? description
  }

  package func write(into bytes: inout [UInt8]) { withView { $0.write(into: &bytes) } }

  fileprivate var tree: JSONValue {
    switch kind {
    case .null: .null
    case .boolean: .bool(boolean == true)
    case .number: .number(description)
    case .string: .string(string ?? "")
    case .array: .array(values.map(\.tree))
    case .object: .object(zip(names, values).map { JSONValue.Member(name: $0.string ?? "", value: $1.tree) })
    }
  }
}

extension JSONB {
  /// For functions that read all of a value, and take `json` too.
  /// - Throws: 53200.
  package func tree() throws(SQLError) -> JSONValue {
    var claim = try MemoryClaim(byteCount * MemoryLayout<JSONValue>.stride)
    defer { claim.end() }
    return root.tree
  }
}

extension JSONB.View {
  fileprivate func write(into bytes: inout [UInt8]) {
    switch kind {
    case .null: bytes.append(contentsOf: "null".utf8)
    case .boolean: bytes.append(contentsOf: tag == JSONB.Tag.true ? "true".utf8 : "false".utf8)
    case .number where tag == JSONB.Tag.largeNumber: bytes.append(contentsOf: body)
    case .number: number?.write(into: &bytes)
    case .string: JSONText.writeQuoted(body, into: &bytes)
    case .array, .object:
      bytes.append(UInt8(ascii: kind == .array ? "[" : "{"))
      var (names, isFirst) = (names, true)
      for value in values {
        if !isFirst { bytes.appendSpaced(",") }
        isFirst = false
        if let name = names.next() {
          JSONText.writeQuoted(name.body, into: &bytes)
          bytes.appendSpaced(":")
        }
        value.write(into: &bytes)
      }
      bytes.append(UInt8(ascii: kind == .array ? "]" : "}"))
    }
  }
}

extension [UInt8] {
  @inline(__always)
  fileprivate mutating func appendSpaced(_ mark: Unicode.Scalar) {
    append(UInt8(ascii: mark))
    append(UInt8(ascii: " "))
  }
}
