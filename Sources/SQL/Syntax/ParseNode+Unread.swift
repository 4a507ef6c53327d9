/// Finds what `TreeReader` has not looked at. Such a clause would be ignored, so its statement is refused.
extension ParseNode {
  /// Members that hold nothing which the user chose, or only how it was spelled.
  private static let impliedNames: [StaticString] = [
    "location", "typemod", "isnull", "relpersistence", "funcformat", "row_format", "argnumber", "defaction",
    "is_local", "initially_valid", "roletype", "relationType", "is_rowsfrom", "objfuncargs",
  ]
  /// What the parser writes for an enumeration where the text says nothing.
  private static let impliedValues: Set<String> = [
    "SETOP_NONE", "LIMIT_OPTION_DEFAULT", "DROP_RESTRICT", "SORTBY_DEFAULT", "SORTBY_NULLS_DEFAULT",
  ]

  /// The first clause below this node that was not read, in the parser's words.
  var unreadClause: String? {
    var part = index + 1
    let end = Int(tree.entries[index].next)
    while part < end {
      let entry = tree.entries[part]
      if entry.isRead {
        part += 1
        continue
      }
      guard isImplied(entry, at: part) else {
        if let option = ParseNode(tree: tree, index: part).peek("defname")?.string { return "the option \"\(option)\"" }
        return "the clause \"\(name(at: part))\" in this place"
      }
      part = Int(entry.next)
    }
    return nil
  }

  private func isImplied(_ entry: ParseTree.Entry, at part: Int) -> Bool {
    if entry.kind == .object, Int(entry.next) == part + 1 { return true }
    return Self.impliedNames.contains { tree.isName(entry, $0) }
      || entry.kind == .string && Self.impliedValues.contains(tree.string(entry))
  }

  /// Of an entry; for an element of a list, that of the list.
  private func name(at part: Int) -> String {
    let holder = (index...part).reversed().lazy.map { tree.entries[$0] }.first {
      $0.nameEnd > $0.nameStart && Int($0.next) > part
    }
    return holder.map { String(decoding: tree.bytes[Int($0.nameStart)..<Int($0.nameEnd)], as: UTF8.self) } ?? ""
  }
}
