import Changes
import Keys
import RestQueries
import Schema
import Tokens
import Values

/// What a client wants of a channel.
struct ChannelJoin: Sendable {
  let topic: String
  let reference: String?
  let token: String?
  let bindings: [Binding]
  /// The position from which the client wants changes again.
  let since: StreamPosition?
  let hearsItself: Bool
  let wantsAcknowledgments: Bool
  /// An upper bound of the memory of its channel, which may get a larger token later.
  let byteCount: Int

  init(_ message: PhoenixMessage) throws(SQLError) {
    let configuration = message.payload["config"]
    guard message.topic.hasPrefix("realtime:") else {
      throw SQLError(.invalidParameterValue, "a topic must begin with \"realtime:\"")
    }
    /// A value of another kind must not pass for "no", least of all that of `private`.
    func isOn(_ path: String...) throws(SQLError) -> Bool {
      let malformed = SQLError(.invalidParameterValue, "config.\(path.joined(separator: ".")) must be true or false")
      var value = configuration
      for name in path {
        guard let parent = value?.given else { return false }
        guard case .object = parent else { throw malformed }
        value = parent[name]
      }
      guard let truth = (value?.given ?? .bool(false)).truth else { throw malformed }
      return truth
    }
    if try isOn("private") { throw .unsupported("a private channel") }
    if try isOn("presence", "enabled") { throw .unsupported("presence") }
    if try isOn("broadcast", "replication_ready") { throw .unsupported("broadcasts from the database") }
    guard configuration?["broadcast"]?["replay"]?.given == nil else { throw .unsupported("the replay of broadcasts") }
    guard let entries = (configuration?["postgres_changes"]?.given ?? .array([])).elements else {
      throw SQLError(.invalidParameterValue, "postgres_changes must be a list")
    }
    guard entries.count <= Limits.bindings else { throw Self.tooManyBindings }
    topic = message.topic
    reference = message.joinReference ?? message.reference
    token = try Self.token(in: message.payload)
    bindings = try entries.compactMap(\.given).enumerated().map { place, entry throws(SQLError) in
      try Binding(entry, id: place + 1)
    }
    hearsItself = try isOn("broadcast", "self")
    wantsAcknowledgments = try isOn("broadcast", "ack")
    byteCount = bindings.reduce(Token.byteCountMax + 2_000) { $0 + $1.byteCount }
    let start = (configuration?["since"] ?? message.payload["since"])?.textValue
    since = start.flatMap(StreamPosition.init(text:))
    guard start == nil || since?.rawValue ?? 0 > 0xfff else {
      throw SQLError(.invalidParameterValue, "since must be a position, as a change has it")
    }
  }

  static let tooManyBindings = SQLError(
    .programLimitExceeded, "a connection has \(Limits.bindings) entries of postgres_changes at most")

  /// Older clients call it `user_token`.
  static func token(in payload: JSONValue) throws(SQLError) -> String? {
    guard let given = payload["access_token"]?.given ?? payload["user_token"]?.given else { return nil }
    guard let text = given.string, text.utf8.count <= Token.byteCountMax else {
      throw SQLError("28P01", TokenError.malformed.description)
    }
    return text
  }
}

/// One entry of `postgres_changes`: which changes a client wants.
struct Binding: Sendable {
  let id: Int
  /// Nil stands for all.
  let kind: LiveChange.Kind?
  let schema: String?
  let table: String?
  let columns: [String]?
  let filter: ChangeFilter
  /// The texts of the entry, with its id. The client compares them with what it has sent.
  let confirmation: JSONValue
  /// An upper bound of its memory.
  let byteCount: Int

  private static let textMembers = ["event", "schema", "table", "filter"]
  /// As many as a table has.
  private static let columnsMax = 1_600

  init(_ entry: JSONValue, id: Int) throws(SQLError) {
    func name(_ key: String) -> String? { entry[key]?.string.flatMap { $0 == "*" ? nil : $0 } }
    self.id = id
    kind = name("event").flatMap { LiveChange.Kind(rawValue: $0.uppercased()) }
    schema = entry["schema"]?.given == nil ? "public" : name("schema")
    table = name("table")
    columns = entry["select"]?.elements?.map { $0.textValue ?? "" }
    guard entry["schema"]?.given ?? entry["table"]?.given != nil, kind != nil || name("event") ?? "" == "",
      columns?.count ?? 0 <= Self.columnsMax,
      Self.textMembers.allSatisfy({ entry[$0]?.given.map { $0.string != nil } ?? true }),
      entry["select"]?.given == nil || columns != nil
    else {
      throw SQLError(
        .invalidParameterValue,
        "an entry of postgres_changes has the texts event (INSERT, UPDATE, DELETE or *), schema or table or both, and filter, and the list select"
      )
    }
    do { filter = try ChangeFilter(entry["filter"]?.string ?? "") } catch { throw SQLError(error) }
    guard schema != nil && table != nil || filter.isEmpty && columns == nil else {
      throw SQLError(.invalidParameterValue, "filter and select need a schema and a table")
    }
    let texts = Self.textMembers.compactMap { name in entry[name].map { JSONValue.Member(name: name, value: $0) } }
    let selected = columns.map { [JSONValue.Member(name: "select", value: .array($0.map { .string($0) }))] } ?? []
    confirmation = .object(texts + selected + [JSONValue.Member(name: "id", value: JSONValue(id))])
    let strings = texts.compactMap(\.value.string) + (columns ?? [])
    byteCount = strings.reduce(500 + filter.byteCount) { $0 + 100 + $1.utf8.count }
  }

  /// A mistyped name beside a `*`, or one with the wildcards of `LIKE`, would get no change and no error.
  func requireKnownNames(in catalog: CatalogSnapshot) throws(SQLError) {
    if let schema, schema != "public", catalog.schema(named: schema) == nil {
      throw SQLError("3F000", "schema \"\(schema)\" does not exist")
    }
    if let table, !catalog.tables.values.contains(where: { $0.name == table && !$0.isOfOtherDatabase }) {
      throw SQLError(.undefinedTable, "no schema has a table \"\(table)\"")
    }
  }

  func covers(schema: String, table: String) -> Bool {
    self.schema?.utf8.elementsEqual(schema.utf8) ?? true && self.table?.utf8.elementsEqual(table.utf8) ?? true
  }
}
