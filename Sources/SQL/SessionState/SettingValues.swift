import Keys

/// The values of a session's settings, by their names in lower case.
///
/// A transaction keeps a copy to go back to. The few values that were set lie apart, so a change copies only these.
struct SettingValues: Equatable {
  private let first: [String: String]
  /// None is equal to its value in `first`.
  private var changed = SmallDictionary<String, String>()
  /// Of all names and values.
  private(set) var bytes: Int

  init(_ first: [String: String]) {
    self.first = first
    bytes = first.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count }
  }

  /// Nil takes a name back to its first value, or removes one that had none.
  subscript(key: String) -> String? {
    get { changed[key] ?? first[key] }
    set {
      func size(_ value: String?) -> Int { value.map { key.utf8.count + $0.utf8.count } ?? 0 }
      let original = first[key]
      bytes += size(newValue ?? original) - size(changed[key] ?? original)
      changed[key] = newValue == original ? nil : newValue
    }
  }

  static func == (a: Self, b: Self) -> Bool {
    a.first == b.first && a.changed.count == b.changed.count && a.changed.allSatisfy { b.changed[$0.key] == $0.value }
  }

  var all: [String: String] { first.merging(changed.lazy.map { ($0.key, $0.value) }) { _, new in new } }

  mutating func replaceAll(by new: [String: String]) {
    self = SettingValues(first)
    for (key, value) in new { self[key] = value }
  }
}
