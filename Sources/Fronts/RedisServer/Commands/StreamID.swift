struct StreamID: Comparable, Hashable {
  var time: UInt64
  var sequence: UInt64

  static var zero: Self { Self(time: 0, sequence: 0) }
  static var last: Self { Self(time: .max, sequence: .max) }
  static var invalid: CommandError { CommandError("Invalid stream ID specified as stream command argument") }

  static func < (a: Self, b: Self) -> Bool { (a.time, a.sequence) < (b.time, b.sequence) }

  var next: Self? {
    if sequence < .max { return Self(time: time, sequence: sequence + 1) }
    return time < .max ? Self(time: time + 1, sequence: 0) : nil
  }

  var previous: Self? {
    if sequence > 0 { return Self(time: time, sequence: sequence - 1) }
    return time > 0 ? Self(time: time - 1, sequence: .max) : nil
  }

  var text: Bytes { Bytes(text: "\(time)-\(sequence)") }

  /// An integer that sorts as `time` does.
  var order: Int { Int(truncatingIfNeeded: time) ^ .min }

  var stored: Bytes {
    var bytes: Bytes = []
    bytes.append(bigEndian: time)
    bytes.append(bigEndian: sequence)
    return bytes
  }

  var memberID: Bytes { [1] + stored }
}

extension StreamID {
  /// - Parameter sequence: for an id that names only a time.
  init(_ text: Bytes, sequence: UInt64 = 0) throws {
    let parts = text.split(separator: UInt8(ascii: "-"), maxSplits: 1, omittingEmptySubsequences: false)
    let numbers = text.count > 127 ? [] : parts.compactMap { UInt64(Bytes($0).text) }
    guard numbers.count == parts.count else { throw Self.invalid }
    self.init(time: numbers[0], sequence: numbers.count == 2 ? numbers[1] : sequence)
  }

  /// `-` or `+`.
  init?(end text: Bytes) {
    if text.isKeyword("-") { self = .zero } else if text.isKeyword("+") { self = .last } else { return nil }
  }

  /// The first or the last id of a range.
  init(bound text: Bytes, isEnd: Bool) throws {
    let isOpen = text.count > 1 && text[0] == "("
    let id = try Self(end: text) ?? Self(isOpen ? Bytes(text.dropFirst()) : text, sequence: isEnd ? .max : 0)
    guard let bound = isOpen ? (isEnd ? id.previous : id.next) : id else {
      throw CommandError("invalid \(isEnd ? "end" : "start") ID for the interval")
    }
    self = bound
  }

  init(stored bytes: Bytes, at offset: Int) {
    self.init(time: bytes.bigEndian(at: offset), sequence: bytes.bigEndian(at: offset + 8))
  }

  init(of entry: Member) { self.init(stored: entry.id, at: 1) }
}
