import Foundation
import Histograms
import Server
import Testing

@Suite("Lines of the log, and histograms")
struct LogLineTests {
  private static let hostile = "a\n\r\u{1b}[2J\u{85}\u{2028}\" audit=login \\\u{301}"
  private let line = LogLine(
    microseconds: 1_700_000_000_000_042, level: .notice, source: "Server", message: "x\ny",
    fields: ["user": "\(hostile)", "level": "7"])

  @Test("a name forges neither a line nor a field")
  func text() {
    #expect(
      line.text(as: .text)
        == #"2023-11-14T22:13:20+0000 notice apus: level=7 user="a\n\r\u001b[2J\u0085\u2028\" audit=login \\"#
        + "\u{301}\" [Server] x\\ny\n")
  }

  @Test("JSON gives back what was logged")
  func json() throws {
    let bytes = Data(line.text(as: .json).utf8)
    #expect(bytes.count { $0 < 32 } == 1)
    #expect(
      try JSONDecoder().decode([String: String].self, from: bytes) == [
        "time": "2023-11-14T22:13:20.000042Z", "level": "notice", "source": "Server", "message": "x\ny",
        "user": Self.hostile, "field_level": "7",
      ])
  }

  @Test("a bucket includes its bound")
  func histogram() {
    var histogram = Histogram()
    #expect(histogram.quantileSeconds(0.5) == nil)
    for nanoseconds: UInt64 in [0, 16_000, 16_001, 32_000, 32_001, 1 << 60] { histogram.add(nanoseconds: nanoseconds) }
    #expect(histogram.counts.prefix(4) == [2, 2, 1, 0] && histogram.counts.last == 1)
    #expect(abs((histogram.quantileSeconds(0.5) ?? 0) - 24e-6) < 1e-12)
    #expect(histogram + histogram - histogram == histogram)
  }
}
