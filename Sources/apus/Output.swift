import Foundation
import SQLShell

/// All that the commands write to standard output and standard error. Names, values and messages come from other users, so a
/// control character in them appears as an escape such as `\x1B`, and no terminal obeys it. Nothing is buffered, so progress
/// also shows in a pipe.
enum Output {
  /// Writes a line for a person to standard error.
  static func complain(_ text: String) {
    try? FileHandle.standardError.write(contentsOf: Data((CellText.visible(text) + "\n").utf8))
  }

  /// Writes data for another program. A file or a pipe gets the bytes as they are, and a terminal gets escapes.
  static func write(_ data: Data) throws {
    guard isTerminal else { return try FileHandle.standardOutput.write(contentsOf: data) }
    say(String(decoding: data, as: UTF8.self), terminator: "")
  }

  static let isTerminal = isatty(STDOUT_FILENO) == 1

  /// The text with all its escapes, also for line breaks and tabs, so that a name in it cannot forge a line of a list.
  static func oneLine(_ text: String) -> String {
    CellText.visible(text).replacing("\n", with: "\\n").replacing("\t", with: "\\t")
  }
}

/// Writes text for a person. It has escapes also in a pipe, which often ends at a terminal, as with `kubectl exec` or `tee`.
func say(_ text: String, terminator: String) {
  try? FileHandle.standardOutput.write(contentsOf: Data((CellText.visible(text) + terminator).utf8))
}

func say(_ line: String) { say(line, terminator: "\n") }
