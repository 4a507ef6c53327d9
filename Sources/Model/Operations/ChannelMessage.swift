import Coding
import Schema
import Values

/// What NOTIFY tells the sessions that LISTEN to its channel.
package struct ChannelMessage: Hashable, Sendable {
  /// Where it can be heard; empty for the cluster's own database, which has several names.
  package var database: String
  package var channel: String
  package var payload: String
  /// Of the session that sent it.
  package var processID: Int32

  package init(database: String, channel: String, payload: String, processID: Int32) {
    self.database = database
    self.channel = channel
    self.payload = payload
    self.processID = processID
  }

  /// Its name among the messages that a node has missed.
  package var topic: [UInt8] { Self.topic(of: channel, in: database) }

  package static func topic(of channel: String, in database: String) -> [UInt8] {
    Array(database.utf8) + [0] + channel.utf8
  }

}

extension ChannelMessage: Record {
  package static var blank: Self { Self(database: "", channel: "", payload: "", processID: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&database)
    try coder.field(&channel)
    try coder.field(&payload)
    try coder.bitPattern(&processID)
  }
}

/// The messages of other nodes that have not reached this one.
package struct MissedMessages: Sendable {
  /// Whether one of them was sent on the channel since that time of the monotonic clock.
  package let includes: @Sendable (_ channel: String, _ database: String, _ since: UInt64) -> Bool

  package init(includes: @escaping @Sendable (String, String, UInt64) -> Bool) { self.includes = includes }
}

/// The place of a transaction's messages among those of others. Dropping it ends it.
package protocol NotificationTurn: AnyObject, Sendable {
  /// Returns when all turns that began earlier have ended, on all live nodes.
  func awaitEarlier() async
  func end()
}
