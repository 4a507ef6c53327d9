/// Where an import says what it does.
package final class ImportReport {
  let say: (String) -> Void
  private var time = ContinuousClock.now
  private var last = ""

  package init(say: @escaping (String) -> Void) { self.say = say }

  /// At most one line in two seconds, and none twice.
  func progress(_ line: @autoclosure () -> String) {
    guard .now - time > .seconds(2), case let line = line(), line != last else { return }
    say(line)
    time = .now
    last = line
  }

  func list(_ items: some Collection) {
    for line in items.prefix(20).map({ "  \($0)" }).sorted() { say(line) }
    if items.count > 20 { say("  and \(items.count - 20) more") }
  }
}

package struct ImportFailure: Error {
  package let message: String
  package let hint: String?

  init(_ message: String, hint: String? = nil) {
    self.message = message
    self.hint = hint
  }
}

func counted(_ count: Int, _ one: String, _ many: String? = nil) -> String {
  "\(count) \(count == 1 ? one : many ?? one + "s")"
}
