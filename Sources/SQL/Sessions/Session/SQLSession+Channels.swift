import Operations
import Schema
import Values

/// The LISTEN, UNLISTEN and NOTIFY of a transaction. They take effect when it commits (PostgreSQL manual, LISTEN and NOTIFY).
struct ChannelChanges: Sendable {
  enum Listening: Sendable {
    case begin(String)
    /// Nil: all.
    case end(String?)
  }

  /// A point to which the changes can be rolled back. A copy of them would make each later message copy all earlier ones.
  struct Mark: Sendable {
    fileprivate let listeningCount: Int
    fileprivate let messageCount: Int
  }

  var listening: [Listening] = []
  private(set) var messages: [ChannelMessage] = []
  private var known: Set<ChannelMessage> = []
  /// What its messages take.
  private(set) var bytes = 0

  init(listening: [Listening] = []) { self.listening = listening }

  var isEmpty: Bool { listening.isEmpty && messages.isEmpty }

  /// The same message twice in a transaction is heard once.
  mutating func add(_ message: ChannelMessage) {
    guard known.insert(message).inserted else { return }
    messages.append(message)
    bytes += message.sizeEstimate
  }

  var mark: Mark { Mark(listeningCount: listening.count, messageCount: messages.count) }

  mutating func rollBack(to mark: Mark) {
    listening.removeLast(max(0, listening.count - mark.listeningCount))
    while messages.count > mark.messageCount {
      let message = messages.removeLast()
      known.remove(message)
      bytes -= message.sizeEstimate
    }
  }
}

extension ChannelMessage {
  fileprivate var sizeEstimate: Int { 300 + payload.utf8.count }
}

extension SQLSession {
  func listen(_ change: ChannelChanges.Listening) { transaction?.channels.listening.append(change) }

  func notify(channel: String, payload: String) throws(SQLError) {
    guard !settings.isOnStandby else { throw SQLError("25006", "cannot execute NOTIFY during recovery") }
    guard !channel.isEmpty else { throw SQLError(.invalidParameterValue, "channel name cannot be empty") }
    guard channel.utf8.count < 64 else { throw SQLError(.invalidParameterValue, "channel name too long") }
    guard payload.utf8.count < 8000 else { throw SQLError(.invalidParameterValue, "payload string too long") }
    let message = ChannelMessage(
      database: channelDatabase, channel: channel, payload: payload, processID: facts.processID)
    try requireRoom(for: "The notification", message.sizeEstimate)
    transaction?.channels.add(message)
  }

  /// Commits in the data plane. That frees the transaction's locks, so its messages take their turn first.
  func commit(_ data: any Transaction) async throws(SQLError) {
    let ending = transaction
    if commitGuard != nil { try await guardCommit(of: data) }
    if ending?.channels.messages.isEmpty == false { ending?.notificationTurn = dataPlane.beginNotificationTurn() }
    do throws(SQLError) { try await data.commit(deadline: statementDeadline()) } catch {
      ending?.notificationTurn = nil
      throw error
    }
    recording.end()
    if commitGuard != nil, !data.options.isReadOnly { commitGuard = nil }
  }

  /// The transaction has committed. Returns when all live nodes have its messages, so that each listener hears the messages of
  /// one session in order.
  func publish(_ changes: ChannelChanges, in turn: (any NotificationTurn)? = nil) async {
    defer { turn?.end() }
    if changes.isEmpty { return }
    if !changes.listening.isEmpty {
      hasListened = true
      registry.listen(facts.processID, in: channelDatabase, at: clock.monotonicNanoseconds()) { channels in
        for change in changes.listening {
          switch change {
          case .begin(let channel): channels.insert(channel)
          case .end(let channel?): channels.remove(channel)
          case .end(nil): channels = []
          }
        }
      }
    }
    guard !changes.messages.isEmpty else { return }
    await turn?.awaitEarlier()
    registry.deliver(changes.messages)
    await dataPlane.tell(changes.messages)
  }

  private var channelDatabase: String { facts.clusterDatabases.contains(facts.database) ? "" : facts.database }
}
