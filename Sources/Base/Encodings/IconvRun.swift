import Glibc

/// One run of the C library's `iconv` over some bytes.
struct IconvRun {
  private(set) var converted: [UInt8] = []
  /// From the first character on that could not be converted.
  private(set) var rest: ArraySlice<UInt8> = []
  /// Whether the rest is only the beginning of a character.
  private(set) var endsInCharacter = false

  init(_ bytes: [UInt8], from source: String, to target: String) {
    if bytes.allSatisfy({ $0 < 0x80 }) {
      converted = bytes
      return
    }
    let converter = iconv_open(target, source)
    guard Int(bitPattern: converter) != -1 else {
      rest = bytes[...]
      return
    }
    defer { iconv_close(converter) }
    var input = bytes.map { CChar(truncatingIfNeeded: $0) }
    // A byte becomes three at most.
    var output = [CChar](repeating: 0, count: 3 * bytes.count)
    var (inputLeft, outputLeft) = (input.count, output.count)
    endsInCharacter = input.withUnsafeMutableBufferPointer { input in
      output.withUnsafeMutableBufferPointer { output in
        var (from, to) = (input.baseAddress, output.baseAddress)
        return iconv(converter, &from, &inputLeft, &to, &outputLeft) == -1 && errno == EINVAL
      }
    }
    converted = output.dropLast(outputLeft).map { UInt8(truncatingIfNeeded: $0) }
    rest = bytes.suffix(inputLeft)
  }
}
