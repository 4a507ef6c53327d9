import Expressions
import Values

extension JSONPathRun {
  /// Of one sequence. Subscripts can repeat an item, so that a short path yields very many.
  private static let itemsMax = 10_000_000

  /// Takes each result of the first step through the others before it computes the next.
  func follow(_ steps: ArraySlice<JSONPath.Step>, from item: Item, _ scope: Scope, into found: inout [Item])
    throws(SQLError)
  {
    var (steps, item) = (steps, item)
    // A member that is there is the step's one result, in any mode.
    while case .member(let name)? = steps.first, case .json(let part) = item, let value = part[name] {
      item = .json(value)
      steps.removeFirst()
    }
    guard let step = steps.first else {
      guard found.count < Self.itemsMax else { throw SQLError(.programLimitExceeded, "jsonpath yields too many items") }
      try cover(itemCount: found.count)
      return found.append(item)
    }
    try context.checkCancellation()
    guard step.unwrapsArrays, !isStrict, let array = item.array else {
      return try take(step, then: steps.dropFirst(), from: item, scope, into: &found)
    }
    for element in array.values { try take(step, then: steps.dropFirst(), from: .json(element), scope, into: &found) }
  }

  private func take(
    _ step: JSONPath.Step, then rest: ArraySlice<JSONPath.Step>, from item: Item, _ scope: Scope,
    into found: inout [Item]
  ) throws(SQLError) {
    func misfit(_ state: SQLState, _ message: @autoclosure () -> String) throws(SQLError) {
      guard scope.isLenient else { throw SQLError(state, message()) }
    }
    func yield(_ result: Item) throws(SQLError) { try follow(rest, from: result, scope, into: &found) }
    // In lax mode any value serves as an array of itself.
    var isArray: Bool { !isStrict || item.array != nil }
    switch step {
    case .member(let name):
      guard let object = item.object else {
        return try misfit("2203A", "jsonpath member accessor can only be applied to an object")
      }
      guard let value = object[name] else { return try misfit("2203A", "JSON object does not contain key \"\(name)\"") }
      try yield(.json(value))
    case .allMembers:
      guard let object = item.object else {
        return try misfit("2203C", "jsonpath wildcard member accessor can only be applied to an object")
      }
      for value in object.values { try yield(.json(value)) }
    case .allElements:
      guard isArray else {
        return try misfit("22039", "jsonpath wildcard array accessor can only be applied to an array")
      }
      guard let array = item.array else { return try yield(item) }
      for element in array.values { try yield(.json(element)) }
    case .elements(let ranges):
      guard isArray else { return try misfit("22039", "jsonpath array accessor can only be applied to an array") }
      var inner = scope
      inner.last = (item.array?.count ?? 1) - 1
      for range in ranges {
        let from = try index(range.from, inner)
        let to = try range.to.map { node throws(SQLError) in try index(node, inner) } ?? from
        if from < 0 || from > to || to > inner.last { try misfit("22033", "jsonpath array subscript is out of bounds") }
        for place in stride(from: max(from, 0), through: min(to, inner.last), by: 1) {
          try yield(item.array?[place].map(Item.json) ?? item)
        }
      }
    case .descendants(let from, let to):
      var behind = scope
      behind.isLenient = true
      try forEachDescendant(of: item, from: from, to: to) { result throws(SQLError) in
        try follow(rest, from: result, behind, into: &found)
      }
    case .filter(let condition):
      var inner = scope
      inner.current = item
      if try test(condition, inner) == true { try yield(item) }
    case .method(.size) where !isArray:
      try misfit("22039", "jsonpath item method .size() can only be applied to an array")
    case .method(let method): for result in try call(method, on: item) { try yield(result) }
    case .conversion(let method, let arguments):
      try yield(
        try JSONPathConversion(method: method, arguments: arguments, usesZone: usesZone, context: context).apply(
          to: item))
    case .datetime(let template):
      guard template == nil else { throw SQLError(.featureNotSupported, "a template in .datetime() is not supported") }
      guard let text = item.string else {
        throw SQLError("22031", "jsonpath item method .datetime() can only be applied to a string")
      }
      guard let time = Item(datetime: text) else {
        throw SQLError("22031", "datetime format is not recognized: \"\(text)\"")
      }
      try yield(time)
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
  private func forEachDescendant(of top: Item, from: Int, to: Int, _ take: (Item) throws(SQLError) -> Void)
    throws(SQLError)
  {
    var open: [JSONB.Part.Entries] = []
    var next: Item? = top
    while let item = next.take() {
      let children = (item.array ?? item.object)?.values
      let level = open.count
      if level >= from || from == .max && to == .max && level > 0 && children == nil { try take(item) }
      if level < to, let children { open.append(children) }
      while next == nil, !open.isEmpty {
        next = open[open.count - 1].next().map(Item.json)
        if next == nil { open.removeLast() }
      }
    }
  }

  private func call(_ method: JSONPath.Method, on item: Item) throws(SQLError) -> [Item] {
    func misapplied(_ state: SQLState, _ kind: String) -> SQLError {
      SQLError(state, "jsonpath item method .\(method.rawValue)() can only be applied to \(kind)")
    }
    switch method {
    case .keyvalue:
      guard let object = item.object else { throw misapplied("2203C", "an object") }
      let id = Numeric(objectCount)
      objectCount += 1
      try cover(itemCount: object.count)
      return try zip(object.names, object.values).map { name, value throws(SQLError) in
        var builder = JSONB.Builder()
        builder.beginObject()
        for (key, part) in [("id", JSONB(id).root), ("key", name), ("value", value)] {
          builder.add(string: key)
          builder.add(part)
        }
        builder.end()
        return .json(try builder.finish().root)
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
    case .size: return [Item(Numeric(Int64(item.array?.count ?? 1)))]
    case .type: return [.json(JSONB(string: item.typeName).root)]
    }
  }
}

extension JSONPath.Step {
  /// Whether lax mode applies it to each element of an array.
  fileprivate var unwrapsArrays: Bool {
    switch self {
    case .member, .allMembers, .filter, .datetime, .conversion: true
    case .method(let method): method != .type && method != .size
    case .allElements, .elements, .descendants: false
    }
  }
}
