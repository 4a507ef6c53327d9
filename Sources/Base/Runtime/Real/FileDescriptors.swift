import Glibc
import NIOCore

/// The process's file descriptors, of which clients' sockets must leave enough for the log, the stores and other nodes.
///
/// The kernel always gives out the lowest free number. So the number of a new socket tells how many were in use at least, and a
/// listener that closes its connections above a number keeps all higher numbers for the node.
package enum FileDescriptors {
  package enum Supply: Sendable {
    case ample
    /// Enough for short visits: a status page, or a client that is told why it is refused.
    case short
    /// The rest is for the node.
    case reserved
  }

  /// The most that may be open (`ulimit -n`).
  package static var limit: Int { limits.map { Int(clamping: $0.rlim_cur) } ?? .max }

  /// The supply by the number of a socket that was just accepted. Call it on the channel's loop.
  ///
  /// The lowest number that is free now would not do: a neighbour that has closed since would let this client keep a higher one.
  package static func supply(at channel: any Channel) -> Supply {
    let number = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: CInt.self) { $0 }
    guard let number else { return .ample }
    let limit = limit
    let left = limit - Int(number) - 1
    let kept = min(limit / 3, 4_096)
    return left > kept ? .ample : left > kept - kept / 5 ? .short : .reserved
  }

  /// Raises the soft limit to the hard limit. What the system refuses stays as it was.
  package static func raiseLimit() {
    guard var limits, limits.rlim_cur < min(limits.rlim_max, 1_048_576) else { return }
    limits.rlim_cur = min(limits.rlim_max, 1_048_576)
    _ = setrlimit(resource, &limits)
  }

  private static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)

  private static var limits: rlimit? {
    var limits = rlimit()
    return getrlimit(resource, &limits) == 0 ? limits : nil
  }
}
