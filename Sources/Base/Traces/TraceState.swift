/// The `tracestate` of W3C Trace Context: what the vendors of an application's trace note in it, such as its sampling threshold.
package struct TraceState: Hashable, Sendable {
  /// `key=value`, separated by commas.
  package private(set) var text = ""

  package static let bytesMax = 512
  private static let membersMax = 32
  private static let longMemberBytes = 128

  package init() {}

  /// Nil for what the standard calls invalid. Beyond `bytesMax` it loses members from its end, and long ones first.
  package init?(_ header: some Collection<UInt8>) {
    var members: [ArraySlice<UInt8>] = []
    var keys: Set<ArraySlice<UInt8>> = []
    for written in Array(header).split(separator: UInt8(ascii: ",")) {
      var member = written.drop(while: " \t".utf8.contains)
      while let last = member.last, " \t".utf8.contains(last) { member.removeLast() }
      if member.isEmpty { continue }
      let halves = member.split(separator: UInt8(ascii: "="), omittingEmptySubsequences: false)
      guard members.count < Self.membersMax, halves.count == 2, halves.allSatisfy({ (1...256).contains($0.count) }),
        Self.isKey(halves[0]), keys.insert(halves[0]).inserted, halves[1].allSatisfy({ $0 >= 0x20 && $0 < 0x7f })
      else { return nil }
      members.append(member)
    }
    while members.reduce(-1, { $0 + $1.count + 1 }) > Self.bytesMax {
      members.remove(at: members.lastIndex { $0.count > Self.longMemberBytes } ?? members.count - 1)
    }
    text = members.map { String(decoding: $0, as: UTF8.self) }.joined(separator: ",")
  }

  private static func isKey(_ key: ArraySlice<UInt8>) -> Bool {
    key.enumerated().allSatisfy { place, byte in
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"): true
      default: place > 0 && "_-*/@".utf8.contains(byte)
      }
    }
  }
}
