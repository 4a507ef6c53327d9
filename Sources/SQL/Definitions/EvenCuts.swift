import Keys
import Schema

/// Where a table is to be cut so that it has so many tablets, each with about as many rows. The cuts that it has stay.
struct EvenCuts {
  /// Keys of rows, in order: all, or an even sample.
  let rows: [[UInt8]]
  /// What each tablet has now, in order.
  let parts: [KeyRange]
  /// Nil where `rows` are hashes, which tell nothing.
  let choice: BoundChoice?

  /// - Returns: the new cuts; nil where there are too few rows that may be parted.
  func keys(forTablets count: Int) -> [[UInt8]]? {
    var shares = parts.map { part in (rows: rows.filter { part.contains($0) }, count: 1) }
    for _ in 0..<max(0, count - parts.count) {
      let divisible = shares.indices.filter { shares[$0].rows.count > shares[$0].count }
      let fullest = divisible.max { a, b in
        shares[a].rows.count * shares[b].count < shares[b].rows.count * shares[a].count
      }
      guard let position = fullest else { return nil }
      shares[position].count += 1
    }
    let cuts = shares.flatMap { share in
      (1..<share.count).map { number -> [UInt8]? in
        let position = share.rows.count * number / share.count
        guard let choice else { return share.rows[position] }
        return choice.bound(at: position, of: share.rows, share: share.rows.count / share.count)
      }
    }
    return cuts.contains(nil) ? nil : cuts.compactMap(\.self)
  }
}
