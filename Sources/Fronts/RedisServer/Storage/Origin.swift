import Values

/// Where the members of a renamed key lie: under the name that it had when they were written.
///
/// The head has the negated generation in `members`, and its `value` begins with that name, behind a length of three bytes.
/// The generation's *owner row*, whose id is empty, has the key's present name. By that the sweeper finds the head.
struct Origin {
  let key: Bytes
  let generation: Int

  static var ownerID: Bytes { [] }
  /// `RENAME` copies a collection of up to this size, so that its rows stay in one tablet.
  static var copiedMembersMax: Int { 128 }

  /// In SQL: whether the row `m` is a member of the head `h`.
  static let joinCondition = """
    m.key = CASE WHEN h.members < 0 THEN \(keyInSQL) ELSE h.key END AND m.generation = abs(h.members) AND m.member > ''::bytea
    """
  static let keyInSQL = """
    substr(h.value, 4, get_byte(h.value, 0) * 65536 + get_byte(h.value, 1) * 256 + get_byte(h.value, 2))
    """

  /// What the head's `value` begins with.
  var encoded: Bytes { [16, 8, 0].map { UInt8(truncatingIfNeeded: key.count >> $0) } + key }

  func documentKeyOfOwner(in table: KeyTable) throws -> Bytes {
    try table.documentKey(of: key, generation: generation, member: Self.ownerID)
  }
}

extension Origin {
  /// Nil where the members lie under the head's own name.
  init?(ofHead row: Row) {
    guard let stored = row.integer(.members), stored < 0 else { return nil }
    let value = row.bytes(.value)
    self.init(key: Bytes(value.dropFirst(3).prefix(Int(value.bigEndian(at: 0) >> 40))), generation: 0 &- stored)
  }
}
