import Changes
import Keys
import RestQueries
import Schema
import Values

/// What a client wants of a channel.
struct JoinRequest: Sendable {
  let topic: String
  let reference: String?
  let token: String?
  let bindings: [Binding]
  /// The position from which the client wants changes again.
  let since: StreamPosition?
  let hearsItself: Bool
  let wantsAcknowledgments: Bool

  init(_ message: PhoenixMessage) throws(SQLError) {
    let configuration = message.payload["config"]
    guard message.topic.hasPrefix("realtime:") else {
      throw SQLError(.invalidParameterValue, "a topic must begin with \"realtime:\"")
    }
    guard configuration?["private"]?.isTrue != true else { throw .unsupported("a private channel") }
    guard configuration?["presence"]?["enabled"]?.isTrue != true else { throw .unsupported("presence") }
    guard configuration?["broadcast"]?["replay"]?.given == nil else { throw .unsupported("the replay of broadcasts") }
    let wanted = configuration?["postgres_changes"]?.elements ?? []
    topic = message.topic
    reference = message.joinReference ?? message.reference
    token = message.payload["access_token"]?.string
    bindings = try wanted.enumerated().map { place, entry throws(SQLError) in try Binding(entry, id: place + 1) }
    hearsItself = configuration?["broadcast"]?["self"]?.isTrue == true
    wantsAcknowledgments = configuration?["broadcast"]?["ack"]?.isTrue == true
    let start = (configuration?["since"] ?? message.payload["since"])?.textValue
    since = start.flatMap(StreamPosition.init(text:))
    guard start == nil || since?.rawValue ?? 0 > 0xfff else {
      throw SQLError(.invalidParameterValue, "since must be a position, as a change has it")
    }
  }
}

/// One entry of `postgres_changes`: which changes a client wants.
struct Binding: Sendable {
  let id: Int
  /// Nil stands for all.
  let kind: RowChange.Kind?
  let schema: String?
  let table: String?
  let columns: [String]?
  let filter: ChangeFilter
  /// The entry with its id. The client compares it with what it has sent.
  let confirmation: JSONValue

  init(_ entry: JSONValue, id: Int) throws(SQLError) {
    func name(_ key: String) -> String? { entry[key]?.string.flatMap { $0 == "*" || $0.isEmpty ? nil : $0 } }
    self.id = id
    kind = name("event").flatMap { RowChange.Kind(rawValue: $0.uppercased()) }
    schema = name("schema")
    table = name("table")
    columns = entry["select"]?.elements?.map { $0.textValue ?? "" }
    guard case .object(let members) = entry, kind != nil || name("event") == nil,
      ["event", "schema", "table", "filter"].allSatisfy({ entry[$0]?.given.map { $0.string != nil } ?? true }),
      entry["select"]?.given == nil || columns != nil
    else {
      throw SQLError(
        .invalidParameterValue,
        "an entry of postgres_changes has the texts event (INSERT, UPDATE, DELETE or *), schema, table and filter, and the list select"
      )
    }
    do { filter = try ChangeFilter(entry["filter"]?.string ?? "") } catch { throw SQLError(error) }
    guard schema != nil && table != nil || filter.isEmpty && columns == nil else {
      throw SQLError(.invalidParameterValue, "filter and select need a schema and a table")
    }
    confirmation = .object(members.filter { $0.name != "id" } + [JSONValue.Member(name: "id", value: JSONValue(id))])
  }

  func covers(schema: String, table: String) -> Bool {
    self.schema?.utf8.elementsEqual(schema.utf8) ?? true && self.table?.utf8.elementsEqual(table.utf8) ?? true
  }
}
