import Values

/// What `ClauseReader` has taken out of a text. Each clause has the byte offset by which `TreeReader` finds its node.
struct Clauses {
  // Those of Apus.
  var sharding = ShardingSyntax()
  var readTimes: [(offset: Int, time: String)] = []
  /// Where the statements begin that say CREATE TABLESPACE, and reach the library as ALTER TABLESPACE.
  var tablespaceCreations: [Int] = []
  var membershipOptions: [MembershipOption] = []
  var revokedGrantors: [(offset: Int, role: RoleSyntax)] = []

  // Those of PostgreSQL 16 to 18.
  var dialect = Dialect.postgres15
  var jsonCalls: [Int: JSONClauses] = [:]
  var jsonTables: [Int: JSONTableClauses] = [:]
  /// Where `AT LOCAL` stands.
  var localZones: Set<Int> = []
  /// By the first item of their list.
  var versionNames: [Int: RowVersionNames] = [:]
  /// By the name of their target.
  var merges: [Int: MergeClauses] = [:]
  /// Where the constraints begin that are `NOT ENFORCED`.
  var unenforced: Set<Int> = []
  var enforcements: [AlteredEnforcement] = []

  /// What the tree does not show of the expression at an offset.
  func writing(at offset: Int) -> String? {
    if let call = jsonCalls[offset] { return String(describing: call) }
    if let table = jsonTables[offset] { return String(describing: table) }
    return localZones.contains(offset) ? "local" : nil
  }
}

/// Reads the clauses that the grammar of PostgreSQL 15 lacks, and edits the text so that libpg_query parses the rest.
///
/// It edits only what that grammar refuses. So a text of dialect 15 means the same when it is read as one of dialect 18.
struct ClauseReader {
  var text: EditedText
  var clauses = Clauses()

  mutating func read(in dialect: Dialect) throws(SQLError) {
    clauses.dialect = dialect
    var start = 0
    while start < text.tokens.count {
      let end = text.tokens[start...].firstIndex { $0.kind == .mark(UInt8(ascii: ";")) } ?? text.tokens.count
      try readOwnClauses(of: start..<end)
      if dialect >= .postgres18 {
        if createsTable(start..<end) || text.has("alter", "table", at: start) {
          try readLaterClauses(ofTable: start..<end)
        }
        readLaterForm(of: start..<end)
        try readLaterClauses(of: start..<end)
      }
      start = end + 1
    }
  }

  private func createsTable(_ statement: Range<Int>) -> Bool {
    text.isWord(statement.lowerBound, "create") && statement.prefix(4).contains { text.isWord($0, "table") }
  }

  private mutating func readOwnClauses(of statement: Range<Int>) throws(SQLError) {
    let start = statement.lowerBound
    if text.has("create", "tablespace", at: start) {
      try readTablespace(at: start)
    } else if createsTable(statement) {
      try readSharding(ofTable: statement)
    } else if text.isWord(start, "create"), text.isWord(start + 1, "index") || text.isWord(start + 2, "index") {
      try readSharding(ofIndex: statement)
    } else if text.has("alter", "table", at: start) {
      try readSplit(ofAlteration: statement)
    } else if text.isWord(start, "grant") {
      readMembershipOptions(of: statement)
    } else if text.isWord(start, "revoke") {
      readRevokedOption(at: start + 1)
      readRevokedGrantor(of: statement)
    }
    for index in statement where text.isWord(index, "as") && text.has("of", "system", "time", at: index + 1) {
      try readSystemTime(at: index)
    }
  }

  /// From the end, so that an inner clause is gone when the reader of an outer one looks for its own words.
  private mutating func readLaterClauses(of statement: Range<Int>) throws(SQLError) {
    for index in statement.reversed() {
      if text.kind(index) == .number { try readNumber(at: index) }
      guard text.kind(index) == .word, !text.isMark(index - 1, ".") else { continue }
      if text.has("at", "local", at: index), text.endsOperand(index - 1) {
        clauses.localZones.insert(text.offset(index))
        text.replace(index + 1, by: "TIME ZONE NULL")
      } else if text.has("returning", "with", at: index), text.isMark(index + 2, "(") {
        try readVersionNames(at: index + 1)
      } else if text.has("merge", "into", at: index), text.kind(index - 1) != .operation {
        try readMerge(index..<statement.upperBound)
      } else if text.isWord(index, "is") || text.isMark(index + 1, "(") {
        try JSONReader.read(at: index, of: statement, in: &self)
      }
    }
  }

  /// Short forms of statements that PostgreSQL 15 has, too.
  private mutating func readLaterForm(of statement: Range<Int>) {
    let start = statement.lowerBound
    let last = statement.upperBound - 1
    if text.isWord(start, among: ["vacuum", "analyze", "analyse"]) {
      // A table and its partitions get their statistics together, and a parent has none for its children.
      for index in statement where text.isWord(index, "only") { text.blank(index) }
    } else if text.isWord(start, "reindex") {
      let kind = text.scan(start + 1..<statement.upperBound) { text, index in !text.isMark(index, "(") }
      let isLast = kind == last || kind == last - 1 && text.isWord(last, "concurrently")
      if isLast, text.isWord(kind, among: ["database", "system"]) {
        text.insert(ClauseMark.unnamed.sql, before: last + 1)
      }
    } else if text.has("create", "statistics", at: start), text.isWord(start + 2, "on") || text.isMark(start + 2, "(") {
      text.insert(ClauseMark.unnamed.sql, before: start + 2)
    } else if text.has("alter", "domain", at: start), text.has("not", "null", at: last - 1) {
      let add = text.has("add", "constraint", at: last - 4) ? last - 4 : last - 2
      if text.isWord(add, "add") { text.replace(add..<last - 1, by: "SET") }
    } else if text.has("alter", "statistics", at: start), text.has("statistics", "default", at: last - 1) {
      text.replace(last, by: "-1")
    }
  }

  /// `0x1F` and `1_000`. The library refuses a spelling that stays.
  private mutating func readNumber(at index: Int) throws(SQLError) {
    guard text.bytes.laterSpelling(in: text.tokens[index]) != nil,
      let digits = try NumberSpelling.decimal(text.string(index))
    else { return }
    let touchesWord = text.kind(index + 1) == .word && text.offset(index + 1) == text.tokens[index].end
    if !touchesWord { text.replace(index, by: digits) }
  }

  /// `CREATE TABLESPACE name WITH (…)`, as YugabyteDB has it. PostgreSQL's grammar asks for a LOCATION there, which means
  /// nothing here. `ALTER TABLESPACE name SET (…)` has the same parts.
  private mutating func readTablespace(at start: Int) throws(SQLError) {
    if text.isWord(start + 3, "owner") { throw .unsupported("the owner of a tablespace", at: text.offset(start + 3)) }
    guard text.isWord(start + 3, "with") else { return }
    text.replace(start, by: "ALTER")
    text.replace(start + 3, by: "SET")
    clauses.tablespaceCreations.append(text.offset(start))
  }
}
