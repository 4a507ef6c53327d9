import Foundation
import RedisServer
import Testing

@Suite struct ScriptLinkTests {
  /// A mistake in the order of the locks makes this hang.
  @Test("A task may be cancelled while its script sends a command")
  func cancelledWhileSending() async {
    for round in 0..<3_000 {
      let link = ScriptLink()
      let answered = DispatchSemaphore(value: 0)
      let task = Task {
        while true {
          if case .ended(let result) = await link.nextEvent() { return result }
          link.answer(.null)
          answered.signal()
        }
      }
      Thread.detachNewThread { while (try? link.reply(to: [])) != nil {} }
      Thread.detachNewThread {
        for _ in 0...round % 3 { answered.wait() }
        task.cancel()
      }
      await #expect(throws: CancellationError.self) { try await task.value.get() }
    }
  }
}
