/// Names a span and its trace, as the `traceparent` of W3C Trace Context does.
package struct TraceContext: Hashable, Sendable {
  package struct TraceID: Hashable, Sendable, CustomStringConvertible {
    package var high: UInt64
    package var low: UInt64

    package var description: String {
      [high, low].map { String($0, radix: 16) }.map { String(repeating: "0", count: 16 - $0.count) + $0 }.joined()
    }

    package var bytes: [UInt8] { high.bigEndianBytes + low.bigEndianBytes }
  }

  package var trace: TraceID
  package var span: UInt64
  /// Whether the trace is recorded.
  package var isSampled: Bool
  /// Each span passes it on to its children.
  package var state = TraceState()

  init(trace: TraceID, span: UInt64, isSampled: Bool = true) {
    (self.trace, self.span, self.isSampled) = (trace, span, isSampled)
  }

  /// Reads `00-TRACE-SPAN-FLAGS`; nil for what the standard calls invalid. A later version may have more fields behind these.
  package init?(traceparent: some Collection<UInt8>) {
    let text = Array(traceparent.prefix(56))
    func number(_ digits: Range<Int>) -> UInt64? {
      var value: UInt64 = 0
      for digit in text[digits] {
        switch digit {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): value = value << 4 | UInt64(digit - UInt8(ascii: "0"))
        case UInt8(ascii: "a")...UInt8(ascii: "f"): value = value << 4 | UInt64(digit - UInt8(ascii: "a") + 10)
        default: return nil
        }
      }
      return value
    }
    let hyphen = UInt8(ascii: "-")
    guard text.count >= 55, text[2] == hyphen, text[35] == hyphen, text[52] == hyphen,
      let version = number(0..<2), version != 0xff, text.count == 55 || version > 0 && text[55] == hyphen,
      let high = number(3..<19), let low = number(19..<35), high | low != 0,
      let span = number(36..<52), span != 0, let flags = number(53..<55)
    else { return nil }
    self.init(trace: TraceID(high: high, low: low), span: span, isSampled: flags & 1 == 1)
  }

  // MARK: Between nodes

  package static let byteCount = 24

  /// Only a recorded trace travels, so the flag does not.
  package var bytes: [UInt8] { trace.bytes + span.bigEndianBytes }

  /// Reads the first `byteCount` bytes; nil where there are fewer.
  package init?(bytes: [UInt8]) {
    guard bytes.count >= Self.byteCount else { return nil }
    func number(at offset: Int) -> UInt64 { bytes[offset..<offset + 8].reduce(0) { $0 << 8 | UInt64($1) } }
    self.init(trace: TraceID(high: number(at: 0), low: number(at: 8)), span: number(at: 16))
  }

  /// `bytes`, then the state's text and a zero.
  package var bytesWithState: [UInt8] { bytes + state.text.utf8 + [0] }

  /// Takes either form off the beginning of a payload.
  package init?(takenFrom payload: inout [UInt8], hasState: Bool) {
    self.init(bytes: payload)
    var end = Self.byteCount
    if hasState {
      guard let zero = payload[end...].prefix(TraceState.bytesMax + 1).firstIndex(of: 0) else { return nil }
      state = TraceState(payload[end..<zero]) ?? state
      end = zero + 1
    }
    payload.removeFirst(end)
  }
}

extension UInt64 {
  fileprivate var bigEndianBytes: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }
}
