import CPGQuery
import Glibc
import Values

/// A libpg_query: the one that the program is linked with, or another one that a test compares with it.
package struct ParserLibrary: Sendable {
  package enum Output: Sendable {
    case tree(json: [UInt8])
    /// `character` counts from 1, and is 0 where the error has no position.
    case failure(message: String, file: String?, character: Int)
  }

  /// The versions whose trees `TreeReader` knows. `CPGQuery/shim.h` refuses the others when Apus is built.
  package static let knownVersions = 15...17
  package static let linked = ParserLibrary { call(pg_query_parse, on: $0, freeingBy: pg_query_free_parse_result) }

  /// The major version of the PostgreSQL whose grammar it has, as its trees say.
  package let version: Int
  package let parse: @Sendable ([UInt8]) -> Output

  package init(parse: @escaping @Sendable ([UInt8]) -> Output) {
    self.parse = parse
    if case .tree(let json) = parse([]), let tree = ParseTree(json: json, of: LibraryText([], inserting: [])) {
      version = tree.root.int("version") / 10_000
    } else {
      version = 0
    }
  }

  /// What the library has to get for this text, so that it reads it as version 15 does.
  /// - Throws: 0A000 for a library of an unknown version.
  func text(for source: [UInt8], inserting insertions: [LibraryText.Insertion]) throws(SQLError) -> LibraryText {
    let known = Self.knownVersions
    guard known.contains(version) else {
      throw .unsupported(
        "libpg_query \(version)", hint: "Run Apus with a version from \(known.lowerBound) to \(known.upperBound).")
    }
    if version == 15 { return LibraryText(source, inserting: insertions) }
    return try LibraryText(hidingLaterSyntaxOf: source, inserting: insertions)
  }

  /// Calls a library's `pg_query_parse` and `pg_query_free_parse_result`.
  package static func call(
    _ parse: (UnsafePointer<CChar>?) -> PgQueryParseResult, on bytes: [UInt8],
    freeingBy free: (PgQueryParseResult) -> Void
  ) -> Output {
    let text = bytes.map { CChar(bitPattern: $0) } + [0]
    let result = text.withUnsafeBufferPointer { parse($0.baseAddress) }
    defer { free(result) }
    if let failure = result.error?.pointee {
      return .failure(
        message: failure.message.map { String(cString: $0) } ?? "syntax error",
        file: failure.filename.map { String(cString: $0) }, character: Int(failure.cursorpos))
    }
    guard let json = result.parse_tree else { return .tree(json: []) }
    return .tree(json: Array(UnsafeRawBufferPointer(start: json, count: strlen(json))))
  }
}
