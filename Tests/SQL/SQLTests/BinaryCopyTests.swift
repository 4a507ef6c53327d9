import Foundation
import SessionState
import Sessions
import Synchronization
import Testing
import Values

/// COPY in the binary format, whose bytes are those of PostgreSQL 15.18.
@Suite struct BinaryCopyTests {
  private static let definition =
    """
    (id int PRIMARY KEY, t text, n numeric(6,2), d date, f boolean, a int[], u uuid, ts timestamptz, r int4range, \
    z timetz)
    """
  private static let rows =
    """
    (1, 'one', 1.50, '2024-02-29', true, '{1,null,3}', '00000000-0000-0000-0000-000000000001', \
    '2024-02-29 12:00+00', '[1,5)', '12:30+02'),
    (2, null, -1234.5, null, false, '{}', null, null, 'empty', null)
    """
  /// What PostgreSQL writes for `rows`.
  private static let bytes = Data(
    base64Encoded: """
      UEdDT1BZCv8NCgAAAAAAAAAAAAAKAAAABAAAAAEAAAADb25lAAAADAACAAAAAAACAAETiAAAAAQAACJ5AAAAAQEAAAAoAAAAAQAAAAEAAAAX\
      AAAAAwAAAAEAAAAEAAAAAf////8AAAAEAAAAAwAAABAAAAAAAAAAAAAAAAAAAAABAAAACAACtYLEeBAAAAAAEQIAAAAEAAAAAQAAAAQAAAAF\
      AAAADAAAAAp6NYIA///j4AAKAAAABAAAAAL/////AAAADAACAABAAAACBNITiP////8AAAABAAAAAAwAAAAAAAAAAAAAABf//////////wAA\
      AAEB////////
      """)

  @Test("COPY TO writes PostgreSQL's bytes")
  func written() async throws {
    let test = try await TestSession()
    #expect(await test.transcript("CREATE TABLE b \(Self.definition)") == "CREATE TABLE")
    #expect(await test.transcript("INSERT INTO b VALUES \(Self.rows)") == "INSERT 0 2")
    let sink = ByteSink()
    try await test.session.simpleQuery("COPY b TO STDOUT WITH (FORMAT binary)", sink: sink)
    #expect(Data(sink.bytes) == Self.bytes)
  }

  @Test("COPY FROM reads them, in pieces of any length", arguments: [1, 7, 1_000])
  func read(length: Int) async throws {
    let test = try await TestSession()
    _ = await test.transcript("CREATE TABLE b \(Self.definition)")
    let bytes = Array(try #require(Self.bytes))
    let pieces = stride(from: 0, to: bytes.count, by: length).map { Array(bytes[$0..<min($0 + length, bytes.count)]) }
    #expect(await test.transcript("COPY b FROM STDIN (FORMAT binary)", copyInput: pieces).hasSuffix("COPY 2"))
    let written = await test.transcript("TABLE b")
    _ = await test.transcript("CREATE TABLE other \(Self.definition)")
    _ = await test.transcript("INSERT INTO other VALUES \(Self.rows)")
    #expect(await test.transcript("TABLE other") == written)
  }

  @Test("What is cut off is refused")
  func cutOff() async throws {
    let test = try await TestSession()
    _ = await test.transcript("CREATE TABLE b \(Self.definition)")
    let bytes = Array(try #require(Self.bytes))
    for count in [5, 20, 60, bytes.count - 4] {
      let said = await test.transcript("COPY b FROM STDIN (FORMAT binary)", copyInput: [Array(bytes[..<count])])
      #expect(said.contains("ERROR: 22P04"), "\(count) bytes: \(said)")
    }
  }
}

/// Keeps the bytes of a COPY TO.
private final class ByteSink: ResultSink {
  private let kept = Mutex<[UInt8]>([])
  var bytes: [UInt8] { kept.withLock { $0 } }

  func columns(_ columns: [ResultColumn]) {}
  func rows(_ rows: ArraySlice<Row>, columns: [ResultColumn], settings: FormatSettings) -> Int { rows.count }
  func complete(tag: String) {}
  func emptyQuery() {}
  func notice(_ notice: SQLError, severity: NoticeSeverity) async throws(SQLError) {}
  func parameterStatus(name: String, value: String) async throws(SQLError) {}
  func copyInBegin(format: DataFormat, columnCount: Int) async throws(SQLError) {}
  func copyData() async throws(SQLError) -> [UInt8]? { nil }
  func copyOutBegin(format: DataFormat, columnCount: Int) async throws(SQLError) {}
  func copyOut(_ bytes: [UInt8], rowEnds: [Int]) async throws(SQLError) { kept.withLock { $0 += bytes } }
  func copyOutEnd() async throws(SQLError) {}
}
