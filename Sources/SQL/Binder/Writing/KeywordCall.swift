import Syntax

/// A call that SQL writes with key words, as `TRIM(BOTH FROM name)`. The parser makes a call of a function in `pg_catalog` of it.
struct KeywordCall {
  /// Its SQL, from that of its arguments.
  let text: ([String]) -> String

  /// Nil for any other call.
  init?(_ call: FunctionCallSyntax) {
    guard call.name.count == 2, call.name[0] == "pg_catalog", call.argumentNames.isEmpty else { return nil }
    func word(at place: Int) -> String? {
      guard case .constant(.string(let word), _) = call.arguments[place], !word.isEmpty else { return nil }
      return word.allSatisfy(\.isLetter) ? word : nil
    }
    func joined(_ arguments: [String], by words: String...) -> String {
      arguments[0] + zip(words, arguments.dropFirst()).map { " \($0) \($1)" }.joined()
    }
    switch (call.name[1], call.arguments.count) {
    case ("timezone", 1): text = { "(\($0[0]) AT LOCAL)" }
    case ("timezone", 2): text = { "(\($0[1]) AT TIME ZONE \($0[0]))" }
    case ("overlaps", 4): text = { "((\($0[0]), \($0[1])) OVERLAPS (\($0[2]), \($0[3])))" }
    case ("position", 2): text = { "POSITION((\($0[1])) IN (\($0[0])))" }
    case ("substring", 2...3): text = { "SUBSTRING(\(joined($0, by: "FROM", "FOR")))" }
    case ("overlay", 3...4): text = { "OVERLAY(\(joined($0, by: "PLACING", "FROM", "FOR")))" }
    case ("btrim", 1...2), ("ltrim", 1...2), ("rtrim", 1...2):
      let side = ["ltrim": "LEADING", "rtrim": "TRAILING"][call.name[1]] ?? "BOTH"
      text = { "TRIM(\(([side] + $0.dropFirst()).joined(separator: " ")) FROM \($0[0]))" }
    case ("extract", 2):
      guard let field = word(at: 0) else { return nil }
      text = { "EXTRACT(\(field) FROM \($0[1]))" }
    case ("normalize", 1): text = { "NORMALIZE(\($0[0]))" }
    case ("normalize", 2):
      guard let form = word(at: 1) else { return nil }
      text = { "NORMALIZE(\($0[0]), \(form))" }
    default: return nil
    }
  }
}
