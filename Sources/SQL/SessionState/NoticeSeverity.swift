import Values

package enum NoticeSeverity: String, Sendable {
  case debug = "DEBUG"
  case info = "INFO"
  case notice = "NOTICE"
  case warning = "WARNING"
  case log = "LOG"
}

extension NoticeSeverity {
  /// In the order of `client_min_messages`.
  package var rank: Int {
    switch self {
    case .debug: 0
    case .log: 1
    case .info: 2
    case .notice: 3
    case .warning: 4
    }
  }
}
