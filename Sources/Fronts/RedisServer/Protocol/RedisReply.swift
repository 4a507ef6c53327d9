import NIOCore

typealias Reply = RedisReply

/// A reply, before it is written in the client's version of the protocol.
package enum RedisReply: Sendable, Equatable {
  /// How the items of an aggregate are written. Maps and pairs hold their items in one flat list.
  package enum Shape: Int16, Sendable {
    case array, set, map, push
    /// An array of pairs in RESP3, and flat in RESP2.
    case pairs
    /// A map in RESP3, and an array of pairs in RESP2.
    case keyed
    /// No client sees it: a blocking command has found nothing. The items are its timeout and the arguments to try again with.
    case blocked
  }

  case ok
  case null
  case nullArray
  case status(String)
  case error(String)
  case integer(Int)
  case double(Double)
  /// A double that is written with up to 17 decimals.
  case coordinate(Double)
  case bulk([UInt8])
  case aggregate(Shape, [RedisReply])

  static func array(_ items: [Reply]) -> Reply { .aggregate(.array, items) }
  static func map(_ items: [Reply]) -> Reply { .aggregate(.map, items) }
  static func text(_ text: String) -> Reply { .bulk(Bytes(text: text)) }
  static func flag(_ isSet: Bool) -> Reply { .integer(isSet ? 1 : 0) }
  static func optional(_ value: Bytes?) -> Reply { if let value { .bulk(value) } else { .null } }
  static func bulks(_ values: [Bytes], as shape: Shape = .array) -> Reply { .aggregate(shape, values.map(Reply.bulk)) }

  var isError: Bool { if case .error = self { true } else { false } }
  var isBlocked: Bool { if case .aggregate(.blocked, _) = self { true } else { false } }

  /// About what it takes in memory.
  var byteCount: Int {
    switch self {
    case .bulk(let bytes): bytes.count + 16
    case .aggregate(_, let items): items.reduce(16) { $0 + $1.byteCount }
    case .ok, .null, .nullArray, .status, .error, .integer, .double, .coordinate: 16
    }
  }
}

extension ByteBuffer {
  package mutating func write(_ reply: RedisReply, isRESP3: Bool) {
    switch reply {
    case .ok: writeStaticString("+OK\r\n")
    case .null: writeStaticString(isRESP3 ? "_\r\n" : "$-1\r\n")
    case .nullArray: writeStaticString(isRESP3 ? "_\r\n" : "*-1\r\n")
    case .status(let text): write(line: Bytes(text: text), after: "+")
    case .error(let text): write(line: Bytes(text: text), after: "-")
    case .integer(let number): write(number, after: ":")
    case .double(let number):
      if isRESP3 { write(line: Numbers.text(number), after: ",") } else { write(bulk: Numbers.text(number)) }
    case .coordinate(let number):
      let text = Numbers.coordinateText(number)
      if isRESP3 { write(line: text, after: ",") } else { write(bulk: text) }
    case .bulk(let bytes): write(bulk: bytes)
    case .aggregate(let shape, let items): write(items, as: shape, isRESP3: isRESP3)
    }
  }

  private mutating func write(_ items: [Reply], as shape: Reply.Shape, isRESP3: Bool) {
    let isNested = shape == (isRESP3 ? .pairs : .keyed)
    switch shape {
    case _ where isNested: write(items.count / 2, after: "*")
    case .map where isRESP3, .keyed: write(items.count / 2, after: "%")
    case .set where isRESP3: write(items.count, after: "~")
    case .push where isRESP3: write(items.count, after: ">")
    case .array, .set, .map, .push, .pairs, .blocked: write(items.count, after: "*")
    }
    for place in items.indices {
      if isNested, place % 2 == 0 { writeStaticString("*2\r\n") }
      write(items[place], isRESP3: isRESP3)
    }
  }

  private mutating func write(bulk bytes: Bytes) {
    write(bytes.count, after: "$")
    bytes.withUnsafeBytes { _ = writeBytes($0) }
    writeStaticString("\r\n")
  }

  private mutating func write(_ number: Int, after mark: StaticString) {
    writeWithUnsafeMutableBytes(minimumWritableBytes: 24) { line in
      var (rest, end) = (number.magnitude, number < 0 ? 2 : 1)
      repeat { (rest, end) = (rest / 10, end + 1) } while rest > 0
      (line[0], line[1], line[end], line[end + 1]) = (mark.utf8Start[0], UInt8(ascii: "-"), 13, 10)
      rest = number.magnitude
      for place in ((number < 0 ? 2 : 1)..<end).reversed() { (line[place], rest) = (48 + UInt8(rest % 10), rest / 10) }
      return end + 2
    }
  }

  /// A line end within the text would end the reply early.
  private mutating func write(line: Bytes, after mark: StaticString) {
    writeStaticString(mark)
    writeBytes(line.map { $0 == "\r" || $0 == "\n" ? 32 : $0 })
    writeStaticString("\r\n")
  }
}
