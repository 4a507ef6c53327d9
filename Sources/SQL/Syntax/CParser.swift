import CPGQuery
import Glibc
import Values

/// Calls libpg_query.
///
/// Its grammar keeps its stack on the heap, but it writes the tree out by recursion, with no check of depth. A tree has no
/// more levels than its text has tokens, so a long text is parsed on a stack that is sized by its tokens.
enum CParser {
  /// Up to 132 were measured.
  private static let stackBytesPerToken = 512
  /// So many take about 1 MiB of the caller's stack.
  private static let tokenCountInPlace = 8_000

  private final class Call {
    let text: [CChar]
    var result = PgQueryParseResult()

    init(_ bytes: [UInt8]) { text = bytes.map { CChar(bitPattern: $0) } + [0] }

    func run() { result = text.withUnsafeBufferPointer { pg_query_parse($0.baseAddress) } }
  }

  static func tree(of bytes: [UInt8], tokenCount: Int) throws(SQLError) -> ParseTree {
    let call = Call(bytes)
    if tokenCount <= tokenCountInPlace {
      call.run()
    } else {
      try run(call, stackBytes: tokenCount * stackBytesPerToken)
    }
    defer { pg_query_free_parse_result(call.result) }
    if let failure = call.result.error { throw error(failure.pointee, in: bytes) }
    guard let json = call.result.parse_tree,
      let tree = ParseTree(json: Array(UnsafeRawBufferPointer(start: json, count: strlen(json))), of: bytes)
    else { throw SQLError(.internalError, "the parser's tree could not be read") }
    return tree
  }

  /// The thread only lends its stack: the caller waits for it.
  private static func run(_ call: Call, stackBytes: Int) throws(SQLError) {
    var (attributes, thread) = (pthread_attr_t(), pthread_t())
    pthread_attr_init(&attributes)
    defer { pthread_attr_destroy(&attributes) }
    let body: @convention(c) (UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? = { call in
      if let call { Unmanaged<Call>.fromOpaque(call).takeUnretainedValue().run() }
      return nil
    }
    try withExtendedLifetime(call) { () throws(SQLError) in
      guard pthread_attr_setstacksize(&attributes, stackBytes) == 0,
        pthread_create(&thread, &attributes, body, Unmanaged.passUnretained(call).toOpaque()) == 0
      else { throw SQLError(.outOfMemory, "out of memory", detail: "There is no memory to parse this statement.") }
      pthread_join(thread, nil)
    }
  }

  private static func error(_ failure: PgQueryError, in bytes: [UInt8]) -> SQLError {
    let message = failure.message.map { String(cString: $0) } ?? "syntax error"
    if message.hasPrefix("memory exhausted") { return Nesting.tooDeep }
    var state: SQLState = message.hasPrefix("invalid byte") ? .characterNotInRepertoire : .syntaxError
    // The scanner's own, for `E'\u12'`.
    if message == "invalid Unicode escape", failure.filename.map({ String(cString: $0) }) == "scan.l" {
      state = "22025"
    }
    // The C parser counts characters from 1; our positions are bytes until they leave the front.
    let position = failure.cursorpos > 0 ? bytes.offset(ofCharacter: Int(failure.cursorpos)) + 1 : nil
    return SQLError(state, message, position: position)
  }
}

extension [UInt8] {
  /// Where a character of UTF-8 begins, counted from 1.
  fileprivate func offset(ofCharacter position: Int) -> Int {
    var seen = 0
    for (index, byte) in enumerated() where byte & 0xc0 != 0x80 {
      seen += 1
      if seen == position { return index }
    }
    return count
  }
}
