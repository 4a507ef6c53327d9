import Encodings
import Foundation
import Mutants
import Synchronization

/// What the shell writes to: standard output for results, standard error for messages.
enum Terminal {
  /// Whether a person sits at both ends.
  static var isInteractive: Bool { isatty(0) == 1 && isatty(1) == 1 }

  static let showsOutput = isatty(1) == 1

  /// A terminal gets no control characters, since names and values come from other users. A file or pipe gets all.
  static func write(_ text: String, _ encoding: ClientEncoding = .utf8) {
    writeUnchanged(showsOutput ? CellText.visible(text) : text, encoding)
  }

  static func writeUnchanged(_ text: String, _ encoding: ClientEncoding = .utf8) {
    try? FileHandle.standardOutput.write(contentsOf: encoding.bytes(showing: text))
  }

  static func complain(_ text: String) {
    fflush(nil)
    FileHandle.standardError.write(Data(((isatty(2) == 1 ? CellText.visible(text) : text) + "\n").utf8))
  }

  /// Lists words in as many columns as the terminal has room for.
  static func list(_ words: [String]) {
    var size = winsize()
    let room = ioctl(1, UInt(TIOCGWINSZ), &size) == 0 && size.ws_col > 0 ? Int(size.ws_col) : 80
    let widths = words.map { CellText($0).width }
    let width = (widths.max() ?? 0) + 2
    let columns = max(1, room / width)
    var text = ""
    for (index, word) in words.enumerated() {
      let endsLine = (index + 1) % columns == 0 || index == words.count - 1
      text += word + (endsLine ? "\n" : String(repeating: " ", count: width - widths[index]))
    }
    write(text)
  }

  /// Reads a line that the terminal does not show. It lacks its newline if Ctrl-C or Ctrl-D ended it.
  static func readHidden(from terminal: FileHandle, prompt: Data) -> [UInt8] {
    let descriptor = terminal.fileDescriptor
    var usual = termios()
    guard tcgetattr(descriptor, &usual) == 0 else { return [] }
    // Ctrl-C ends the line instead of sending a signal, which could leave the terminal without its echo.
    let controlC: UInt8 = 3
    var hidden = usual
    hidden.c_lflag = hidden.c_lflag & ~tcflag_t(ECHO | ISIG) | tcflag_t(ICANON)
    withUnsafeMutableBytes(of: &hidden.c_cc) { $0[Int(VEOL)] = controlC }
    guard tcsetattr(descriptor, TCSAFLUSH, &hidden) == 0 else { return [] }
    try? terminal.write(contentsOf: prompt)
    var line: [UInt8] = []
    var byte: UInt8 = 0
    while byte != UInt8(ascii: "\n"), byte != controlC, read(descriptor, &byte, 1) == 1 { line.append(byte) }
    tcsetattr(descriptor, TCSANOW, &usual)
    try? terminal.write(contentsOf: [UInt8(ascii: "\n")])
    return line
  }
}

/// Ctrl-C while a statement runs.
enum Interrupt {
  private static let isWanted = Atomic<Bool>(false)
  private static let signals = Atomic<Int>(0)

  /// How many have come, taken or not.
  static var count: Int { signals.load(ordering: .relaxed) }

  /// From now on SIGINT does not end the process but is remembered for ``take()``.
  static func listen() {
    // Touched once here: the handler must not be the one that makes them.
    isWanted.store(false, ordering: .relaxed)
    _ = count
    signal(SIGINT) { _ in
      Interrupt.isWanted.store(true, ordering: .relaxed)
      Interrupt.signals.wrappingAdd(1, ordering: .relaxed)
    }
    // The parent process may have blocked the signal.
    var interrupt = sigset_t()
    sigemptyset(&interrupt)
    sigaddset(&interrupt, SIGINT)
    pthread_sigmask(SIG_UNBLOCK, &interrupt, nil)
  }

  /// Whether SIGINT came since the last call.
  static func take() -> Bool { isWanted.exchange(false, ordering: .relaxed) && Rule.shellHearsInterrupts.holds }
}
