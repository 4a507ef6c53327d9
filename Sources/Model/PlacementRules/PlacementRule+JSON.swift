import Values

/// The text of a tablespace's `replica_placement` and `read_replica_placement`, as YugabyteDB defines them, and `max_num_replicas`
/// beside it.
///
/// ```json
/// {"num_replicas": 3, "placement_blocks": [
///   {"cloud": "aws", "region": "eu-west-1", "zone": "*", "min_num_replicas": 1, "leader_preference": 1}]}
/// ```
extension PlacementRule {
  /// - Parameter option: the option that the text stands in, for messages.
  /// - Throws: 22P02 for text that is no JSON, otherwise 22023 with the field that is wrong.
  package init(json text: String, option: String = "replica_placement") throws(SQLError) {
    self = try placement(text, option: option, PlacementRule.init(_:at:))
  }

  /// - Parameter path: where the value stands, for messages.
  package init(_ value: JSONValue, at path: PlacementPath) throws(PlacementFault) {
    let fields = try PlacementFields(
      value, path: path, known: ["num_replicas", "placement_blocks", "read_replica_placement"])
    guard let replicaCount = try fields.count("num_replicas") else { throw fields.missing("num_replicas") }
    var blocks: [PlacementBlock] = []
    for (position, value) in try fields.array("placement_blocks").enumerated() {
      let blockPath = path.field("placement_blocks").element(position)
      let block = try PlacementBlock(json: value, path: blockPath)
      if let twin = blocks.firstIndex(where: { $0.placeName == block.placeName }) {
        throw blockPath.fault(
          " names the same place as placement_blocks[\(twin)], \(block.placeName)",
          hint: "Name each place once, and ask for more replicas with min_num_replicas.")
      }
      blocks.append(block)
    }
    self.init(replicaCount: replicaCount, blocks: blocks)
    try checkSums(path)
    try checkPreferences(path)
    if let value = fields["read_replica_placement"] {
      readers = try ReadReplicas(value, at: path.field("read_replica_placement"))
    }
  }

  private func checkSums(_ path: PlacementPath) throws(PlacementFault) {
    let least = blocks.reduce(0) { $0 + $1.replicasMin }
    guard least <= replicaCount else {
      throw path.fault(
        ": the min_num_replicas of all placement_blocks are \(least) together, num_replicas is \(replicaCount)")
    }
    let most = blocks.reduce(0) { $0 + min($1.replicasMax ?? replicaCount, replicaCount) }
    guard blocks.isEmpty || most >= replicaCount else {
      throw path.fault(
        ": the max_num_replicas of all placement_blocks are \(most) together, num_replicas is \(replicaCount)")
    }
  }

  private func checkPreferences(_ path: PlacementPath) throws(PlacementFault) {
    let preferences = Set(blocks.compactMap(\.leaderPreference))
    guard let last = preferences.max(), let gap = (1...last).first(where: { !preferences.contains($0) }) else { return }
    throw path.fault(
      ": a placement block has leader_preference \(last), and none has \(gap)",
      hint: "Preferences count up from 1 without a gap; 1 is where leaders are wanted most.")
  }
}

extension ReadReplicas {
  /// - Throws: as for a rule.
  package init(json text: String, option: String) throws(SQLError) {
    self = try placement(text, option: option, ReadReplicas.init(_:at:))
  }

  package init(_ value: JSONValue, at path: PlacementPath) throws(PlacementFault) {
    if case .object(let members) = value, members.count == 1, case .string("all")? = value["num_replicas"] {
      self = .everywhere
      return
    }
    let rule = try PlacementRule(value, at: path)
    guard rule.readers == nil else { throw path.field("read_replica_placement").fault(" cannot be within another one") }
    if let leading = rule.blocks.firstIndex(where: { $0.leaderPreference != nil }) {
      throw path.field("placement_blocks").element(leading).field("leader_preference")
        .fault(" is for replicas that vote: a read replica never leads")
    }
    self.init(count: rule.replicaCount, blocks: rule.blocks)
  }
}

/// Reads an option's text, and turns its faults into errors for the user.
private func placement<Result>(
  _ text: String, option: String, _ make: (JSONValue, PlacementPath) throws(PlacementFault) -> Result
) throws(SQLError) -> Result {
  let value = try JSONValue.parse(text)
  do throws(PlacementFault) {
    return try make(value, PlacementPath(option: option))
  } catch {
    throw error.error
  }
}

extension PlacementBlock {
  fileprivate init(json: JSONValue, path: PlacementPath) throws(PlacementFault) {
    let fields = try PlacementFields(
      json, path: path,
      known: ["cloud", "region", "zone", "min_num_replicas", "max_num_replicas", "leader_preference"])
    let cloud = try fields.place("cloud")
    let region = try fields.place("region")
    let zone = try fields.place("zone")
    guard cloud != nil else {
      throw path.field("cloud").fault(
        " cannot be \"*\"", hint: "Leave placement_blocks out where replicas may be in any cloud.")
    }
    guard region != nil || zone == nil else {
      throw path.field("zone").fault(" must be \"*\", since region is \"*\"")
    }
    guard let replicasMin = try fields.count("min_num_replicas") else { throw fields.missing("min_num_replicas") }
    let replicasMax = try fields.count("max_num_replicas")
    if let replicasMax, replicasMax < replicasMin {
      throw path.field("max_num_replicas").fault(" is \(replicasMax), min_num_replicas is \(replicasMin)")
    }
    self.init(
      cloud: cloud, region: region, zone: zone, replicasMin: replicasMin, replicasMax: replicasMax,
      leaderPreference: try fields.count("leader_preference"))
  }
}

/// The fields of one object in a rule, which know where they stand.
private struct PlacementFields {
  private let object: JSONValue
  private let path: PlacementPath

  init(_ value: JSONValue, path: PlacementPath, known: [String]) throws(PlacementFault) {
    guard case .object(let members) = value else {
      throw path.fault(" must be a JSON object, not \(JSONText.typeName(of: value.description)) \(value)")
    }
    var seen: Set<String> = []
    for member in members {
      guard known.contains(member.name) else {
        throw path.fault(
          " has a field \"\(member.name)\", which is not known",
          hint: "The fields are \(known.joined(separator: ", ")).")
      }
      guard seen.insert(member.name).inserted else { throw path.field(member.name).fault(" is given twice") }
    }
    object = value
    self.path = path
  }

  subscript(_ name: String) -> JSONValue? { object[name] }

  func missing(_ name: String) -> PlacementFault { path.field(name).fault(" is missing") }

  /// A whole number above 0; nil where it is not given.
  func count(_ name: String) throws(PlacementFault) -> Int? {
    guard let value = self[name] else { return nil }
    guard case .number(let text) = value, let number = Int32(text), number > 0 else {
      throw path.field(name).fault(" must be a whole number above 0, not \(value)")
    }
    return Int(number)
  }

  /// A name; nil for `*`.
  func place(_ name: String) throws(PlacementFault) -> String? {
    guard let value = self[name] else {
      throw path.field(name).fault(" is missing", hint: "Write \"*\" where any \(name) will do.")
    }
    guard case .string(let text) = value, !text.isEmpty else {
      throw path.field(name).fault(" must be a name, not \(value)")
    }
    return text == "*" ? nil : text
  }

  func array(_ name: String) throws(PlacementFault) -> [JSONValue] {
    guard let value = self[name] else { return [] }
    guard case .array(let elements) = value else {
      throw path.field(name).fault(" must be an array, not \(JSONText.typeName(of: value.description)) \(value)")
    }
    return elements
  }
}
