/// What an import says before its copy.
struct ImportFindings {
  struct Refusal {
    var object: String
    /// With a way around it.
    var reason: String
    /// How many definitions fail only for want of the object.
    var dependentCount = 0
  }

  /// What has to be mended.
  var obstacles: [String] = []
  /// What `--skip-refused` leaves out.
  var refusals: [Refusal] = []
  var notes: [String] = []

  mutating func stop(at names: [String], _ text: String) { obstacles += Self.lines(names, text) }

  mutating func note(_ names: [String], _ text: String) { notes += Self.lines(names, text) }

  mutating func refuse(_ object: String, _ reason: String) { refusals.append(Refusal(object: object, reason: reason)) }

  private static func lines(_ names: [String], _ text: String) -> [String] {
    names.isEmpty ? [] : ["\(text):\n\(names.joined(separator: ", "))"]
  }

  /// Gives each reason once.
  func report() {
    var groups = Dictionary(grouping: refusals, by: \.reason)
    let refused = refusals.compactMap { groups.removeValue(forKey: $0.reason) }.map { group in
      let count = group.reduce(0) { $0 + $1.dependentCount }
      return "\(group.map(\.object).joined(separator: ", "))\n\(group[0].reason)"
        + (count > 0 ? "\nDefinitions that depend on this, and were not tried: \(count)." : "")
    }
    Self.list("To mend first", obstacles)
    Self.list("Apus refuses", refused)
    Self.list("To know", notes)
  }

  static func list(_ title: String, _ items: [String]) {
    if items.isEmpty { return }
    say("\(title):\n" + items.map { "  - \($0.replacing("\n", with: "\n    "))\n" }.joined())
  }
}
