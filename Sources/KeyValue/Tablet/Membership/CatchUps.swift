import Raft

/// Requests to know when this replica, leader or not, has applied everything that was committed when they were made
/// (read index, Raft thesis §6.4). A request's token is its context in Raft.
struct CatchUps {
  private let turns: TurnQueue
  private var asking: Set<UInt64> = []
  private var waiting: [(index: LogIndex, token: RequestToken)] = []

  init(answering turns: TurnQueue) { self.turns = turns }

  mutating func begin(_ token: RequestToken) { asking.insert(token.number) }

  mutating func leaderAnswered(_ context: UInt64, index: LogIndex) {
    if asking.remove(context) != nil { wait(for: index, RequestToken(context)) }
  }

  /// Waits until `index` is applied here.
  mutating func wait(for index: LogIndex, _ token: RequestToken) { waiting.append((index, token)) }

  mutating func refused(_ context: UInt64) {
    if asking.remove(context) != nil { turns.answer(RequestToken(context), .caughtUp(false)) }
  }

  mutating func applied(through index: LogIndex) {
    for request in waiting where request.index <= index { turns.answer(request.token, .caughtUp(true)) }
    waiting.removeAll { $0.index <= index }
  }

  mutating func refuseAll() {
    for context in asking.sorted() { refused(context) }
    for request in waiting { turns.answer(request.token, .caughtUp(false)) }
    waiting = []
  }
}
