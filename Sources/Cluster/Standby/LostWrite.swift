/// A line of the report of what an old primary drops. Users read its JSON.
package struct LostWrite: Codable, Sendable {
  package enum Action: String, Codable, Sendable {
    case create, alter, drop
    /// A sequence has another position.
    case setval
    /// The table has new storage. All its rows follow, as inserts.
    case truncate
    case insert, update, delete
  }

  /// A part of the report.
  package struct Page: Codable, Sendable {
    package var lines: [LostWrite] = []
    /// Where the next one begins; nil at the end.
    package var resume: [UInt8]?
  }

  /// The text of each column, by its name.
  package typealias Values = [String: String?]

  package var action: Action
  /// Such as `table` or `role`.
  package var kind: String
  package var database: String?
  package var schema: String?
  package var name: String
  package var old: Values?
  package var new: Values?
}
