import Schema
import Subscriptions
import Testing
import Values

@Suite("The messages of pgoutput")
struct StreamMessageTests {
  /// Letters stand for themselves, and `#` begins hexadecimal bytes.
  private static func bytes(_ text: String) -> [UInt8] {
    text.split(separator: " ").flatMap { word -> [UInt8] in
      guard word.hasPrefix("#") else { return Array(word.utf8) }
      let digits = word.dropFirst().compactMap(\.hexDigitValue)
      return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] * 16 + digits[$0 + 1]) }
    }
  }

  private static let header = "w #0000000000000001 #0000000000000002 #0000000000000003 "
  private static let one = Field.text([0x31])
  private static let relation = SourceRelation(
    id: 7, name: TableName(schema: "s", name: "ä"), isFull: true,
    columns: [.init(name: "k", type: 23, isInIdentity: true), .init(name: "v", type: 25, isInIdentity: false)])

  private static let samples: [(String, StreamMessage)] = [
    (
      "k #0000000100000002 #ffffffffffffffff #01",
      .keepalive(StreamPosition(0x1_0000_0002), time: -1, wantsAnswer: true)
    ),
    (header + "B #0000000000000010 #0000000000000004 #00000005", .begin(commit: StreamPosition(16))),
    (header + "C #00 #0000000000000010 #0000000000000020 #0000000000000004", .commit(end: StreamPosition(32), time: 3)),
    (
      header + "R #00000007 s #00 ä #00 f #0002 #01 k #00 #00000017 #ffffffff #00 v #00 #00000019 #ffffffff",
      .relation(relation)
    ),
    (header + "I #00000007 N #0003 t #00000001 1 n b #00000000", .insert(7, new: [one, .null, .binary([])])),
    (header + "U #00000007 N #0002 t #00000001 1 u", .update(7, old: nil, new: [one, .unchanged])),
    (header + "U #00000007 K #0001 n N #0001 t #00000001 1", .update(7, old: [.null], new: [one])),
    (header + "D #00000007 O #0001 t #00000001 1", .delete(7, old: [one])),
    (header + "T #00000002 #03 #00000007 #00000008", .truncate([7, 8], restartsIdentity: true)),
  ]

  private func isRefused(_ bytes: [UInt8]) -> Bool {
    do throws(SQLError) { _ = try StreamMessage(bytes) } catch { return error.state == .protocolViolation }
    return false
  }

  @Test("are read whole, and refused with a byte more or less")
  func whole() throws {
    for (text, expected) in Self.samples {
      let bytes = Self.bytes(text)
      #expect(try StreamMessage(bytes) == expected)
      #expect(isRefused(bytes + [0]) && bytes.indices.allSatisfy { isRefused(Array(bytes[..<$0])) }, "\(text)")
    }
    #expect(try StreamMessage(Self.bytes(Self.header + "Y #00004000 s #00 mood #00")) == nil)
  }

  @Test(
    "are refused where they make no sense",
    arguments: [
      "x", "S #00000001 #01", "I #00000007 K #0000", "D #00000007 N #0000", "I #00000007 N #0001 x",
      "I #00000007 N #0001 t #ffffffff 1", "T #ffffffff #00 #00000007",
    ])
  func malformed(_ text: String) { #expect(isRefused(Self.bytes(text)) && isRefused(Self.bytes(Self.header + text))) }

  @Test("never stop the program, whichever byte is damaged")
  func damaged() {
    for bytes in Self.samples.map({ Self.bytes($0.0) }) {
      for place in bytes.indices {
        for byte in [0, 0x7f, 0xff] + Array("NKOntb".utf8) {
          var copy = bytes
          copy[place] = byte
          _ = try? StreamMessage(copy)
        }
      }
    }
  }
}
