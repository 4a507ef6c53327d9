import CPGQuery
import Foundation
import Synchronization
import Syntax
import Testing
import Values

/// What one version of libpg_query has answered. `Trees/N.txt` has two lines for each text: the text between `>` and `<`, then the tree or an error.
struct RecordedTrees {
  private var outputs: [String: ParserLibrary.Output] = [:]

  init(version: Int) throws {
    let lines = try String(contentsOf: Self.file(of: version), encoding: .utf8).split(separator: "\n")
    for place in stride(from: 0, to: lines.count, by: 2) {
      let (text, answer) = (String(lines[place].dropFirst().dropLast()), lines[place + 1])
      if let character = Int(answer.prefix { $0 != " " }) {
        outputs[text] = .failure(
          message: String(answer.drop { $0 != " " }.dropFirst()), file: nil, character: character)
      } else {
        outputs[text] = .tree(json: Array(answer.utf8))
      }
    }
  }

  /// A library that gives these answers.
  var library: ParserLibrary {
    ParserLibrary { [outputs] bytes in
      let text = String(decoding: bytes, as: UTF8.self)
      if let output = outputs[text] { return output }
      Issue.record("no tree is recorded for \(text)")
      return .tree(json: [])
    }
  }

  static func record(_ statements: [String], by library: ParserLibrary) throws {
    let lines = Lines()
    let recorder = ParserLibrary { bytes in
      let output = library.parse(bytes)
      let answer =
        switch output {
        case .tree(let json): String(decoding: json, as: UTF8.self)
        case .failure(let message, _, let character): "\(character) \(message)"
        }
      lines.text.withLock { $0 += ">\(String(decoding: bytes, as: UTF8.self))<\n\(answer)\n" }
      return output
    }
    for sql in statements { _ = try? SQLParser.parse(sql, in: .postgres15, by: recorder) }
    try lines.text.withLock { $0 }.write(to: file(of: library.version), atomically: true, encoding: .utf8)
  }

  private final class Lines: Sendable {
    let text = Mutex("")
  }

  private static func file(of version: Int) -> URL {
    URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Trees/\(version).txt")
  }
}

extension ParserLibrary {
  /// A shared library, beside the linked one.
  static func loaded(from path: String) throws -> ParserLibrary {
    typealias Parse = @convention(c) @Sendable (UnsafePointer<CChar>?) -> PgQueryParseResult
    typealias Free = @convention(c) @Sendable (PgQueryParseResult) -> Void
    // RTLD_DEEPBIND: both libraries have the same symbols, and each has to use its own.
    let deepBind: Int32 = 8
    let opened = dlopen(path, RTLD_NOW | deepBind)
    let handle = try #require(opened, "\(path) cannot be loaded")
    let (parseAddress, freeAddress) = (dlsym(handle, "pg_query_parse"), dlsym(handle, "pg_query_free_parse_result"))
    let parse = unsafeBitCast(try #require(parseAddress), to: Parse.self)
    let free = unsafeBitCast(try #require(freeAddress), to: Free.self)
    return ParserLibrary { call(parse, on: $0, freeingBy: free) }
  }
}
