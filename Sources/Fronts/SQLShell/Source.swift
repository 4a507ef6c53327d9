import Foundation

/// Where lines come from, a file or a terminal, and what they have left open.
final class Source {
  let name: String
  var scanner = StatementScanner()
  var branches = Branches()
  /// The scanner as it was when the branch began that is being skipped.
  var beforeSkipping = StatementScanner()
  private(set) var lineNumber = 0
  /// Why the input has ended early.
  private(set) var failure: String?
  /// Whether a line with `\.` ends COPY data. It does not in the file of a `\copy`, which holds nothing else.
  let holdsStatements: Bool
  let editor: LineEditor?
  private let file: FileHandle?
  private var buffer: ArraySlice<UInt8> = []

  init(name: String, file: FileHandle, holdsStatements: Bool = true) {
    (self.name, self.file, self.holdsStatements, editor) = (name, file, holdsStatements, nil)
  }

  init(editor: LineEditor) {
    (name, file, holdsStatements, self.editor) = ("", nil, true, editor)
  }

  /// The next line with its newline, which the last one may lack.
  func nextLine() -> [UInt8]? {
    if let editor {
      switch editor.readLine(prompt: ">> ") {
      case .text(let line): return Array(line.utf8) + [UInt8(ascii: "\n")]
      case .interrupted: failure = "canceled by user"
      case .end: failure = nil
      }
      return nil
    }
    var line: [UInt8] = []
    while line.last != UInt8(ascii: "\n"), !buffer.isEmpty || fill() {
      let end = buffer.firstIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? buffer.endIndex
      line += buffer[..<end]
      buffer = buffer[end...]
    }
    if line.isEmpty { return nil }
    lineNumber += 1
    return line
  }

  /// Takes what is there: the writer of a pipe may wait for an answer before it sends more.
  private func fill() -> Bool {
    guard let file else { return false }
    var bytes = [UInt8](repeating: 0, count: 1 << 16)
    var count: Int
    repeat { count = read(file.fileDescriptor, &bytes, 1 << 16) } while count < 0 && errno == EINTR
    if count < 0 { failure = String(cString: strerror(errno)) }
    buffer = bytes.prefix(max(0, count))
    return count > 0
  }
}

/// The `\if` blocks that are open, the innermost last.
struct Branches {
  private enum State { case running, searching, done }
  private var blocks: [(state: State, hasElse: Bool)] = []

  var isEmpty: Bool { blocks.isEmpty }
  /// Whether statements run here.
  var isActive: Bool { blocks.last?.state ?? .running == .running }

  /// Obeys `\if`, `\elif`, `\else` or `\endif`.
  /// - Returns: false where the command is out of place.
  mutating func step(_ command: String, condition: () -> Bool) -> Bool {
    if command == "\\if" {
      let state: State = !isActive ? .done : condition() ? .running : .searching
      blocks.append((state, false))
      return true
    }
    guard let block = blocks.last, !block.hasElse || command == "\\endif" else { return false }
    blocks.removeLast()
    if command == "\\endif" { return true }
    let state: State = block.state != .searching ? .done : command == "\\else" || condition() ? .running : .searching
    blocks.append((state, command == "\\else"))
    return true
  }
}
