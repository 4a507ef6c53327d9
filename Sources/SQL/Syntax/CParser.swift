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

  /// Bounds the work for a text that is parsed again for each of its subqueries.
  private static let repeatedBytesMax = 64 << 20

  private final class Call {
    let library: ParserLibrary
    let bytes: [UInt8]
    var output = ParserLibrary.Output.tree(json: [])

    init(_ library: ParserLibrary, _ bytes: [UInt8]) { (self.library, self.bytes) = (library, bytes) }

    func run() { output = library.parse(bytes) }
  }

  static func tree(
    of bytes: [UInt8], inserting insertions: [LibraryText.Insertion] = [], tokenCount: Int, by library: ParserLibrary
  ) throws(SQLError) -> ParseTree {
    var text = try library.text(for: bytes, inserting: insertions)
    var parsedBytes = 0
    while true {
      let call = Call(library, text.bytes)
      if tokenCount <= tokenCountInPlace {
        call.run()
      } else {
        try run(call, stackBytes: tokenCount * stackBytesPerToken)
      }
      switch call.output {
      case .failure(let message, let file, let character):
        // The grammar of version 15 stops at each subquery without an alias, and says where that begins.
        let offset = text.bytes.offset(ofCharacter: character)
        parsedBytes += text.bytes.count
        guard message.hasSuffix(" in FROM must have an alias"), parsedBytes <= repeatedBytesMax,
          text.addAlias(toSubqueryAt: offset)
        else { throw error(message, from: file, at: character, in: text) }
      case .tree(let json):
        guard let tree = ParseTree(json: json, of: text) else {
          throw SQLError(.internalError, "the parser's tree could not be read")
        }
        return tree
      }
    }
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

  private static func error(_ message: String, from file: String?, at character: Int, in text: LibraryText) -> SQLError
  {
    if message.hasPrefix("memory exhausted") { return Nesting.tooDeep }
    var state: SQLState = message.hasPrefix("invalid byte") ? .characterNotInRepertoire : .syntaxError
    // The scanner's own, for `E'\u12'`.
    if message == "invalid Unicode escape", file == "scan.l" { state = "22025" }
    // Version 15 leaves this one to `TreeReader`.
    if message.hasPrefix("unrecognized partitioning strategy") { state = .invalidTableDefinition }
    guard character > 0 else { return SQLError(state, message) }
    // The C parser counts characters from 1; our positions are bytes until they leave the front.
    let offset = text.bytes.offset(ofCharacter: character)
    var message = message
    if let word = text.quotedWord(at: offset), let quote = message.firstRange(of: " at or near ") {
      message = "\(message[..<quote.upperBound])\"\(word)\""
    }
    return SQLError(state, message, at: text.sourceOffset(of: offset))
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
