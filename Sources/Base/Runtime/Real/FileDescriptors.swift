import Glibc

/// The process's file descriptors, of which clients' sockets must leave enough for the log, the stores and other nodes.
///
/// The kernel always gives out the lowest free number. So the lowest free one tells how many are in use at least, and a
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

  package static var supply: Supply {
    let lowest = open("/", O_RDONLY | O_CLOEXEC)
    guard lowest >= 0 else { return errno == EMFILE || errno == ENFILE ? .reserved : .ample }
    close(lowest)
    let limit = limit
    let (left, kept) = (limit - Int(lowest), min(limit / 3, 4_096))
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
