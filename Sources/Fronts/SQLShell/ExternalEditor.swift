import Foundation
import PostgresClient

/// The user's editor, for `\e`.
enum ExternalEditor {
  /// Edits text in a file that only the user can read.
  /// - Returns: nil if the editor did not save it.
  static func edit(_ text: [UInt8], line: Int?) throws(PostgresError) -> [UInt8]? {
    var template = Array((NSTemporaryDirectory() + "/apus.edit.XXXXXX.sql").utf8CString)
    let descriptor = mkstemps(&template, 4)
    let path = String(decoding: template.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    guard descriptor >= 0 else {
      throw PostgresError(message: "could not open temporary file \"\(path)\": \(String(cString: strerror(errno)))")
    }
    defer { unlink(path) }
    let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: false)
    let isWritten = (try? file.write(contentsOf: text.isEmpty ? text : text + [UInt8(ascii: "\n")])) != nil
    // The file's time has to change also if the editor saves within the same tick of the clock.
    let past = timespec(tv_sec: time(nil) - 2, tv_nsec: 0)
    futimens(descriptor, [past, past])
    close(descriptor)
    guard isWritten else { throw PostgresError(message: "could not write temporary file \"\(path)\"") }
    return try edit(file: path, line: line)
  }

  /// - Returns: the file's text, or nil if the editor did not save it.
  static func edit(file path: String, line: Int?) throws(PostgresError) -> [UInt8]? {
    let environment = ProcessInfo.processInfo.environment
    let editor = ["PSQL_EDITOR", "EDITOR", "VISUAL"].compactMap { environment[$0] }.first { !$0.isEmpty } ?? "vi"
    let before = version(of: path)
    // The variable may hold options, so the shell splits it. The file's name is only data.
    let quoted = "'" + path.unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
    guard system("exec \(editor) \(line.map { "+\($0) " } ?? "")\(quoted)") == 0 else {
      throw PostgresError(message: "editor \"\(editor)\" failed; nothing was run")
    }
    guard version(of: path) != before else { return nil }
    guard let data = FileManager.default.contents(atPath: path) else {
      throw PostgresError(message: "\(path): the file cannot be read")
    }
    guard !data.contains(0) else { throw PostgresError(message: "\(path): the file has a NUL byte") }
    return Array(data)
  }

  private static func version(of path: String) -> [Int] {
    var status = stat()
    return stat(path, &status) == 0 ? [status.st_mtim.tv_sec, status.st_mtim.tv_nsec, status.st_size] : []
  }
}
