import Foundation
import LiveWorkloads
import Testing

@Suite("Files that an operator has written")
struct TextFileTests {
  private func checkSettings(savedAs encoding: String.Encoding) throws -> Program.Output {
    let directory = FileManager.default.temporaryDirectory.appending(path: "apus-text-\(UUID())")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    let file = directory.appending(path: "apus.yaml")
    try #require("\u{feff}zone: a\r\ndata_directory: \(directory.path)/data\r\n".data(using: encoding)).write(to: file)
    return try Program.run(SharedCluster.binary.path, ["start", "--check", "--config", file.path])
  }

  @Test("may begin with a byte order mark")
  func byteOrderMark() throws {
    let output = try checkSettings(savedAs: .utf8)
    #expect(output.status == 0, "\(output.text)")
  }

  @Test("are refused in UTF-16, with the cause", arguments: [String.Encoding.utf16LittleEndian, .utf16BigEndian])
  func otherEncoding(_ encoding: String.Encoding) throws {
    let output = try checkSettings(savedAs: encoding)
    #expect(output.status != 0 && output.text.contains("this is not UTF-8"), "\(output.text)")
  }
}
