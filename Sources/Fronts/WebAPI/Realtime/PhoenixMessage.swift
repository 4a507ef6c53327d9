import Values

/// A message of Phoenix's channels, which Supabase's clients speak.
struct PhoenixMessage: Sendable {
  /// The first has objects. The second has arrays, and a binary form for broadcasts.
  enum Version: String, Sendable {
    case first = "1.0.0"
    case second = "2.0.0"
  }

  var topic: String
  var event: String
  var payload: JSONValue
  /// A reply repeats it.
  var reference: String?
  /// That of the message that has joined the channel.
  var joinReference: String?
  /// The payload of a broadcast that is no JSON.
  var bytes: [UInt8]?

  /// Also of a reference.
  static let topicBytesMax = 255

  /// An upper bound of the memory that parsing a message takes. The head of a binary one would mislead the count of nodes.
  static func parsedBytes(of data: [UInt8], isText: Bool) -> Int {
    if isText { return JSONValue.treeBytes(of: data) }
    let headCount = data.dropFirst().prefix(5).reduce(7) { $0 + Int($1) }
    return data.dropFirst(6).first == 1 ? JSONValue.treeBytes(of: Array(data.dropFirst(headCount))) : 2 * data.count
  }

  /// Nil for anything else.
  init?(_ data: [UInt8], isText: Bool) {
    if isText { self.init(text: data) } else { self.init(binary: data) }
  }

  private init?(text data: [UInt8]) {
    guard let document = try? JSONValue.parse(utf8: data, depthMax: 100) else { return nil }
    let parts: [JSONValue?] =
      document.elements ?? ["join_ref", "ref", "topic", "event", "payload"].map { document[$0] }
    guard parts.count == 5, let topic = parts[2]?.string, let event = parts[3]?.string, let payload = parts[4],
      [topic, parts[0]?.textValue, parts[1]?.textValue].allSatisfy({ $0?.utf8.count ?? 0 <= Self.topicBytesMax })
    else { return nil }
    self.topic = topic
    self.event = event
    self.payload = payload
    joinReference = parts[0]?.textValue
    reference = parts[1]?.textValue
  }

  /// The kind 3, the lengths of five texts, whether the payload is JSON, the texts, and the payload.
  private init?(binary data: [UInt8]) {
    guard data.count >= 7, data[0] == 3 else { return nil }
    var rest = data.dropFirst(7)
    var texts: [String] = []
    for length in data[1...5].map(Int.init) {
      guard rest.count >= length, let text = String(validating: rest.prefix(length), as: UTF8.self) else { return nil }
      texts.append(text)
      rest = rest.dropFirst(length)
    }
    var content: JSONValue?
    if data[6] == 1 {
      content = try? JSONValue.parse(utf8: Array(rest), depthMax: 100)
      guard content != nil else { return nil }
    } else {
      bytes = Array(rest)
    }
    joinReference = texts[0].isEmpty ? nil : texts[0]
    reference = texts[1].isEmpty ? nil : texts[1]
    topic = texts[2]
    event = "broadcast"
    let wishes = try? JSONValue.parse(texts[4], depthMax: 4)
    payload = JSONValue([
      "type": .string("broadcast"), "event": .string(texts[3]), "payload": content, "persist": wishes?["persist"],
    ])
  }

  /// The text before and behind the payload of a message to a client.
  static func frame(topic: String, event: String, reference: String?, joinReference: String?, in version: Version)
    -> (head: [UInt8], tail: UInt8)
  {
    let parts = [joinReference, reference, topic, event].map { $0.map { JSONValue.string($0).description } ?? "null" }
    guard version == .first else { return (Array("[\(parts.joined(separator: ",")),".utf8), UInt8(ascii: "]")) }
    let head = #"{"join_ref":\#(parts[0]),"ref":\#(parts[1]),"topic":\#(parts[2]),"event":\#(parts[3]),"payload":"#
    return (Array(head.utf8), UInt8(ascii: "}"))
  }

  /// A broadcast to a client of the second version: the kind 4, three lengths, 0 for bytes, the topic, the event, and the bytes.
  static func binaryBroadcast(topic: String, event: String, _ bytes: [UInt8]) -> [UInt8] {
    [4, UInt8(topic.utf8.count), UInt8(event.utf8.count), 0, 0] + topic.utf8 + event.utf8 + bytes
  }
}
