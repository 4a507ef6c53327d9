/// Tells the parameters of an address apart, and adds each to a shape.
struct ClauseReader {
  private var conditions: ConditionReader
  /// Whether a parameter that is no filter is an argument of a function.
  private let takesArguments: Bool
  private var arguments: [(name: String, values: [ArraySlice<UInt8>])] = []
  private var limit: Int?
  private var offset: Int?
  private var seen: [String] = []

  init(values: [ArraySlice<UInt8>], takesArguments: Bool) {
    conditions = ConditionReader(values: values)
    self.takesArguments = takesArguments
  }

  var values: [ArraySlice<UInt8>] { conditions.values }

  mutating func read(_ parameter: QueryString.Parameter, into shape: inout Shape) throws(RestError) {
    guard shape.clauses.count + arguments.count < RestRequest.partsMax else {
      throw .limit("the address has more than \(RestRequest.partsMax) parameters")
    }
    var scanner = ParameterScanner(parameter.name, of: "parameter's name")
    var path: [String] = []
    var isQuoted = scanner.sees("\"")
    var name = try scanner.name()
    while scanner.take(".") {
      path.append(name)
      isQuoted = scanner.sees("\"")
      name = try scanner.name()
    }
    let field = try scanner.field(named: name)
    try scanner.expectEnd()
    let value = parameter.value
    shape.spelling.note(parameter.name)
    let isReserved = !isQuoted && field.path.isEmpty && Self.isReserved(name, with: value)
    guard isReserved else {
      if takesArguments, path.isEmpty, field.path.isEmpty, !ConditionReader.isFilter(value) {
        return add(argument: name, value)
      }
      return shape.clauses.append(Clause(path: path, kind: .filter(try conditions.filter(on: field, value))))
    }
    shape.spelling.note(value)
    if path.isEmpty, Self.single.contains(name) {
      if seen.contains(name) { return }
      seen.append(name)
    }
    switch (name, path.isEmpty) {
    case ("select", true): shape.selection = try SelectionReader.selection(value)
    // Clients send an empty list with a body that has no names.
    case ("columns", true): shape.columns = value.isEmpty ? nil : try SelectionReader.names(value)
    case ("on_conflict", true): shape.conflictColumns = try SelectionReader.names(value)
    // The front has read the key already.
    case ("apikey", true): break
    case ("limit", true): limit = try Self.count(value, of: name)
    case ("offset", true): offset = try Self.count(value, of: name)
    case ("limit", _), ("offset", _):
      _ = try Self.count(value, of: name)
      let place = conditions.add(value)
      shape.clauses.append(Clause(path: path, kind: name == "limit" ? .limit(place) : .offset(place)))
    case ("order", _): shape.clauses.append(Clause(path: path, kind: .order(try SelectionReader.orderings(value))))
    case ("and", _), ("or", _):
      var scanner = ParameterScanner(value, of: "logic tree")
      let parts = try conditions.group(&scanner)
      try scanner.expectEnd()
      var condition = name == "or" ? Condition.any(parts) : .all(parts)
      if path.last == "not" {
        path.removeLast()
        condition = .not(condition)
      }
      shape.clauses.append(Clause(path: path, kind: .filter(condition)))
    default: throw RestError(400, "PGRST100", "the parameter \(name) does not apply to an embedding")
    }
  }

  private static let reserved = ["select", "order", "limit", "offset", "and", "or", "columns", "on_conflict", "apikey"]
  /// Where one of these comes twice, the first counts, as in PostgREST.
  private static let single = ["select", "columns", "on_conflict"]

  /// A column may have the name of a reserved parameter, and a column or an embedding that of an operator.
  private static func isReserved(_ name: String, with value: ArraySlice<UInt8>) -> Bool {
    guard reserved.contains(name) else { return false }
    guard ConditionReader.isFilter(value) else { return true }
    return name == "select" && (try? SelectionReader.selection(value)) != nil
      || name == "order" && (try? SelectionReader.orderings(value)) != nil
  }

  private mutating func add(argument name: String, _ value: ArraySlice<UInt8>) {
    guard let place = arguments.firstIndex(where: { $0.name == name }) else { return arguments.append((name, [value])) }
    arguments[place].values.append(value)
  }

  /// The sum of two such counts cannot overflow.
  private static let countMax = 1 << 61

  private static func count(_ text: ArraySlice<UInt8>, of name: String) throws(RestError) -> Int {
    guard let count = Int(String(decoding: text, as: UTF8.self)) else {
      throw RestError(400, "PGRST100", "\(name) must be a whole number")
    }
    guard (0...countMax).contains(count) else { throw unsatisfiable("\(name) must be from 0 to \(countMax).") }
    return count
  }

  private static func unsatisfiable(_ details: String) -> RestError {
    RestError(416, "PGRST103", "Requested range not satisfiable", details: details)
  }

  /// Keeps the rows that the header `Range` names too, as `10-19` or `10-`.
  mutating func limit(to range: String) throws(RestError) {
    let ends = range.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
    guard ends.count == 2, let first = UInt32(ends[0]), let last = ends[1].isEmpty ? .max : UInt32(ends[1]),
      first <= last
    else { throw Self.unsatisfiable("The header Range must be as 0-24, and must not end before it begins.") }
    let start = max(Int(first), offset ?? 0)
    var end = ends[1].isEmpty ? nil : Int(last) + 1
    if let limit { end = min(end ?? .max, (offset ?? 0) + limit) }
    offset = start
    limit = end.map { max(0, $0 - start) }
  }

  /// - Returns: the first row of the answer.
  mutating func finish(_ shape: inout Shape) -> Int {
    if let limit { shape.clauses.append(Clause(path: [], kind: .limit(conditions.add(Array("\(limit)".utf8)[...])))) }
    if let offset {
      shape.clauses.append(Clause(path: [], kind: .offset(conditions.add(Array("\(offset)".utf8)[...]))))
    }
    for (name, given) in arguments {
      let last = conditions.add(given[given.count - 1])
      shape.arguments.append(
        Shape.Argument(name: name, value: last, list: conditions.add(ConditionReader.array(of: given))))
    }
    return offset ?? 0
  }
}
