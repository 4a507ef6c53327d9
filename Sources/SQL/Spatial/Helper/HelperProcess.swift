import CMaps
import Expressions
import Glibc
import Values

/// A helper as its node sees it. The process is killed when this object ends.
final class HelperProcess: @unchecked Sendable {
  // `@unchecked`: one thread has it at a time.

  private let id: Int32
  private let socket: HelperSocket
  /// The most memory that it was seen with. Its allocator keeps what it has freed.
  private var bytesMax = 0

  private static let millisecondsBetweenLooks = 20
  private static let keptBytesMax = 64 << 20
  /// Of processor time, for a caller that nothing can cancel. Such a caller may be on an event loop.
  private static let uncancelableMillisecondsMax = 1_000

  /// - Throws: 53000.
  init(memoryBytesMax: Int) throws {
    var descriptor: Int32 = -1
    let result = apus_helper_start(ShapeHelper.command, String(memoryBytesMax), &descriptor)
    guard result > 0 else {
      throw SQLError(
        .insufficientResources, "could not start a process to compute shapes: \(String(cString: strerror(-result)))")
    }
    id = result
    socket = HelperSocket(descriptor, waitingFor: Self.millisecondsBetweenLooks)
  }

  deinit { socket.close() }

  var isWorthKeeping: Bool { bytesMax <= Self.keptBytesMax }

  /// Blocks the thread. Meanwhile the helper's memory counts as the node's. After an error the helper must not be used again.
  /// - Throws: `HelperSocket.Closed`, 53200, 54000 and 57014.
  func answer(to message: [UInt8], _ context: EvaluationContext, in workspace: Workspace) throws -> [UInt8] {
    var claim = MemoryClaim()
    defer { claim.end() }
    var start: Int?
    func look() throws {
      try context.checkCancellation()
      let usage = apus_helper_usage_of(id)
      bytesMax = max(bytesMax, usage.bytes)
      try claim.cover(bytesMax)
      let first = start ?? usage.milliseconds
      start = first
      guard context.isCanceled != nil || usage.milliseconds - first <= Self.uncancelableMillisecondsMax else {
        throw SQLError(.programLimitExceeded, "this shape takes too long to compute where it cannot be canceled")
      }
    }
    try socket.send(message, waiting: look)
    return try socket.receive(reserving: { try workspace.reserve(bytes: 2 * $0) }, waiting: look)
  }
}
