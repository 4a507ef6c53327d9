import Keys
import Values

extension DatabaseDescriptor {
  /// It lies among the settings, so dumps have it.
  package var dialect: Dialect {
    get { settings.last(where: \.choosesDialect).flatMap { Dialect(named: $0.value) } ?? .postgres15 }
    set {
      settings.removeAll(where: \.choosesDialect)
      if newValue == .postgres15 { return }
      settings.append(StoredSetting(role: .everyone, name: Dialect.setting, value: newValue.name))
    }
  }
}

extension StoredSetting {
  fileprivate var choosesDialect: Bool { role == .everyone && name == Dialect.setting }
}
