import Runtime
import Schema
import Synchronization

/// Tells a thread that its result is not wanted any more.
final class CancellationMark: Sendable {
  private let value = Atomic(false)
  var isSet: Bool { value.load(ordering: .relaxed) }
  func set() { value.store(true, ordering: .relaxed) }
}

extension TabletHost {
  /// Runs `body` on a thread for reads. Its mark is set when the calling task is cancelled.
  func workUntilCanceled<T: Sendable>(
    over selection: KeySelection, _ body: @escaping @Sendable (CancellationMark) throws -> T
  ) async throws -> T {
    let isScan = if case .ranges = selection { true } else { false }
    let mark = CancellationMark()
    return try await withTaskCancellationHandler {
      try await workOnReader(isScan: isScan) { try body(mark) }
    } onCancel: {
      mark.set()
    }
  }
}
