import BackupFiles
import Catalog
import Keys
import MVCC
import Operations
import Schema

extension Manifest {
  /// The earliest time that it restores, with all later ones up to its own; nil where it restores only its own time.
  ///
  /// A backup of one database follows the name. If the database got that name within an increment, the increment lacks the rows of
  /// the database that had it before.
  package func earliestTime() throws -> HybridTime? {
    guard isContinuous, var earliest = name.since else { return nil }
    guard let prefix = database.map({ DatabaseName(name: $0).prefix }) else { return earliest }
    var entries = VersionRun.Entries(of: catalog)
    while try entries.next() {
      guard !entries.row.isEmpty, let key = CatalogRecord.Key(decoding: entries.key), case .table = key,
        case .table(let object) = try CatalogRecord.decode(key: key, value: entries.row), object.isSchema,
        object.name.utf8.elementsEqual(prefix.utf8)
      else { continue }
      // Users give whole microseconds.
      earliest = max(earliest, HybridTime(microseconds: entries.time.microseconds + 1))
    }
    return earliest < name.time ? earliest : nil
  }
}
