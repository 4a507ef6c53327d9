import Keys

/// `SORT` and `SORT_RO`. Text is ordered by its bytes.
struct Sort {
  static let all: [Command] = [.write("sort", -2, keys: .withStore(optionsAt: 2), run), .read("sort_ro", -2, run)]

  private let space: Keyspace
  private var isDescending = false
  private var isByText = false
  /// `BY` with a pattern that has no `*`.
  private var keepsOrder = false
  private var limit = (skip: 0, count: -1)
  private var weights: Bytes?
  private var outputs: [Bytes] = []
  private var target: Bytes?

  private init(_ args: inout Arguments, _ space: Keyspace) throws {
    self.space = space
    while !args.isAtEnd {
      switch try args.next().keyword {
      case "asc": isDescending = false
      case "desc": isDescending = true
      case "alpha": isByText = true
      case "limit" where args.remainingCount >= 2: limit = (try args.integer(), try args.integer())
      case "store" where args.command == "sort": target = try args.next()
      case "get": outputs.append(try args.next())
      case "by":
        weights = try args.next()
        if weights?.contains(UInt8(ascii: "*")) == false { keepsOrder = true }
      default: throw CommandError.syntax
      }
    }
  }

  private static func run(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let key = try args.next()
    var sort = try Sort(&args, space)
    let elements = try sort.chosen(from: try space.head(key))
    let columns = try (sort.outputs.isEmpty ? [Bytes(text: "#")] : sort.outputs).map { try sort.values($0, elements) }
    let places = 0..<elements.count * columns.count
    func value(_ place: Int) -> Bytes? { columns[place % columns.count][place / columns.count] }
    guard let target = sort.target else { return .array(places.map { .optional(value($0)) }) }
    let old = try space.head(target)
    var list = List(head: space.replacing(old, by: .list), space: space)
    try space.steps.each(of: places) { try list.put(value($0) ?? [], at: $0) }
    list.head.size = places.count
    if old.exists || !places.isEmpty { list.save() }
    return .integer(places.count)
  }

  /// The elements within the limit, in order.
  private mutating func chosen(from head: Head) throws -> [Bytes] {
    guard [.none, .list, .set, .sortedSet].contains(head.kind) else { throw CommandError.wrongType }
    if keepsOrder, head.kind == .set, target != nil || space.mode == .atomic {
      // A set has no order, so Redis sorts what it stores or gives to a script.
      keepsOrder = false
      isByText = true
      weights = nil
    }
    let wanted = (0..<head.size).dropFirst(max(0, limit.skip)).prefix(limit.count < 0 ? head.size : limit.count)
    if keepsOrder {
      guard isDescending, head.kind != .set else { return try elements(wanted, of: head) }
      let found = try elements(head.size - wanted.upperBound..<head.size - wanted.lowerBound, of: head)
      return try space.steps.once { found.reversed() }
    }
    let all = try elements(0..<head.size, of: head)
    let texts = try values(weights ?? Bytes(text: "#"), all)
    return try space.steps.once {
      // Among texts a missing one comes first.
      let numbers = try texts.map { isByText ? ($0 == nil ? 0 : 1) : try Self.number($0 ?? []) }
      func isLess(_ a: Int, _ b: Int) -> Bool {
        if numbers[a] != numbers[b] { return numbers[a] < numbers[b] }
        return isByText ? KeyRange.isLess(texts[a] ?? [], texts[b] ?? []) : KeyRange.isLess(all[a], all[b])
      }
      let order = all.indices.sorted { isDescending ? isLess($1, $0) : isLess($0, $1) }
      return order[wanted.clamped(to: order.indices)].map { all[$0] }
    }
  }

  private static func number(_ text: Bytes) throws -> Double {
    // A zero byte ends the number. An infinity that has digits is an overflow.
    let text = Bytes(text.prefix { $0 != 0 })
    guard let number = Numbers.double(text, isBound: true), number.isFinite || !text.contains(where: { $0 &- 48 < 10 })
    else { throw CommandError("One or more scores can't be converted into double") }
    return number
  }

  private func elements(_ ranks: Range<Int>, of head: Head) throws -> [Bytes] {
    if ranks.isEmpty { return [] }
    if head.kind == .list {
      let found = try space.collect(List(head: head, space: space).ids(ranks), of: head, limit: ranks.count)
      return try space.steps.once { found.map { $0.value ?? [] } }
    }
    if head.kind == .set {
      let found = try NamedMembers(head: head, space: space).all()
      return try space.steps.once { found[ranks.clamped(to: found.indices)].map(\.name) }
    }
    let found = try SortedSet(head, in: space).members(SortedSet.Selection(skip: ranks.lowerBound, limit: ranks.count))
    return try space.steps.once { found.map(\.name) }
  }

  /// For each element, the string or the field (`key->field`) that the pattern names with the element in the place of `*`.
  private func values(_ pattern: Bytes, _ elements: [Bytes]) throws -> [Bytes?] {
    try space.steps.reserve(bytes: elements.count * (pattern.count + RedisLimits.overheadBytes))
    return try space.steps.loop([Bytes?]()) { found in
      let names = elements[found.count...].prefix(1_000)
      try space.source.hold(bytes: names.reduce(0) { $0 + $1.count })
      let part = try lookUp(pattern, names)
      if !pattern.isKeyword("#") { try space.source.hold(bytes: part.reduce(0) { $0 + ($1?.count ?? 0) }) }
      found += part
      return found.count < elements.count
    }
  }

  private func lookUp(_ pattern: Bytes, _ elements: ArraySlice<Bytes>) throws -> [Bytes?] {
    guard let star = pattern.firstIndex(of: UInt8(ascii: "*")) else {
      return elements.map { pattern.isKeyword("#") ? $0 : nil }
    }
    let arrow = (star..<pattern.count).dropLast(2).first { pattern[$0] == "-" && pattern[$0 + 1] == ">" }
    let suffix = pattern[(star + 1)..<(arrow ?? pattern.count)]
    let keys = elements.map { Bytes(pattern[..<star]) + $0 + suffix }
    let table = try space.table()
    try space.source.prefetch(heads: keys.filter { $0.count <= RedisLimits.nameBytesMax }, in: table)
    let heads = try keys.map { $0.count <= RedisLimits.nameBytesMax ? try space.head($0) : nil }
    guard let arrow else {
      var strings = try space.strings(of: heads.compactMap { $0?.kind == .string ? $0 : nil })[...]
      return heads.map { $0?.kind == .string ? strings.removeFirst() : nil }
    }
    let field = try Member.id(named: Bytes(pattern[(arrow + 2)...]))
    let hashes = heads.compactMap { $0?.kind == .hash ? $0 : nil }
    let places = try hashes.map { try space.documentKey(of: field, in: $0) }
    var fields = try space.members(at: places, in: table)[...]
    return try heads.map { head in
      guard let head, head.kind == .hash, let field = fields.removeFirst() else { return nil }
      return try space.isAlive(field, in: head) ? field.value : nil
    }
  }
}
