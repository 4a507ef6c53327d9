/// The byte before a key, which names its value's type and encoding.
package enum RDBType: UInt8 {
  case string, list, set, sortedSetWithText, hash, sortedSet
  case module = 7
  case hashZipmap = 9
  case listZiplist, intset, sortedSetZiplist, hashZiplist, listOfZiplists, stream1, hashListpack, sortedSetListpack
  case listOfListpacks, stream2, setListpack, stream3, valkeyExpiringHash
  case expiringHash = 24
  case expiringHashListpack, stream4, stream5, array
  /// Hashes whose fields are those of a template. A payload has the template before the values, and a file has its number.
  case templateAndListpack, numberedTemplateListpack, templateAndValues, numberedTemplateValues
  case bitmap, expiringSetListpack, expiringSet
}

/// The first byte of a record that is no key.
enum Opcode: UInt8 {
  case noEviction = 241
  case template
  case slotSizes = 244
  case library
  case moduleData = 247
  case idleTime, frequency, property, databaseSizes, expiry, expiryInSeconds, database, end
}

enum RDBVersion {
  /// That of Redis 7.0, which all later releases of Redis and Valkey read.
  static var written: Int { 10 }
  /// That of Redis 7.4, the first one with fields that expire.
  static var expiringFields: Int { 12 }
  /// Valkey's own versions begin here.
  static var valkey: Int { 80 }

  /// A release raises its version for each new type of record, even if no key has that type. The known types keep their form, so
  /// only an unknown record is a reason to refuse a later version.
  static func requirePlausible(_ version: Int) throws {
    guard (1..<1000).contains(version) else { throw RDBError.unknown("version \(version)") }
  }
}

/// CRC-64 with Jones's polynomial, reflected.
struct Checksum {
  private(set) var value: UInt64 = 0

  private static let table = (0..<256 as Range<UInt64>).map { byte in
    (0..<8).reduce(byte) { sum, _ in sum >> 1 ^ (sum & 1) &* 0x95AC_9329_AC4B_C9B5 }
  }

  mutating func add(_ bytes: ArraySlice<UInt8>) {
    let table = Self.table
    for byte in bytes { value = table[Int(UInt8(truncatingIfNeeded: value) ^ byte)] ^ value >> 8 }
  }
}
