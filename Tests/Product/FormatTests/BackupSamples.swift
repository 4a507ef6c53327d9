import BackupFiles
import Backups
import Keys
import MVCC
import Testing

extension Sample {
  static func backupFiles() throws -> [Sample] {
    let name = BackupName(time: Example.time.next, since: Example.time, node: NodeID(2))
    var run = VersionRun()
    run.append([1, 2, 3], time: Example.time.next, row: [])
    run.append([1, 2, 4], time: Example.time, row: [9, 9])
    var manifest = Manifest(name: name, lineage: 7, clusterVersion: 11, database: "shop")
    (manifest.catalog, manifest.ranges, manifest.chainBytes) = (run.bytes, [KeyRange(lower: [1], upper: [2])], (5, 6))
    manifest.files = [
      DataFile(
        name: "\(name).0.0", location: "/eu", isWhole: true, ranges: manifest.ranges, contentBytes: 4, storedBytes: 3,
        checksum: [1, 2])
    ]
    let key = BackupKey(text: String(repeating: "01", count: 32))
    let schedule = BackupSchedule(
      order: BackupOrder(access: BackupAccess(location: "/b", key: key)), intervalSeconds: 30, fullSeconds: 60,
      keepSeconds: 90)
    /// The bytes of a sealed file depend on zstd's version and on a salt. So these were written once, and are only read.
    func sealed(_ what: String, _ digits: String, key: BackupKey?) -> Sample {
      let digits = Array(digits)
      let bytes = stride(from: 0, to: digits.count, by: 2).compactMap { UInt8(String(digits[$0...$0 + 1]), radix: 16) }
      return Sample(what, bytes: bytes) { bytes in
        let content = try Envelope.open(bytes, as: "data/a", shown: what, key: key)
        #expect(content == [1, 2, 3])
        return bytes
      }
    }
    return [
      Sample("manifest", bytes: manifest.encoded()) { try Manifest(decodingStartOf: $0).encoded() },
      Sample("versions", bytes: run.bytes) { bytes in
        var (entries, copy) = (VersionRun.Entries(of: bytes), VersionRun())
        while try entries.next() { copy.append(entries.key, time: entries.time, row: entries.row) }
        return copy.bytes
      },
      Sample("schedule", bytes: try schedule.json) { try BackupSchedule(json: $0).json },
      sealed(
        "file",
        "415055534241434b0100370e11e9f5cf105f28b52ffd20031900000102033a5dfaeac2af8cf2fd50a4933353ea93a23e"
          + "5c881b0ef583da34b01e3bd652d6", key: nil),
      sealed(
        "encrypted file",
        "415055534241434b0101370e11e9f5cf105fd0b2f868470e3a31000102030405060708090a0b0c0d0e0f101112131415"
          + "161718191a1b1c1d1e1f250c846999568a718840c3d39b371ee014fd43bc187d04794ed7b7ad60f1bb07e4b80042ba1b"
          + "bd5366eb6f7d387059fd1fe96d56f365e4337c1b88e9", key: key),
    ]
  }
}
