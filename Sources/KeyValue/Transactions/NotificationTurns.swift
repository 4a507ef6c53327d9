import Coding
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Transport

/// Orders the notifications of transactions that waited for each other. A transaction takes a turn before it commits, and ends it when
/// all nodes have its messages. One that has waited for its locks takes a turn with a later time, and publishes behind all earlier ones.
final class NotificationTurns: Sendable {
  private let open = Mutex<Set<HybridTime>>([])

  private final class Turn: NotificationTurn {
    let gateway: Gateway
    let time: HybridTime

    init(at gateway: Gateway) {
      (self.gateway, time) = (gateway, gateway.clock.now())
      let isNew = gateway.turns.open.withLock { $0.insert(time).inserted }
      precondition(isNew, "two turns of notifications have the time \(time)")
    }

    deinit { end() }

    func awaitEarlier() async {
      _ = await gateway.askOthers(.notificationTurns, time.encoded()) { _ in }
      await gateway.awaitTurns(before: time)
    }

    func end() { gateway.turns.open.withLock { _ = $0.remove(time) } }
  }

  fileprivate func begin(at gateway: Gateway) -> any NotificationTurn { Turn(at: gateway) }

  fileprivate func hasOpen(before time: HybridTime) -> Bool { open.withLock { $0.contains { $0 < time } } }
}

extension Gateway {
  package func beginNotificationTurn() -> (any NotificationTurn)? { turns.begin(at: self) }

  func serveNotificationTurns() {
    router.transport.handle(NodeService.notificationTurns.rawValue, on: router.loop) { _, bytes, _ in
      await self.awaitTurns(before: try HybridTime(decodingStartOf: bytes))
      return []
    }
  }

  /// An earlier commit may wait for a leader. It holds up the notifications of others for a second at most.
  fileprivate func awaitTurns(before time: HybridTime) async {
    let timeout = router.now + 1_000_000_000
    while turns.hasOpen(before: time), router.now < timeout, await router.loop.sleep(nanoseconds: 100_000) {}
  }
}
