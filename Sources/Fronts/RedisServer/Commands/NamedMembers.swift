/// What hashes, sets and sorted sets do alike with their named members: list, page and sample them.
struct NamedMembers {
  let head: Head
  let space: Keyspace

  /// A collection of this size comes in one page, as in Redis.
  private static var smallCount: Int { 128 }

  /// Without the fields that have expired.
  func count() throws -> Int {
    let expired = try expiredCount()
    if expired > 0 { try space.metExpiredField(of: head) }
    return head.size - expired
  }

  /// Of the fields that have expired and still have rows.
  func expiredCount() throws -> Int {
    guard let fields = head.fields, fields.mayHaveExpired else { return 0 }
    return try space.walk(fields.entries(through: fields.now - 1), of: head, 0) { count, _ in
      count += 1
      return true
    }
  }

  /// In the order that Redis has for a small collection: fields as they were added, integers and scores ascending.
  func all() throws -> [Member] {
    let members = try space.collect(head.kind == .sortedSet ? Member.ordered : Member.named, of: head)
    if head.kind == .hash { return members.sorted { ($0.position ?? 0) < ($1.position ?? 0) } }
    return head.kind == .set ? Self.inSetOrder(members) : members
  }

  static func inSetOrder(_ members: [Member]) -> [Member] {
    guard members.count <= 512 else { return members }
    let numbers = members.compactMap { Numbers.integer($0.name) }
    return numbers.count < members.count ? members : zip(numbers, members).sorted { $0.0 < $1.0 }.map(\.1)
  }

  /// The value of a field, or the score of a member.
  static func detail(of member: Member) -> Reply { member.score.map(Reply.double) ?? .optional(member.value) }

  static func reply(_ members: [Member], withDetails: Bool, as shape: Reply.Shape = .pairs) -> Reply {
    guard withDetails else { return .bulks(members.map(\.name)) }
    return .aggregate(shape, members.flatMap { [.bulk($0.name), detail(of: $0)] })
  }

  // MARK: Pages

  /// `HSCAN`, `SSCAN` or `ZSCAN`.
  static func scan(_ name: String, of kind: Head.Kind) -> Command {
    .read(name, -3) { args, space in
      let key = try args.next()
      var options = try ScanOptions(cursor: try args.next())
      let head = try space.head(key, of: kind)
      if head.exists { try options.read(&args, of: kind) }
      return try NamedMembers(head: head, space: space).page(options)
    }
  }

  private func page(_ options: ScanOptions) throws -> Reply {
    func add(_ member: Member, to page: inout ScanOptions.Progress) {
      guard options.matches(member.name) else { return }
      page.items.append(.bulk(member.name))
      if options.wantsDetails, let detail = member.score.map(Numbers.text) ?? member.value {
        page.items.append(.bulk(detail))
      }
    }
    var start = ScanOptions.Progress()
    if head.size <= Self.smallCount {
      for member in try all() { add(member, to: &start) }
      return start.reply
    }
    guard let cursor = UInt16(exactly: options.cursor) else { return start.reply }
    let expected = min(options.count, head.size) + head.size >> 15 + 8
    return try space.walk(Self.named(from: cursor), of: head, expecting: expected, start) { page, member in
      let isAlive = try space.isAlive(member, in: head)
      guard page.admits(bucket: member.bucket, count: options.count, isDead: !isAlive) else { return false }
      guard isAlive else { return true }
      try space.source.hold(bytes: member.byteCount)
      add(member, to: &page)
      return true
    }.reply
  }

  private static func named(from bucket: UInt16) -> Range<Member.ID> {
    Member.ID(Member.id(ofBucket: bucket))..<Member.named.upperBound
  }

  // MARK: Samples

  /// Random members: distinct ones for a positive count, and any for a negative one.
  func sample(_ count: Int) throws -> [Member] {
    guard head.exists, count != 0 else { return [] }
    if count >= head.size { return try all() }
    try space.source.hold(bytes: count < 0 ? min(-count, 1 << 40) * 2 * RedisLimits.overheadBytes : 0)
    let drawn = try RandomDraw(from: head, in: space).members(abs(count), areDistinct: count > 0)
    if count < 0 { try space.source.hold(bytes: drawn.reduce(0) { $0 + $1.byteCount }) }
    return drawn
  }

  /// `HRANDFIELD` or `ZRANDMEMBER`.
  static func sample(_ name: String, of kind: Head.Kind, option: StaticString) -> Command {
    .read(name, -2) { args, space in
      let key = try args.next()
      let count = args.isAtEnd ? nil : try args.signedCount()
      let withDetails = args.take(option)
      try args.requireEnd()
      if withDetails, let count, abs(count) > Int.max / 2 { throw CommandError("value is out of range") }
      let members = try NamedMembers(head: try space.head(key, of: kind), space: space).sample(count ?? -1)
      return count == nil ? .optional(members.first?.name) : reply(members, withDetails: withDetails)
    }
  }

  /// `HLEN`, `SCARD` and their kin.
  static func count(_ name: String, of kind: Head.Kind) -> Command {
    .read(name, 2) { args, space in
      .integer(try NamedMembers(head: try space.head(try args.next(), of: kind), space: space).count())
    }
  }
}
