import Schema
import Values

/// What the statements about subscriptions ask of a publisher.
package protocol PublisherPlane: Sendable {
  /// Does not connect.
  func requireValid(connection: String) throws(SQLError)

  func connect(to connection: String, as name: String) async throws(SQLError) -> any PublisherConnection
}

/// It ends with its last reference.
package protocol PublisherConnection: Sendable {
  func missingPublications(among names: [String]) async throws(SQLError) -> [String]
  func tableNames(of publications: [String]) async throws(SQLError) -> [TableName]
  func createSlot(_ name: String) async throws(SQLError)
  /// Waits for the slot's reader to go.
  func dropSlot(_ name: String) async throws(SQLError)
}
