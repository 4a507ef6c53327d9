import Keys
import Runtime

/// Gets a request of at most 1 KiB, what its sender has proved, and where it came from; returns the answer.
package typealias JoinHandler = @Sendable ([UInt8], PeerProof, Address) async -> [UInt8]

/// The one request of a node that has no transport yet.
package final class JoinCall: @unchecked Sendable {
  // `@unchecked`: confined to the connection's loop.
  package struct NoAnswer: Error, CustomStringConvertible {
    package var description: String
  }

  private var waiter: CheckedContinuation<Result<Frame, NoAnswer>, Never>?

  package static func send(
    _ request: [UInt8], over connection: any Connection, on loop: any Loop, clock: any Clock,
    timeoutNanoseconds: UInt64 = 60_000_000_000
  ) async throws(NoAnswer) -> [UInt8] {
    let answer = try await exchange(
      Frame(kind: .join, time: .zero, payload: request), over: connection, on: loop, clock: clock,
      timeoutNanoseconds: timeoutNanoseconds)
    guard answer.kind == .response else { throw NoAnswer(description: "a \(answer.kind) in place of an answer") }
    return answer.payload
  }

  /// Sends one frame, and closes the connection behind the first one that comes back.
  static func exchange(
    _ request: Frame, over connection: any Connection, on loop: any Loop, clock: any Clock, timeoutNanoseconds: UInt64
  ) async throws(NoAnswer) -> Frame {
    try await withCheckedContinuation { waiter in
      loop.execute {
        let (call, stream) = (JoinCall(), FrameStream(connection, loop: loop, clock: clock))
        call.waiter = waiter
        let timeout = loop.schedule(after: timeoutNanoseconds) { stream.close(because: "no answer in time") }
        stream.admitPayloads(upTo: 1 << 20)
        stream.start { frame in
          call.waiter.take()?.resume(returning: .success(frame))
          stream.close(because: "the request is answered")
        } onEnd: { reason in
          timeout.cancel()
          call.waiter.take()?.resume(returning: .failure(NoAnswer(description: reason)))
        }
        stream.send(request)
      }
    }.get()
  }
}
