import Expressions
import Values

/// Functions about the server that need no catalog (PostgreSQL manual, 9.26 and 9.27).
extension FunctionLibrary {
  mutating func defineServerFunctions() {
    general("pg_is_wal_replay_paused", "pg_get_wal_replay_pause_state", "pg_wal_replay_pause", "pg_wal_replay_resume") {
      (_, _) throws(SQLError) in
      throw SQLError(
        .objectNotInPrerequisiteState, "recovery is not in progress",
        hint: "Recovery control functions can only be executed during recovery.")
    }
    // The store compresses blocks, and no single value.
    unary("pg_column_compression") { _ in .null }
    unary("PG_encoding_to_char") { (number) throws(SQLError) in .text(encoding(try number.integer())?.name ?? "") }
    unary("pg_encoding_max_length_sql") { (number) throws(SQLError) in
      guard let found = encoding(try number.integer()) else { return .null }
      return .int4(found.bytesMax)
    }
    unary("PG_char_to_encoding") { (name) throws(SQLError) in
      func plain(_ text: String) -> String { text.lowercased().filter { $0.isLetter || $0.isNumber } }
      let given = plain(try name.string())
      let wanted = given == "unicode" ? "utf8" : given
      return .int4(Int32(encodings.firstIndex { plain($0.name) == wanted } ?? -1))
    }
    defineSnapshotFunctions()
    binary("aclcontains") { (list, item) throws(SQLError) in
      let wanted = GrantText(try item.string())
      for case .text(let held) in try list.array().elements where GrantText(held).covers(wanted) { return .bool(true) }
      return .bool(false)
    }
  }

  /// Those of `txid_snapshot` have the same routines, and `bigint` in the place of `xid8`.
  private mutating func defineSnapshotFunctions() {
    typed("pg_snapshot_xmin") { (values, types, _) throws(SQLError) in
      transaction(try snapshot(values).first, of: types)
    }
    typed("pg_snapshot_xmax") { (values, types, _) throws(SQLError) in transaction(try snapshot(values).end, of: types)
    }
    rows("pg_snapshot_xip") { (values, types, _) throws(SQLError) in
      FunctionRows(column: try snapshot(values).running.map { transaction($0, of: types) })
    }
    binary("pg_visible_in_snapshot") { (id, value) throws(SQLError) in
      let number = if case .bytes(let held) = id { UInt64(held: held) } else { UInt64(bitPattern: try id.integer()) }
      return .bool(try snapshot([value]).hasEnded(number))
    }
  }
}

private func snapshot(_ values: [Datum]) throws(SQLError) -> SnapshotValue {
  guard let value = SnapshotValue(held: try values.argument(0).byteArray()) else { throw Datum.mismatch("pg_snapshot") }
  return value
}

private func transaction(_ number: UInt64, of types: [SQLType]) -> Datum {
  types.first?.kind == .txidSnapshot ? .int8(Int64(bitPattern: number)) : .bytes(number.held)
}

/// By their numbers in PostgreSQL, each with the length of its longest character.
private let encodings: [(name: String, bytesMax: Int32)] = """
  SQL_ASCII EUC_JP:3 EUC_CN:3 EUC_KR:3 EUC_TW:4 EUC_JIS_2004:3 UTF8:4 MULE_INTERNAL:4 LATIN1 LATIN2 LATIN3 LATIN4 LATIN5 LATIN6
  LATIN7 LATIN8 LATIN9 LATIN10 WIN1256 WIN1258 WIN866 WIN874 KOI8R WIN1251 WIN1252 ISO_8859_5 ISO_8859_6 ISO_8859_7 ISO_8859_8
  WIN1250 WIN1253 WIN1254 WIN1255 WIN1257 KOI8U SJIS:2 BIG5:2 GBK:2 UHC:2 GB18030:4 JOHAB:3 SHIFT_JIS_2004:2
  """.split(whereSeparator: \.isWhitespace).map { (entry: Substring) -> (name: String, bytesMax: Int32) in
    let parts = entry.split(separator: ":")
    return (String(parts[0]), Int32(parts[parts.count - 1]) ?? 1)
  }

private func encoding(_ number: Int64) -> (name: String, bytesMax: Int32)? {
  encodings.indices.contains(Int(number)) ? encodings[Int(number)] : nil
}

/// An `aclitem`, such as `alice=r*w/bob`.
private struct GrantText {
  private var grantee = ""
  private var grantor = ""
  /// A letter for each privilege, and the letter with a star for each grant option.
  private var rights: Set<String> = []

  init(_ text: String) {
    var (part, isQuoted, last) = (0, false, "")
    for character in text {
      if character == "\"" { isQuoted.toggle() }
      if !isQuoted, character == "=" || character == "/" {
        part += 1
      } else if part == 1 {
        last = character == "*" ? last + "*" : String(character)
        rights.insert(last)
      } else if part == 0 {
        grantee.append(character)
      } else {
        grantor.append(character)
      }
    }
  }

  func covers(_ other: GrantText) -> Bool {
    grantee == other.grantee && grantor == other.grantor && rights.isSuperset(of: other.rights)
  }
}
