/// Which clients may connect and how they prove who they are, in the form of PostgreSQL's `pg_hba.conf`. The first rule that
/// matches decides.
package struct HostRules: Sendable {
  package enum Method: Sendable { case trust, reject, password, certificate, token }

  /// What a rule demands of the client's certificate.
  package enum CertificateCheck: Sendable { case none, authority, name }

  package struct Rule: Sendable {
    package var line: Int
    package var method: Method
    package var certificate = CertificateCheck.none
    /// Nil for connections with and without TLS.
    fileprivate var needsTLS: Bool?
    fileprivate var databases: [Word]
    fileprivate var users: [Word]
    /// Nil for all addresses.
    fileprivate var network: (address: [UInt8], mask: [UInt8])?
  }

  fileprivate struct Word: Sendable {
    var text = ""
    var isQuoted = false

    func isKeyword(_ keyword: String) -> Bool { !isQuoted && text == keyword }
    func names(_ name: String) -> Bool { text.utf8.elementsEqual(name.utf8) }
  }

  private var rules: [Rule] = []

  package init(lines: [String], from path: String) throws(SecurityError) {
    var joined = ""
    for (index, line) in lines.enumerated() {
      joined += line
      if joined.utf8.last == UInt8(ascii: "\\"), index + 1 < lines.count {
        joined.unicodeScalars.removeLast()
        continue
      }
      do throws(SecurityError) {
        let fields = try Self.fields(of: exchange(&joined, with: ""))
        if let rule = try Self.rule(fields, line: index + 1) { rules.append(rule) }
      } catch {
        throw SecurityError("\(path), line \(index + 1): \(error)")
      }
    }
    guard !rules.isEmpty else {
      throw SecurityError("\(path) has no rule for TCP connections, so no client could log in")
    }
  }

  /// - Parameter database: nil for HTTP, which only `all` matches.
  package func rule(
    user: String, database: String?, address: IPAddress?, hasTLS: Bool, isMember: (_ ofRole: String) -> Bool
  ) -> Rule? {
    func matches(database word: Word) -> Bool {
      if word.isKeyword("all") { return true }
      guard let database, !word.isKeyword("replication") else { return false }
      if word.isKeyword("sameuser") { return database.utf8.elementsEqual(user.utf8) }
      if word.isKeyword("samerole") || word.isKeyword("samegroup") { return isMember(database) }
      // These are names of one database, so a client must not get past a rule by choosing another of them.
      let aliases = ["apus", "postgres", "yugabyte"]
      return aliases.contains(database) ? aliases.contains(where: word.names) : word.names(database)
    }
    func matches(user word: Word) -> Bool {
      if !word.isQuoted, word.text.utf8.first == UInt8(ascii: "+") {
        return isMember(String(word.text.unicodeScalars.dropFirst()))
      }
      return word.isKeyword("all") || word.names(user)
    }
    return rules.first { rule in
      guard rule.needsTLS ?? hasTLS == hasTLS, rule.databases.contains(where: matches(database:)),
        rule.users.contains(where: matches(user:))
      else { return false }
      guard let (network, mask) = rule.network else { return true }
      guard let bytes = address?.bytes, bytes.count == network.count else { return false }
      return mask.indices.allSatisfy { (bytes[$0] ^ network[$0]) & mask[$0] == 0 }
    }
  }

  // MARK: Reading

  /// Fields between blanks, each a list with commas.
  private static func fields(of line: String) throws(SecurityError) -> [[Word]] {
    var fields: [[Word]] = []
    var word: Word?
    var (isInQuotes, continuesList) = (false, false)
    var previous: Unicode.Scalar = " "
    func endWord() {
      guard let ended = word.take() else { return }
      if continuesList, !fields.isEmpty { fields[fields.count - 1].append(ended) } else { fields.append([ended]) }
      continuesList = false
    }
    for scalar in line.unicodeScalars {
      defer { previous = scalar }
      if scalar == "\"" {
        if word == nil { word = Word(isQuoted: true) } else if !isInQuotes, previous == "\"" { word?.text += "\"" }
        isInQuotes.toggle()
      } else if isInQuotes || !["#", ",", " ", "\t", "\r"].contains(scalar) {
        if word == nil { word = Word() }
        word?.text.unicodeScalars.append(scalar)
      } else {
        endWord()
        if scalar == "#" { break }
        if scalar == "," { continuesList = true }
      }
    }
    guard !isInQuotes else { throw SecurityError("a quote is not closed") }
    endWord()
    return fields
  }

  /// Nil for an empty line, and for connections that a node never has.
  private static func rule(_ fields: [[Word]], line: Int) throws(SecurityError) -> Rule? {
    var rest = fields[...]
    func list(_ what: String) throws(SecurityError) -> [Word] {
      guard let words = rest.popFirst() else { throw SecurityError("the \(what) is missing") }
      if let file = words.first(where: { !$0.isQuoted && $0.text.hasPrefix("@") }) {
        throw SecurityError("\(file.text): lists in other files are not supported")
      }
      if let pattern = words.first(where: { !$0.isQuoted && $0.text.utf8.first == UInt8(ascii: "/") }) {
        throw SecurityError("\(pattern.text): regular expressions are not supported; quote a name that begins so")
      }
      return words
    }
    func one(_ what: String) throws(SecurityError) -> String {
      let words = try list(what)
      guard words.count == 1 else { throw SecurityError("the \(what) cannot be a list") }
      return words[0].text
    }
    if rest.isEmpty { return nil }
    let type = try one("connection type")
    if type == "local" || type == "hostgssenc" { return nil }
    let types: [String: Bool?] = ["host": nil, "hostnogssenc": nil, "hostssl": true, "hostnossl": false]
    guard let needsTLS = types[type] else {
      throw SecurityError("\"\(type)\" is no connection type; host, hostssl or hostnossl is expected")
    }
    var rule = Rule(
      line: line, method: .reject, needsTLS: needsTLS, databases: try list("database"), users: try list("user"))
    let address = try one("address")
    if address != "all" { rule.network = try network(address) { () throws(SecurityError) in try one("mask") } }
    let name = try one("method")
    // As in PostgreSQL, md5 means SCRAM for a role that has a SCRAM verifier, and here each has.
    let methods: [String: Method] = [
      "trust": .trust, "reject": .reject, "scram-sha-256": .password, "md5": .password, "cert": .certificate,
      "jwt": .token,
    ]
    guard let method = methods[name] else {
      throw SecurityError("the method \"\(name)\" is not supported; use scram-sha-256, cert, jwt, trust or reject")
    }
    rule.method = method
    for option in rest.joined().map(\.text) {
      guard let check = ["clientcert=verify-ca": CertificateCheck.authority, "clientcert=verify-full": .name][option]
      else {
        throw SecurityError("the option \"\(option)\" is not supported; there is clientcert=verify-ca or verify-full")
      }
      rule.certificate = check
    }
    if method == .certificate { rule.certificate = .name }
    guard rule.certificate == .none || needsTLS == true else { throw SecurityError("certificates need a hostssl rule") }
    guard method != .token || needsTLS == true else { throw SecurityError("tokens need a hostssl rule") }
    return rule
  }

  private static func network(_ text: String, mask: () throws(SecurityError) -> String) throws(SecurityError)
    -> (address: [UInt8], mask: [UInt8])
  {
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    guard let address = IPAddress(String(parts[0]))?.bytes else {
      throw SecurityError("\"\(text)\" is no IP address; host names, samehost and samenet are not supported")
    }
    if parts.count == 1 {
      guard let mask = IPAddress(try mask())?.bytes, mask.count == address.count else {
        throw SecurityError("\(text) needs a length, as \(text)/\(address.count * 8), or a mask of its kind behind it")
      }
      return (address, mask)
    }
    guard let length = Int(parts[1]), (0...address.count * 8).contains(length) else {
      throw SecurityError("the length in \(text) must be 0 to \(address.count * 8)")
    }
    return (address, address.indices.map { ~(0xff >> max(0, length - 8 * $0)) })
  }
}
