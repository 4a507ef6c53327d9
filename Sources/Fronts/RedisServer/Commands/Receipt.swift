import Runtime

/// A copy of a popped element, kept until its reply has left the node. The sweeper gives the element of an old one back to its list.
///
/// It is a row under the list's name, in a generation that no head has, so it outlives an emptied list.
/// Its id is the time of the pop and a random number. Its `position` is 0 for the list's start, and else 1.
struct Receipt {
  private let deletion: Request

  static var generation: Int { .max }
  /// Long enough for a living node to delete it, also across an election.
  private static var timeoutMilliseconds: Int { 10_000 }

  /// `key id`, both. They reply how many rows went.
  static let confirm = Command.write("*confirm", 3) { try settle(&$0, $1, givesBack: false) }
  static let redeliver = Command.write("*redeliver", 3) { try settle(&$0, $1, givesBack: true) }

  static func isOverdue(_ row: Member, now: Int) -> Bool { row.order < now - timeoutMilliseconds }

  /// - Returns: its id, which the pop adds to its reply; nil for a pop that needs none.
  static func write(for element: Bytes, of list: Head, atStart: Bool, in space: Keyspace) throws -> Bytes? {
    guard space.mode != .atomic, list.table.redeliveredLists?.matches(list.key) == true else { return nil }
    var id = Member.id(at: space.now)
    id.append(bigEndian: UInt64(space.random()))
    try space.put(Member(id: id, value: element, position: atStart ? 0 : 1), in: holder(for: list))
    return id
  }

  /// Takes the id out of a pop's reply.
  init?(from reply: inout Reply, to call: Call) {
    guard call.command.awaited == .list, case .aggregate(.array, let items) = reply, items.count == 3,
      case .bulk(let key) = items[0], case .bulk(let id) = items[2]
    else { return nil }
    reply = .array(items.dropLast())
    deletion = Request([Call(internal: Self.confirm, [key, id], in: call.database)])
  }

  /// Deletes it in the background. If that fails, the element is delivered again.
  func confirm(by dispatcher: Dispatcher) {
    dispatcher.loop.spawn { _ = await dispatcher.run([deletion], as: .superuser) }
  }

  private static func holder(for list: Head) -> Head {
    var holder = list
    holder.generation = generation
    holder.formerKey = nil
    return holder
  }

  /// A key that has become something else loses the element, as it has lost the others.
  private static func settle(_ args: inout Arguments, _ space: Keyspace, givesBack: Bool) throws -> Reply {
    let head = try space.head(try args.next())
    let key = try space.documentKey(of: try args.next(), in: holder(for: head))
    guard let row = try space.members(at: [key], in: head.table)[0] else { return .array([.integer(0)]) }
    if givesBack, head.kind == .list || !head.exists {
      var list = List(head: try space.collection(head.key, of: .list), space: space)
      try list.push(row.value ?? [], atStart: row.position == 0)
      list.save()
    }
    try space.delete(row.id, from: holder(for: head))
    return .array([.integer(1)])
  }
}
