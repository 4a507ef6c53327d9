import Expressions
import Values

/// One call of `JSON_EXISTS`, `JSON_VALUE` or `JSON_QUERY` (PostgreSQL 18's manual, 9.16.3). `FunctionID.jsonQuery` lists its arguments.
struct JSONQuery {
  private let values: [Datum]
  private let types: [SQLType]
  private let context: EvaluationContext
  private let options: JSONQueryOptions

  private enum Place: Int { case options, document, path, sample, onEmpty, onError, variables }

  init(_ values: [Datum], _ types: [SQLType], _ context: EvaluationContext) throws(SQLError) {
    _ = try values.argument(Place.onError.rawValue)
    self.values = values
    self.types = types
    self.context = context
    options = JSONQueryOptions(rawValue: Int32(truncatingIfNeeded: try values[Place.options.rawValue].integer()))
  }

  private var type: SQLType { types[Place.sample.rawValue] }

  func result() throws(SQLError) -> Datum {
    let document = values[Place.document.rawValue]
    let path = values[Place.path.rawValue]
    if document.isNull || path.isNull { return .null }
    let run = try JSONPathRun(of: document, path: path, variables: .passed(try variables()), usesZone: true, context)
    do throws(SQLError) {
      if options.contains(.exists) { return try converted(try run.hasItems()) }
      let items = try run.items()
      if !items.isEmpty { return options.contains(.value) ? try scalar(of: items) : try self.document(of: items) }
    } catch {
      guard error.isOfDocument, !options.contains(.failsOnError) else { throw error }
      return try fallback(.onError)
    }
    if options.contains(.failsOnEmpty) { throw SQLError("22035", "no SQL/JSON item found for specified path") }
    return try fallback(.onEmpty)
  }

  /// Times stay times, so that the path can compare them.
  private func variables() throws(SQLError) -> [(name: String, value: JSONPathItem)] {
    try stride(from: Place.variables.rawValue, to: values.count - 1, by: 2).map { place throws(SQLError) in
      let name = try values[place].string()
      let value = values[place + 1]
      let type = types[place + 1]
      if !value.isNull, let time = JSONPathItem(time: value, of: type.kind) { return (name, time) }
      let document = try Datum.document { builder throws(SQLError) in try builder.add(value, type, context) }
      return (name, .json(try document.document().root))
    }
  }

  // MARK: Results

  private func scalar(of items: [JSONPathItem]) throws(SQLError) -> Datum {
    guard items.count == 1, !items[0].value.isContainer else {
      throw SQLError(
        items.count == 1 ? "2203F" : "22034", "JSON path expression in JSON_VALUE must return single scalar item")
    }
    if items[0].isNull { return .null }
    let item = items[0].value
    if type.kind == .json || type.kind == .jsonb { return try parsed(item.description) }
    if case .time(let time, let kind, _) = items[0] {
      return try parsed(TextFormat.text(time, as: SQLType(kind), settings: context.settings))
    }
    return try parsed(item.string ?? item.boolean.map { $0 ? "t" : "f" } ?? item.description)
  }

  private func document(of items: [JSONPathItem]) throws(SQLError) -> Datum {
    guard options.contains(items.count == 1 ? .wrapsOne : .wrapsSeveral) else {
      guard items.count == 1 else {
        throw SQLError(
          "22034", "JSON path expression in JSON_QUERY must return single item when no wrapper is requested",
          hint: "Use the WITH WRAPPER clause to wrap SQL/JSON items into an array.")
      }
      return try converted(items[0].value)
    }
    let array = try Datum.document { builder in
      builder.beginArray()
      for item in items { builder.add(item.value) }
      builder.end()
    }
    return try converted(try array.document().root)
  }

  /// A default of type `jsonb`, or the truth value of an `EXISTS` column, still has to get the result's type.
  private func fallback(_ place: Place) throws(SQLError) -> Datum {
    let value = values[place.rawValue]
    if value.isNull || types[place.rawValue] == type { return value }
    do throws(SQLError) {
      if case .bool(let truth) = value { return try converted(truth) }
      return try converted(try value.document().root)
    } catch {
      let clause = place == .onEmpty ? "ON EMPTY" : "ON ERROR"
      throw SQLError(
        .datatypeMismatch, "could not coerce \(clause) expression to the RETURNING type", detail: error.message)
    }
  }

  // MARK: Conversions

  private func converted(_ truth: Bool) throws(SQLError) -> Datum {
    if type.kind == .boolean { return .bool(truth) }
    return type.kind == .int4 ? .int4(truth ? 1 : 0) : try parsed(truth ? "true" : "false")
  }

  /// Arrays and rows are filled from their parts. Any other type reads the text of the value.
  private func converted(_ value: JSONB.Part) throws(SQLError) -> Datum {
    if options.contains(.omitsQuotes) { return try parsed(value.string ?? value.description) }
    if type.kind == .jsonb { return Datum(value) }
    guard type.kind.element != nil || type.kind == .record else { return try parsed(value.description) }
    guard value.isContainer else {
      throw type.kind == .record
        ? SQLError(.invalidParameterValue, "cannot call populate_composite on a scalar")
        : SQLError(.invalidTextRepresentation, "expected JSON array")
    }
    return try fieldValue(of: value.description, as: type, name: "", context)
  }

  private func parsed(_ text: String) throws(SQLError) -> Datum {
    try TextFormat.parse(text, as: type.forInput, settings: context.settings, now: context.transactionTime)
      .applyingModifier(of: type, explicitCast: false)
  }
}
