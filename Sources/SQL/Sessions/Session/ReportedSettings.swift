import SessionState

/// What a client was last told of the settings that it is told.
struct ReportedSettings {
  private var values: [(name: String, value: String)]
  private(set) var changeCount: Int
  private var builtInChangeCount: Int

  init(_ settings: Settings) {
    values = settings.reported
    changeCount = settings.changeCount
    builtInChangeCount = settings.builtInChangeCount
  }

  /// Those that differ now. They count as told.
  mutating func takeChanges(of settings: Settings) -> [(name: String, value: String)] {
    // An application may set a role and settings of its own in every transaction.
    let candidates =
      builtInChangeCount == settings.builtInChangeCount
      ? settings.reportedOfRoles : settings.reported.enumerated().map { (place: $0.offset, value: $0.element.value) }
    changeCount = settings.changeCount
    builtInChangeCount = settings.builtInChangeCount
    var changed: [(name: String, value: String)] = []
    for (place, value) in candidates where values[place].value != value {
      values[place].value = value
      changed.append(values[place])
    }
    return changed
  }
}
