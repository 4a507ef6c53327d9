import CMaps
import Expressions
import Glibc
import Synchronization
import Values

/// Has GEOS construct shapes in other processes of this program, where a crash or an endless loop cannot harm the node.
///
/// Until `enable` is called, they are constructed in this process. So it is in tests and simulations, whose program is no node.
package enum ShapeHelper {
  /// The first argument of the program in a helper. The second one is its limit of memory.
  package static let command = "shape-helper"

  private struct Pool {
    var memoryBytesMax: Int?
    /// The last one is taken first, so that those which are not needed stay idle, and end.
    var idle: [HelperProcess] = []
  }

  private static let pool = Mutex(Pool())
  private static let idleMillisecondsMax = 30_000
  /// What the program has mapped before it computes anything.
  private static let programBytes = 128 << 20

  /// - Parameter memoryBytesMax: the kernel gives a helper no more, even if the node is too busy to look at it.
  package static func enable(memoryBytesMax: Int) { pool.withLock { $0.memoryBytesMax = memoryBytesMax } }

  /// The life of a helper, whose standard input is its node's socket. It returns when that is closed, or stays silent.
  package static func serve(memoryBytesMax: Int) {
    guard apus_helper_confine(programBytes + memoryBytesMax) else { return }
    let socket = HelperSocket(STDIN_FILENO, waitingFor: idleMillisecondsMax)
    // A signal that stops and continues the process also interrupts its wait.
    func leave() throws { if errno == EAGAIN { throw HelperSocket.Closed(hasLeftInput: false) } }
    do {
      while true {
        let construction = try Construction(decodingStartOf: socket.receive(reserving: { _ in }, waiting: leave))
        try socket.send(construction.answer()) {}
      }
    } catch {}
  }

  static func perform(_ construction: Construction, _ context: EvaluationContext, in workspace: Workspace) throws
    -> Construction.Product
  {
    guard let memoryBytesMax = pool.withLock({ $0.memoryBytesMax }) else { return try construction.perform(context) }
    let message = construction.encoded()
    while true {
      let idle = pool.withLock { $0.idle.popLast() }
      let helper = try idle ?? HelperProcess(memoryBytesMax: memoryBytesMax)
      do {
        let answer = try helper.answer(to: message, context, in: workspace)
        if helper.isWorthKeeping { pool.withLock { $0.idle.append(helper) } }
        return try Construction.Product(answer: answer)
      } catch let closed as HelperSocket.Closed {
        // A helper that has ended while it was idle has not begun this work.
        if idle != nil, closed.hasLeftInput { continue }
        throw SQLError(
          .helperEnded, "the process that computes this shape has ended",
          hint: "GEOS has crashed on these arguments, or the process was killed.")
      }
    }
  }
}
