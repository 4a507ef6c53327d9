import Keys

/// What `apus import` knows about the definitions of both databases. It is the comment of the import's subscription.
package struct ImportRecord: Sendable {
  /// Of the subscription.
  package static let name = "apus_import"

  /// The checksums of the two inventories, when they last meant the same.
  package var source: UInt64 = 0
  package var apus: UInt64 = 0
  /// Whether the user has made the tables.
  package var isOfRowsOnly = false
  /// How many definitions the user has chosen to go on without.
  package var refusedCount = 0
  /// The checksums of the differences and refusals that the import has begun with, or that the user has accepted since.
  package var known: Set<UInt64> = []

  private static let prefix = "Checksums of the definitions: "

  package init() {}

  package init?(comment: String?) {
    guard let comment, comment.hasPrefix(Self.prefix) else { return nil }
    let numbers = comment.dropFirst(Self.prefix.count).split(separator: " ").compactMap { UInt64($0, radix: 36) }
    guard numbers.count >= 4 else { return nil }
    source = numbers[0]
    apus = numbers[1]
    isOfRowsOnly = numbers[2] == 1
    refusedCount = Int(clamping: numbers[3])
    known = Set(numbers.dropFirst(4))
  }

  /// The statement that stores it.
  package var statement: String {
    let numbers = [source, apus, isOfRowsOnly ? 1 : 0, UInt64(refusedCount)] + known.sorted()
    let text = numbers.map { String($0, radix: 36) }.joined(separator: " ")
    return "COMMENT ON SUBSCRIPTION \(Self.name) IS '\(Self.prefix)\(text)'"
  }

  package static func checksum(of text: String) -> UInt64 {
    FNV.hash(text.utf8)
  }
}
