extension SQLParser {
  /// The text without passwords, for whatever shows or logs it. The text need not be valid SQL.
  ///
  /// In a statement about a role, user or group, all from `PASSWORD` to the statement's end or to a list of roles is hidden but for
  /// the key words of other options. A string that holds such a statement, as the body of a function does, or `password=` is hidden
  /// whole, and so are the strings behind it: `format` takes the password from there. The same holds for the connection
  /// string of a subscription.
  package static func redacted(_ sql: String) -> String {
    guard sql.utf8.hasWordOfSecrets else { return sql }
    let bytes = Array(sql.utf8)
    let tokens = Lexer.tokens(of: bytes)
    var (start, isOfRole, isHiding, hidesStrings) = (0, false, false, false)
    var isOfSubscription = false
    return bytes.replacingTokens(tokens) { index in
      let token = tokens[index]
      if token.kind == .mark(UInt8(ascii: ";")) {
        (start, isOfRole, isHiding, hidesStrings) = (index + 1, false, false, false)
        isOfSubscription = false
        return nil
      }
      if index == start + 1, bytes.isWord(token, "subscription") {
        isOfSubscription = !queryWords.contains { bytes.isWord(tokens[start], $0) }
      }
      if token.kind == .string {
        let followsWord = index > 0 && bytes.isWord(tokens[index - 1], "password")
        // Any string but the value of an option.
        let isConnection =
          isOfSubscription
          && (bytes[tokens[index - 1].start] != UInt8(ascii: "=") || bytes.isWord(tokens[index - 2], "connection"))
        hidesStrings =
          hidesStrings || isHiding || followsWord || isConnection || holdsPassword(bytes[token.start..<token.end])
        return hidesStrings ? hidden : nil
      }
      // A connection string in the wrong quotes.
      if isOfSubscription, index > start + 3, bytes.isWord(tokens[index - 1], "connection") { return hidden }
      if hidesStrings, memberWords.contains(where: { bytes.isWord(token, $0) }) { isHiding = false }
      if isHiding { return optionWords.contains { bytes.isWord(token, $0) } ? nil : hidden }
      if index - start < 4, roleWords.contains(where: { bytes.isWord(token, $0) }) {
        isOfRole = !queryWords.contains { bytes.isWord(tokens[start], $0) }
      }
      isHiding = isOfRole && bytes.isWord(token, "password")
      return nil
    }
  }

  private static let hidden = "'********'"
  private static let roleWords: [StaticString] = ["role", "user", "group"]
  private static let memberWords: [StaticString] = ["in", "role", "admin", "user"]
  /// A statement that begins so may well have columns called `role` and `password`.
  private static let queryWords: [StaticString] = ["select", "insert", "update", "delete", "with", "copy", "explain"]
  private static let optionWords: [StaticString] = [
    "null", "superuser", "nosuperuser", "createdb", "nocreatedb", "createrole", "nocreaterole", "inherit", "noinherit",
    "login", "nologin", "replication", "noreplication", "bypassrls", "nobypassrls", "connection", "limit", "valid",
    "until",
  ]

  private static func holdsPassword(_ string: ArraySlice<UInt8>) -> Bool {
    guard string.hasWordOfSecrets else { return false }
    if string.map({ $0 | 0x20 }).firstRange(of: "password=".utf8) != nil { return true }
    let words = string.lazy.map { $0 | 0x20 }.split { !(0x61...0x7a).contains($0) }.map {
      String(decoding: $0, as: UTF8.self)
    }
    var kinds = words.contains("password") ? ["role", "user", "group"] : []
    if words.contains("connection") { kinds.append("subscription") }
    return zip(words, words.dropFirst()).contains {
      ["create", "alter"].contains($0) && kinds.contains($1)
    }
  }
}

extension Sequence<UInt8> {
  /// "password" or "subscription", in any case. One pass, since every statement that is shown comes by here.
  fileprivate var hasWordOfSecrets: Bool {
    let (password, subscription): (UInt64, UInt64) = (0x7061_7373_776f_7264, 0x7375_6273_6372_6970)
    var last: UInt64 = 0
    for byte in self {
      last = last << 8 | UInt64(byte | 0x20)
      if last == password || last == subscription { return true }
    }
    return false
  }
}
