import Coding
import Testing

@Suite("Records list their fields once")
struct RecordTests {
  private enum Color: UInt8, Coded {
    case red = 1
    case blue = 2
  }

  private struct Part: Record, Equatable {
    var number: Int32 = 0
    var isSpare = false

    static var blank: Self { Self() }

    mutating func code(_ coder: inout Coder) throws(CodingError) {
      try coder.field(&number)
      try coder.flags(known: 1)
      coder.flag(&isSpare, bit: 1)
    }
  }

  private struct Machine: Record, Equatable {
    var name = ""
    var serial: UInt16 = 0
    var wheels = 0
    var color = Color.red
    var isWhole = true
    var parts: [Part] = []
    var owner: String?
    var prices: [UInt16: [UInt8]] = [:]
    var year: UInt32?

    static var blank: Self { Self() }

    mutating func code(_ coder: inout Coder) throws(CodingError) {
      try coder.version(7, of: "machine")
      try coder.field(&name)
      try coder.fixed(&serial)
      try coder.varint(&wheels, in: 0...8)
      try coder.flags(known: 31)
      try coder.bits(&color, mask: 3)
      coder.flag(&isWhole, unlessBit: 4)
      try coder.field(&parts, bit: 8)
      try coder.field(&owner, bit: 16)
      try coder.field(&prices)
      if coder.hasMore(if: year != nil) { try coder.present(&year) }
      try coder.require(!name.isEmpty, "name")
    }
  }

  private let plain: [UInt8] = [7, 1, 0x61, 0, 0, 0, 1, 0]
  private let full: [UInt8] = [7, 1, 0x61, 2, 1, 4, 30, 1, 3, 1, 1, 0x62, 2, 1, 0, 2, 1, 0xff, 0xac, 2]

  @Test("One list gives the bytes of both directions")
  func bothDirections() throws {
    let machine = Machine(
      name: "a", serial: 0x0102, wheels: 4, color: .blue, isWhole: false, parts: [Part(number: -2, isSpare: true)],
      owner: "b", prices: [2: [0xff], 1: []], year: 300)
    #expect(machine.encoded() == full)
    #expect(try Machine(decoding: full) == machine)
    #expect(Machine(name: "a").encoded() == plain)
    #expect(try Machine(decoding: plain) == Machine(name: "a"))
  }

  @Test(
    "The reader refuses a wrong version, a number out of range, an unknown flag or case, and a count beyond the input",
    arguments: [(0, 8), (5, 9), (6, 33), (6, 3), (7, 100)] as [(Int, UInt8)])
  func wrongByte(place: Int, byte: UInt8) {
    var bytes = plain
    bytes[place] = byte
    #expect(throws: CodingError.self) { try Machine(decoding: bytes) }
  }

  @Test("Only the reader checks a requirement")
  func requirement() {
    let bytes = Machine().encoded()
    #expect(throws: CodingError.malformed(what: "name")) { try Machine(decoding: bytes) }
  }

  @Test("Bytes that end early are refused")
  func truncated() {
    for count in 0..<full.count - 2 {
      #expect(throws: CodingError.self) { try Machine(decoding: Array(full.prefix(count))) }
    }
  }

  @Test("Bytes behind a value are refused, unless the caller asks only for the start")
  func trailingBytes() throws {
    #expect(throws: CodingError.self) { try Color(decoding: [2, 0]) }
    #expect(try Color(decodingStartOf: [2, 0]) == .blue)
  }
}
