/// Finds the options that PostgreSQL 16 gave to `GRANT role`, such as `WITH ADMIN OPTION, INHERIT TRUE`, and takes them out. The
/// grammar of version 15 lacks them, and the dumps of later versions have them for each membership.
struct MembershipRewriter {
  struct Option {
    var offset: Int
    var name: String
    var isOn: Bool
  }

  private(set) var bytes: [UInt8]
  private(set) var options: [Option] = []
  private let tokens: [Token]

  init(_ bytes: [UInt8], tokens: [Token]) {
    self.bytes = bytes
    self.tokens = tokens
  }

  mutating func rewrite() {
    var start = 0
    while start < tokens.count {
      let end = tokens[start...].firstIndex { $0.kind == .mark(UInt8(ascii: ";")) } ?? tokens.count
      if isWord(start, "grant"), let with = (start..<end).first(where: { isWord($0, "with") || isWord($0, "on") }),
        isWord(with, "with")
      {
        takeOptions(behind: with)
      }
      start = end + 1
    }
  }

  private mutating func takeOptions(behind with: Int) {
    var (found, next): ([Option], Int) = ([], with)
    repeat {
      guard let option = option(at: next + 1) else { return }
      found.append(option)
      next += 3
    } while next < tokens.count && tokens[next].kind == .mark(UInt8(ascii: ","))
    // Every grammar has this one.
    if found.count == 1, isWord(with + 1, "admin"), isWord(with + 2, "option") { return }
    options += found
    for offset in tokens[with].start..<tokens[next - 1].end { bytes[offset] = UInt8(ascii: " ") }
  }

  private func option(at index: Int) -> Option? {
    let names: [StaticString] = ["admin", "inherit", "set"]
    let isOn = isWord(index + 1, "true") || isWord(index + 1, "option")
    guard let name = names.first(where: { isWord(index, $0) }), isOn || isWord(index + 1, "false") else { return nil }
    return Option(offset: tokens[index].start, name: name.description, isOn: isOn)
  }

  private func isWord(_ index: Int, _ word: StaticString) -> Bool {
    index < tokens.count && bytes.isWord(tokens[index], word)
  }
}
