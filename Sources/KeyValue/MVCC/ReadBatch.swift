import Batches
import Coding
import Keys
import Values

/// What one call reads of a tablet.
package struct ReadBatch: Sendable {
  package var rows: [Row]
  /// The rows column by column, where that was asked for: each column of the projection at its place.
  package var columns: [Batch] = []
  /// Where the next call goes on, opaque; nil at the end. The batch may be empty and still have one, if it looked at many
  /// rows and kept none.
  package var resume: [UInt8]?
  /// How many rows the call looked at.
  package var rowsRead: Int
  /// Those of them that the column cache had.
  package var rowsCached = 0

  package init(rows: [Row], resume: [UInt8]?, rowsRead: Int) {
    self.rowsRead = rowsRead
    self.rows = rows
    self.resume = resume
  }
}

/// When one call stops reading.
package struct BatchLimits: Sendable {
  /// Rows and bytes of a batch, roughly: it ends with the row that reaches them.
  package var rowsMax = 1_000
  package var bytesMax = 1 << 20
  /// Stored versions to look at in one call, unless the pipeline has to see them all.
  package var versionsMax = 100_000
  /// After so many the read is given up with 54000, whatever its pipeline is.
  package var versionsInAllMax = Int.max
  /// The same after so many rows that the filter has rejected one by one.
  package var rejectedRowsMax = Int.max
  /// What a sort or a grouping may keep in memory.
  package var memoryMax = 64 << 20
  /// Asked now and then; the read ends with 57014 once it is true.
  package var isCanceled: (@Sendable () -> Bool)?
  package init() {}

  /// Whether the read runs on an event loop.
  package var isShort: Bool { versionsInAllMax < .max }
}

/// What a resume token holds: the key between what was read and what is left, and how many rows the read has given.
package struct ResumeToken {
  package var key: [UInt8]
  package var rowCount: Int

  package init(key: [UInt8], rowCount: Int) {
    self.key = key
    self.rowCount = rowCount
  }
}

extension ResumeToken: Record {
  package static var blank: Self { Self(key: [], rowCount: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(Format.resumeToken.version, of: "a resume token")
    try coder.field(&rowCount)
    try coder.field(&key)
  }
}
