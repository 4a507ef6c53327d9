import Expressions
import Values

extension JSONPathRun {
  /// Of one sequence. Subscripts can repeat an item, so that a short path yields very many.
  private static let itemsMax = 10_000_000

  /// Takes each result of the first step through the others before it computes the next.
  func follow(_ steps: ArraySlice<JSONPath.Step>, from item: Item, _ scope: Scope, into found: inout [Item])
    throws(SQLError)
  {
    guard let step = steps.first else {
      guard found.count < Self.itemsMax else { throw SQLError(.programLimitExceeded, "jsonpath yields too many items") }
      return found.append(item)
    }
    try context.checkCancellation()
    var behind = scope
    if case .descendants = step { behind.isLenient = true }
    let targets = step.unwrapsArrays && !path.isStrict ? item.elements?.map(Item.json) ?? [item] : [item]
    for target in targets {
      for result in try take(step, from: target, scope) {
        try follow(steps.dropFirst(), from: result, behind, into: &found)
      }
    }
  }

  private func take(_ step: JSONPath.Step, from item: Item, _ scope: Scope) throws(SQLError) -> [Item] {
    func misfit(_ state: SQLState, _ message: String) throws(SQLError) -> [Item] {
      guard scope.isLenient else { throw SQLError(state, message) }
      return []
    }
    // In lax mode any value serves as an array of itself.
    var wrapped: [Item]? { item.elements?.map(Item.json) ?? (path.isStrict ? nil : [item]) }
    switch step {
    case .member(let name):
      guard case .json(let object) = item, item.members != nil else {
        return try misfit("2203A", "jsonpath member accessor can only be applied to an object")
      }
      guard let value = object[name] else { return try misfit("2203A", "JSON object does not contain key \"\(name)\"") }
      return [.json(value)]
    case .allMembers:
      if let members = item.members { return members.map { .json($0.value) } }
      return try misfit("2203C", "jsonpath wildcard member accessor can only be applied to an object")
    case .allElements:
      if let wrapped { return wrapped }
      return try misfit("22039", "jsonpath wildcard array accessor can only be applied to an array")
    case .elements(let ranges):
      guard let wrapped else { return try misfit("22039", "jsonpath array accessor can only be applied to an array") }
      var (inner, chosen): (Scope, [Item]) = (scope, [])
      inner.last = wrapped.count - 1
      for range in ranges {
        let from = try index(range.from, inner)
        let to = try range.to.map { node throws(SQLError) in try index(node, inner) } ?? from
        if from < 0 || from > to || to > inner.last {
          _ = try misfit("22033", "jsonpath array subscript is out of bounds")
        }
        if max(from, 0) <= min(to, inner.last) { chosen += wrapped[max(from, 0)...min(to, inner.last)] }
        guard chosen.count < Self.itemsMax else {
          throw SQLError(.programLimitExceeded, "jsonpath yields too many items")
        }
      }
      return chosen
    case .descendants(let from, let to): return descendants(of: item, from: from, to: to)
    case .filter(let condition):
      var inner = scope
      inner.current = item
      return try test(condition, inner) == true ? [item] : []
    case .method(.size) where wrapped == nil:
      return try misfit("22039", "jsonpath item method .size() can only be applied to an array")
    case .method(let method): return try call(method, on: item)
    case .datetime(let template):
      guard template == nil else { throw SQLError(.featureNotSupported, "a template in .datetime() is not supported") }
      guard let text = item.string else {
        throw SQLError("22031", "jsonpath item method .datetime() can only be applied to a string")
      }
      guard let time = Item(datetime: text) else {
        throw SQLError("22031", "datetime format is not recognized: \"\(text)\"")
      }
      return [time]
    }
  }

  private func index(_ node: JSONPath.Node, _ scope: Scope) throws(SQLError) -> Int {
    let found = try items(node, scope, unwraps: false)
    guard found.count == 1, let number = found[0].number else {
      throw SQLError("22033", "jsonpath array subscript is not a single numeric value")
    }
    guard let index = try? number.truncated().toInteger(Int32.self, typeName: "integer") else {
      throw SQLError("22033", "jsonpath array subscript is out of integer range")
    }
    return Int(index)
  }

  /// In the order of the document. `last` alone means the scalars.
  private func descendants(of item: Item, from: Int, to: Int) -> [Item] {
    var (found, pending): ([Item], [(item: Item, level: Int)]) = ([], [(item, 0)])
    while let (item, level) = pending.popLast() {
      let children = item.elements ?? item.members?.map(\.value)
      if level >= from || from == .max && to == .max && level > 0 && children == nil { found.append(item) }
      if level < to { pending += (children ?? []).reversed().map { (Item.json($0), level + 1) } }
    }
    return found
  }

  private func call(_ method: JSONPath.Method, on item: Item) throws(SQLError) -> [Item] {
    func misapplied(_ state: SQLState, _ kind: String) -> SQLError {
      SQLError(state, "jsonpath item method .\(method.rawValue)() can only be applied to \(kind)")
    }
    switch method {
    case .keyvalue:
      guard let members = item.members else { throw misapplied("2203C", "an object") }
      let id = JSONValue.Member(name: "id", value: .number(String(objectCount)))
      objectCount += 1
      return members.map { member in
        let key = JSONValue.Member(name: "key", value: .string(member.name))
        return .json(.object([id, key, JSONValue.Member(name: "value", value: member.value)]))
      }
    case .double:
      guard let text = item.string ?? item.number?.description else {
        throw misapplied("22036", "a string or numeric value")
      }
      guard case .float8(let value)? = try? TextFormat.parse(text, as: .float8, now: 0), value.isFinite else {
        throw SQLError("22036", "argument of jsonpath item method .double() is not a valid double precision number")
      }
      return [item.string == nil ? item : Item(Numeric(value))]
    case .abs, .floor, .ceiling:
      guard let number = item.number else { throw misapplied("22036", "a numeric value") }
      return [Item(method == .abs ? number.magnitude : method == .floor ? number.floor : number.ceiling)]
    case .size: return [Item(Numeric(Int64(item.elements?.count ?? 1)))]
    case .type: return [.json(.string(item.typeName))]
    }
  }
}

extension JSONPath.Step {
  /// Whether lax mode applies it to each element of an array.
  fileprivate var unwrapsArrays: Bool {
    switch self {
    case .member, .allMembers, .filter, .datetime: true
    case .method(let method): method != .type && method != .size
    case .allElements, .elements, .descendants: false
    }
  }
}
