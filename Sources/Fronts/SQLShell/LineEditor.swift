import CEditLine
import Foundation

/// Reads lines from a terminal with libedit: editing keys, completion, history kept in a file.
final class LineEditor {
  enum Line {
    case text(String)
    /// Ctrl-C: the line is given up.
    case interrupted
    /// Ctrl-D on an empty line, or the terminal is gone.
    case end
  }

  /// What the Tab key does.
  enum Edit {
    /// Replaces the text that ends at the cursor.
    case replace(String, with: String)
    case list([String])
  }

  /// What libedit's callbacks see; they get it through the editor's client data.
  private final class Context {
    var prompt = strdup("")
    var wasInterrupted = false
    var isPasting = false
    var complete: ((_ before: String, _ after: String) -> Edit)?
    deinit { free(prompt) }
  }

  private let context = Context()
  private let edit: OpaquePointer
  private let history: OpaquePointer
  private let files: [UnsafeMutablePointer<FILE>]
  private let historyFile: String?

  /// - Parameter historyFile: read now and written at each line, readable by its owner alone; nil keeps nothing.
  /// - Returns: nil where this terminal cannot be edited on.
  init?(historyFile: String?) {
    Self.useUTF8()
    // libedit changes the mode of the file that it saves to, which must not happen to a device such as /dev/null.
    var status = stat()
    let historyFile = historyFile.flatMap { stat($0, &status) == 0 && status.st_mode & S_IFMT != S_IFREG ? nil : $0 }
    self.historyFile = historyFile
    guard let input = fdopen(dup(0), "r"), let output = fdopen(dup(1), "w"), let errors = fdopen(dup(2), "w"),
      let edit = el_init("apus", input, output, errors)
    else { return nil }
    guard let history = history_init() else {
      el_end(edit)
      return nil
    }
    self.edit = edit
    self.history = history
    files = [input, output, errors]
    apus_edit_set_data(edit, Unmanaged.passUnretained(context).toOpaque())
    apus_edit_set_signals(edit, 1)
    apus_edit_set_editor(edit, "emacs")
    apus_edit_set_prompt(edit) { edit in
      // Ctrl-C is a key while a line is edited, and a signal for a moment after the prompt. libedit has just installed a handler
      // that gives the terminal back. It may run late, on any thread, and the editor would then wait for a whole line.
      Interrupt.listen()
      return edit.flatMap { LineEditor.context(of: $0)?.prompt }
    }
    apus_edit_add_function(edit, "apus-interrupt", "Gives the line up") { edit, _ in
      if let edit { LineEditor.context(of: edit)?.wasInterrupted = true }
      return UInt8(CC_EOF)
    }
    apus_edit_add_function(edit, "apus-complete", "Completes the word") { edit, _ in
      UInt8(edit.map { LineEditor.complete(in: $0) } ?? CC_ERROR)
    }
    apus_edit_add_function(edit, "apus-paste-begins", "Takes tabs as text") { edit, _ in
      if let edit { LineEditor.context(of: edit)?.isPasting = true }
      return UInt8(CC_NORM)
    }
    apus_edit_add_function(edit, "apus-paste-ends", "Takes tabs as keys") { edit, _ in
      if let edit { LineEditor.context(of: edit)?.isPasting = false }
      return UInt8(CC_NORM)
    }
    apus_edit_bind(edit, "^I", "apus-complete")
    apus_edit_bind(edit, "\\e[200~", "apus-paste-begins")
    apus_edit_bind(edit, "\\e[201~", "apus-paste-ends")
    apus_edit_bind(edit, "^C", "apus-interrupt")
    apus_edit_bind(edit, "^R", "em-inc-search-prev")
    apus_edit_disable_interrupt(edit)
    apus_history_set_size(history, 2000)
    apus_edit_set_history(edit, history)
    if let historyFile {
      // Made before libedit could make it for everyone to read.
      let descriptor = open(historyFile, O_CREAT | O_WRONLY, 0o600)
      if descriptor >= 0 { close(descriptor) }
      _ = apus_history_load(history, historyFile)
    }
  }

  deinit {
    el_end(edit)
    history_end(history)
    for file in files { fclose(file) }
  }

  private static func context(of edit: OpaquePointer) -> Context? {
    apus_edit_data(edit).map { Unmanaged<Context>.fromOpaque($0).takeUnretainedValue() }
  }

  /// libedit reads multi-byte characters by the locale; where none is set, UTF-8 is the better guess than ASCII.
  private static func useUTF8() {
    _ = setlocale(LC_CTYPE, "")
    if String(cString: nl_langinfo(nl_item(CODESET))) != "UTF-8" { _ = setlocale(LC_CTYPE, "C.UTF-8") }
  }

  /// - Returns: what libedit has to draw.
  private static func complete(in edit: OpaquePointer) -> Int32 {
    guard let context = context(of: edit), let line = el_line(edit)?.pointee, let start = line.buffer,
      let cursor = line.cursor, let end = line.lastchar
    else { return CC_ERROR }
    let before = String(decoding: UnsafeRawBufferPointer(start: start, count: cursor - start), as: UTF8.self)
    let after = String(decoding: UnsafeRawBufferPointer(start: cursor, count: end - cursor), as: UTF8.self)
    // The mark at the end of a paste is still to be read, unless an editor or a password prompt has taken it.
    var input = pollfd(fd: 0, events: Int16(POLLIN), revents: 0)
    if context.isPasting, poll(&input, 1, 200) <= 0 { context.isPasting = false }
    let complete = context.isPasting ? nil : context.complete
    switch complete?(before, after) ?? .replace("", with: "\t") {
    case .replace(let old, let new):
      el_deletestr(edit, Int32(old.unicodeScalars.count))
      return el_insertstr(edit, new) == 0 ? CC_REFRESH : CC_ERROR
    case .list(let words):
      if words.isEmpty { return CC_ERROR }
      Terminal.write("\n")
      Terminal.list(words)
      return CC_REDISPLAY
    }
  }

  /// - Parameter complete: gets the line before and after the cursor. Without it, a tab is text.
  func readLine(prompt: String, complete: ((_ before: String, _ after: String) -> Edit)? = nil) -> Line {
    // The terminal then marks what is pasted, whose tabs must not complete.
    let marksPastes = ProcessInfo.processInfo.environment["TERM"] ?? "dumb" != "dumb"
    if marksPastes { Terminal.writeUnchanged("\u{1b}[?2004h") }
    defer { if marksPastes { Terminal.writeUnchanged("\u{1b}[?2004l") } }
    context.complete = complete
    defer { context.complete = nil }
    free(context.prompt)
    context.prompt = strdup(CellText.visible(prompt))
    context.wasInterrupted = false
    var count: Int32 = 0
    guard let start = el_gets(edit, &count), count > 0 else { return context.wasInterrupted ? .interrupted : .end }
    var line = String(cString: start)
    if line.last == "\n" { line.removeLast() }
    return .text(line)
  }

  func remember(_ statement: String) {
    apus_history_add(history, statement)
    if let historyFile { _ = apus_history_save(history, historyFile) }
  }
}
