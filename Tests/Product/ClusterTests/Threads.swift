import Foundation
import Synchronization

/// Runs `body` for all items at once, each on a thread of its own: for clients, which mostly wait.
/// - Throws: the error of the first item that had one, once all have ended.
func onThreads<Item: Sendable, Answer: Sendable>(
  _ items: [Item], _ body: @escaping @Sendable (Item) throws -> Answer
) throws -> [Answer] {
  let results = Mutex<[Int: Result<Answer, any Error>]>([:])
  let ended = DispatchSemaphore(value: 0)
  for (place, item) in items.enumerated() {
    Thread.detachNewThread {
      let result = Result { try body(item) }
      results.withLock { $0[place] = result }
      ended.signal()
    }
  }
  for _ in items { ended.wait() }
  return try results.withLock { $0 }.sorted { $0.key < $1.key }.map { try $0.value.get() }
}
