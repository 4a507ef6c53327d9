import Values

/// When a job runs again after conflicts or outages have made its last runs fail.
struct Retries {
  /// Seconds since the Unix epoch.
  private(set) var notBefore = 0
  private var delaySeconds = 1
  /// In a row.
  private var conflictCount = 0

  private static let delaySecondsMax = 60
  /// These runs take about two minutes. A job that has only conflicts for so long causes them itself.
  private static let conflictsMax = 8

  /// Whether a run that fails with this error leaves its due time to another run.
  func repeats(after error: SQLError) -> Bool {
    error.isPassing && (!error.isConflict || conflictCount + 1 < Self.conflictsMax)
  }

  /// - Parameter error: nil for a run that has succeeded.
  mutating func noteRun(endingIn error: SQLError?, at now: Int) {
    if let error, repeats(after: error) {
      notBefore = now + delaySeconds
      delaySeconds = min(2 * delaySeconds, Self.delaySecondsMax)
    } else {
      notBefore = 0
      delaySeconds = 1
    }
    conflictCount = error?.isConflict == true ? conflictCount + 1 : 0
  }
}
