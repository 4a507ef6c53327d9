import Keys
import Operations
import Schema
import Values

/// The heads of some keys, from a read that takes no lock. It has every commit that came before it.
struct NewestHeads {
  private var rows: [Bytes: Row] = [:]
  private let table: KeyTable
  private let now: Int

  init(of keys: some Sequence<Bytes>, in table: KeyTable, _ plane: any DataPlane, now: Int) async throws {
    self.table = table
    self.now = now
    var rest = try keys.filter { $0.count <= RedisLimits.nameBytesMax }.map { try table.documentKey(of: $0) }
      .sortedOnce[...]
    while !rest.isEmpty {
      let points = Array(rest.prefix(TabletRows.rowsMax))
      rest = rest.dropFirst(points.count)
      let batches = try await plane.read(table.read(.points(points), withValues: false), deadline: nil)
      while let batch = try await batches.next() { for row in batch { rows[row.bytes(.key)] = row } }
    }
  }

  /// Without its value.
  subscript(key: Bytes) -> Head { Head(key, at: [], in: table, row: rows[key], now: now) }

  /// The last millisecond before the key, or one of its fields, may expire.
  func firstExpiry(of key: Bytes) -> Int? {
    let head = self[key]
    return head.exists ? [rows[key]?.integer(.expiresAt), head.fields?.floor].compactMap { $0 }.min() : nil
  }

  /// It differs after each write of the key, and after each change of its consumer groups.
  func state(of key: Bytes) -> Int { self[key].exists ? rows[key].map(Head.state) ?? 0 : 0 }
}
