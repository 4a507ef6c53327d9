import Coding

/// What the versions of an interval amount to. Both parts are bytes of a `VersionRun` with one row for each key.
package struct NetChanges: Sendable {
  package let written: [UInt8]
  /// The last row that each deleted document had.
  package let deleted: [UInt8]

  /// - Parameter versions: of an export with former rows.
  package init(of versions: [UInt8]) throws(CodingError) {
    var written = VersionRun()
    var deleted = VersionRun()
    var entries = VersionRun.Entries(of: versions)
    var key: [UInt8] = []
    var needsRow = false
    while try entries.next() {
      if entries.key != key {
        key = entries.key
        needsRow = entries.row.isEmpty
        if !needsRow { written.append(key, time: entries.time, row: entries.row) }
      } else if needsRow, !entries.row.isEmpty {
        deleted.append(key, time: entries.time, row: entries.row)
        needsRow = false
      }
    }
    self.written = written.bytes
    self.deleted = deleted.bytes
  }
}
