import Logging
import Sessions

extension SlowStatement {
  func write(to logger: Logger) {
    var fields: Logger.Metadata = [
      "duration_ms": "\(Double(nanoseconds / 1000) / 1000)", "statement": "\(text)", "query_id": "\(key.id)",
      "rows": "\(rows)", "user": "\(user)", "database": "\(key.database)", "pid": "\(processID)",
    ]
    if !applicationName.isEmpty { fields["application"] = "\(applicationName)" }
    if let state { fields["sqlstate"] = "\(state.code)" }
    if let trace { fields["trace_id"] = "\(trace)" }
    // The setting has asked for the line, whatever `log_level` is.
    var logger = logger
    logger.logLevel = min(logger.logLevel, .notice)
    logger.notice("slow statement", metadata: fields)
  }
}
