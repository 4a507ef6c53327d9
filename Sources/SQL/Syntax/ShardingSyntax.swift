/// What YugabyteDB's `CREATE TABLE` says beyond PostgreSQL's: which key columns are hashed or descending, and how the
/// table is split. The stock parser never sees it: the words are replaced by blanks, so offsets in the text stay.
package struct ShardingSyntax: Sendable {
  package enum KeyOrder: Hashable, Sendable { case unspecified, hash, ascending, descending }

  /// The columns of one `PRIMARY KEY (…)`, in order; the columns of `((a, b) HASH, …)` are each `.hash`.
  package struct Key: Sendable {
    /// Offset of the word PRIMARY.
    package var offset: Int
    package var orders: [KeyOrder]
  }

  /// Which keys of a CREATE INDEX are hashed, in order.
  struct IndexKeys: Sendable {
    /// Offset of the bracket that opens the list.
    var offset: Int
    var isHashed: [Bool]
  }

  package enum Split: Sendable {
    case tablets(count: Int, offset: Int)
    /// The text range of the rows, `(1, 'a'), (2, 'b')`.
    case values(Range<Int>, offset: Int)
  }

  package var keys: [Key] = []
  var indexKeys: [IndexKeys] = []
  var splits: [Split] = []

  /// The first key clause at or behind an offset.
  package func key(at offset: Int) -> Key? { keys.first { $0.offset >= offset } }

  /// The split clause within a statement's text.
  package func split(in range: ClosedRange<Int>) -> Split? {
    splits.first { split in
      switch split {
      case .tablets(_, let offset), .values(_, let offset): range.contains(offset)
      }
    }
  }
}
