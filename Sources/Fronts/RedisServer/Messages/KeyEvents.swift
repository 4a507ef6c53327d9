import Schema

/// The parameter `notify-keyspace-events`: which events are published.
struct KeyEvents {
  private static var classes: String { "g$lshzxetd" }

  private var letters = ""

  init(of catalog: CatalogSnapshot) { self = KeyEvents(ClusterParameter.keyEvents.value(in: catalog)) ?? self }

  /// Nil where a letter has no meaning.
  init?(_ text: String) {
    let given = text.replacing("A", with: Self.classes)
    letters = (Self.classes + "nKEm").filter { given.contains($0) }
    if given.contains(where: { !letters.contains($0) }) { return nil }
  }

  var text: String { letters.replacing(Self.classes, with: "A") }
  var isOn: Bool { letters.contains("K") || letters.contains("E") }
  var tellsExpiry: Bool { isOn && (letters.contains("x") || letters.contains("h")) }

  func messages(for event: KeyEvent) -> [Publication] {
    guard letters.contains(event.letter) else { return [] }
    let name = Bytes(text: event.name)
    return [("K", "space", event.key, name), ("E", "event", name, event.key)].filter { letters.contains($0.0) }.map {
      Publication(channel: Bytes(text: "__key\($1)@\(event.database)__:") + $2, payload: $3)
    }
  }
}
