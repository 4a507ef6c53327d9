import Logging
import SessionState
import Sessions

extension ReplayReport {
  func write(to logger: Logger) {
    var fields: Logger.Metadata = ["outcome": "\(outcome.rawValue)", "cause": "\(cause)", "pid": "\(processID)"]
    if statementCount > 0 { fields["statements"] = "\(statementCount)" }
    if !applicationName.isEmpty { fields["application"] = "\(applicationName)" }
    logger.info(outcome == .replayed ? "replayed a transaction" : "could not replay a transaction", metadata: fields)
  }
}
