/// One of the options that PostgreSQL 16 gave to `GRANT role`, such as `INHERIT TRUE`.
struct MembershipOption {
  var offset: Int
  var name: String
  var isOn: Bool
}

/// Every dialect takes these options, since the dumps of later versions have them for each membership.
extension ClauseReader {
  mutating func readMembershipOptions(of statement: Range<Int>) {
    guard let with = statement.first(where: { text.isWord($0, among: ["with", "on"]) }), text.isWord(with, "with")
    else { return }
    var found: [MembershipOption] = []
    var next = with
    repeat {
      guard let option = membershipOption(at: next + 1) else { return }
      found.append(option)
      next += 3
    } while text.isMark(next, ",")
    // Every grammar has this one.
    if found.count == 1, text.has("admin", "option", at: with + 1) { return }
    clauses.membershipOptions += found
    text.blank(with..<next)
  }

  /// `INHERIT OPTION FOR` and `SET OPTION FOR`.
  mutating func readRevokedOption(at index: Int) {
    guard text.isWord(index, among: ["inherit", "set"]), text.has("option", "for", at: index + 1),
      let name = text.name(index)
    else { return }
    clauses.membershipOptions.append(MembershipOption(offset: text.offset(index), name: name, isOn: false))
    text.blank(index..<index + 3)
  }

  /// The parser of PostgreSQL 15 drops `GRANTED BY` from the `REVOKE` of a role.
  mutating func readRevokedGrantor(of statement: Range<Int>) {
    guard let index = statement.last(where: { text.has("granted", "by", at: $0) }), let name = text.name(index + 2)
    else { return }
    let role: RoleSyntax =
      text.isWord(index + 2, among: ["current_user", "current_role"])
      ? .current : text.isWord(index + 2, "session_user") ? .session : .named(name)
    clauses.revokedGrantors.append((text.offset(index), role))
  }

  private func membershipOption(at index: Int) -> MembershipOption? {
    let names: [StaticString] = ["admin", "inherit", "set"]
    let isOn = text.isWord(index + 1, among: ["true", "option"])
    guard let name = names.first(where: { text.isWord(index, $0) }), isOn || text.isWord(index + 1, "false") else {
      return nil
    }
    return MembershipOption(offset: text.offset(index), name: name.description, isOn: isOn)
  }
}
