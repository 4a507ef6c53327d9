/// Makes a failing case smaller by leaving out parts of it for as long as it still fails.
enum Shrinker {
  /// Leaves out runs of elements, long ones first.
  static func shrink<Element>(_ elements: [Element], while fails: ([Element]) -> Bool) -> [Element] {
    var (elements, length) = (elements, elements.count)
    while length > 0 {
      var start = 0
      while start + length <= elements.count {
        let rest = Array(elements[..<start] + elements[(start + length)...])
        if fails(rest) { elements = rest } else { start += 1 }
      }
      length -= 1
    }
    return elements
  }

  /// Leaves out words and parenthesized parts of a statement, from the outside in. Most candidates are no valid SQL, and so do
  /// not fail in the same way. An ORDER BY stays whole: with less of it, both servers could be right and still differ.
  static func shrink(sql: String, while fails: (String) -> Bool) -> String {
    let all = parts(of: sql)
    let end = all.firstIndex { $0.hasPrefix("ORDER ") } ?? all.count
    let order = all[end...].joined()
    var kept = shrink(Array(all[..<end])) { fails($0.joined() + order) }
    for place in kept.indices where kept[place].hasPrefix("(") {
      guard let close = kept[place].lastIndex(of: ")") else { continue }
      let tail = String(kept[place][close...])
      let (before, after) = (kept[..<place].joined() + "(", tail + kept[(place + 1)...].joined() + order)
      kept[place] = "(" + shrink(sql: String(kept[place][..<close].dropFirst())) { fails(before + $0 + after) } + tail
    }
    return kept.joined() + order
  }

  /// Words, commas and parenthesized parts, each with the blank behind it.
  private static func parts(of sql: String) -> [String] {
    var parts = [""]
    var (depth, isQuoted) = (0, false)
    for character in sql {
      let isOutside = depth == 0 && !isQuoted
      if isOutside, character == "(" || character == "," { parts.append("") }
      parts[parts.count - 1].append(character)
      if isOutside, character == " " { parts.append("") }
      if character == "'" { isQuoted.toggle() }
      if !isQuoted { depth += character == "(" ? 1 : character == ")" ? -1 : 0 }
    }
    return parts.filter { !$0.isEmpty }
  }
}

extension Trial {
  /// A short script in which the servers differ as they do for this query after these statements.
  func shrunk(_ query: RandomQuery.Query, after setup: [String], _ found: Answers) -> String {
    var (query, setup, answers) = (query, setup, found)
    let deadline = ContinuousClock.now + .seconds(60)
    func differs(_ query: RandomQuery.Query, after new: [String]? = nil) -> Bool {
      guard ContinuousClock.now < deadline else { return false }
      if let new, (try? begin(with: new)) == nil { return false }
      guard let said = try? askAndUndo(query, isInBlock: (new ?? setup).contains("BEGIN")), said.differ,
        said.errors == found.errors
      else { return false }
      answers = said
      return true
    }
    if differs(query, after: setup) {
      query.text = Shrinker.shrink(sql: query.text) { [query] text in
        var shorter = query
        shorter.text = text
        return differs(shorter)
      }
      // Each attempt makes the tables anew, so statements go one at a time. The last go first, as they need those before them.
      for place in setup.indices.reversed() {
        let rest = Array(setup[..<place] + setup[(place + 1)...])
        if differs(query, after: rest) { setup = rest }
      }
      for place in setup.indices where setup[place].hasPrefix("INSERT") {
        let (before, after) = (Array(setup[..<place]), Array(setup[(place + 1)...]))
        let halves = setup[place].split(separator: " VALUES (")
        guard halves.count == 2 else { continue }
        func insert(_ rows: [Substring]) -> String { "\(halves[0]) VALUES (\(rows.joined(separator: "), (")))" }
        let rows = Shrinker.shrink(halves[1].dropLast().split(separator: "), (")) {
          differs(query, after: before + [insert($0)] + after)
        }
        setup[place] = insert(rows)
      }
    }
    let parameters = query.parameters.isEmpty ? "" : " /* \(query.parameters) */"
    return (setup + [query.text + parameters] + query.then).map { $0 + ";\n" }.joined() + answers.description
  }
}
