import Expressions
import Plan
import Schema
import Syntax
import Values

/// `JSON_EXISTS`, `JSON_VALUE`, `JSON_QUERY` and the columns of `JSON_TABLE`.
extension JSONBinder {
  mutating func query() throws(SQLError) -> Expression {
    let named = try returning()
    let function = function(returning: named?.type)
    let type = named?.type ?? (function == .exists ? .boolean : function == .value ? .text : .jsonb)
    let options = try options(of: function)
    let document = try value(at: 0, as: .jsonb)
    let path = try path()
    var variables: [Expression] = []
    for (place, name) in json.variables.enumerated() {
      variables += [.constant(.text(name), .text), try value(at: 2 + place)]
    }
    let onEmpty = try fallback(json.onEmpty ?? .null, as: type, of: function, isOnError: false)
    let onError = try fallback(
      json.onError ?? (function == .exists ? .false : .null), as: type, of: function, isOnError: true)
    let isImmutable =
      (type.hasFixedJSON || type.kind == .float4 || type.kind == .float8) && path.isPathWithoutTimes
      && variables.allSatisfy(\.type.hasFixedJSON)
    func made(_ options: JSONQueryOptions, _ type: SQLType, _ fallbacks: [Expression]) -> Expression {
      let head = [.constant(.int4(options.rawValue), .int4), document, path, Expression.constant(.null, type)]
      return .call(.jsonQuery(isImmutable: isImmutable), head + fallbacks + variables, type)
    }
    var result = made(options, type, [onEmpty, onError])
    if let domain = named?.declared.flatMap(binder.context.catalog.columnDomain), !domain.rules.isEmpty,
      !options.contains(.failsOnError)
    {
      guard !domain.needsSession, !domain.rules.contains(where: \.isForElements), !result.isVolatile else {
        throw .unsupported("this domain without ERROR ON ERROR", at: json.returning?.location)
      }
      // A value that was found, and breaks a rule of the domain, is an error like any other.
      let isFound = made(.exists, .boolean, [.constant(.null, .boolean), .constant(.bool(false), .boolean)])
      let isBroken = Expression.or(domain.rules.map { $0.violation(by: result) })
      let instead = onError.type == type ? onError : try binder.coerce(onError, to: type, .explicit, at: nil)
      let condition = function == .exists ? isBroken : .and([isFound, isBroken])
      result = .when([WhenClause(condition: condition, result: instead)], otherwise: result, type)
    }
    return try binder.bounded(binder.checked(result, as: named?.declared), at: call.location)
  }

  private func function(returning type: SQLType?) -> JSONSyntax.Function {
    guard json.function == .column, let type else { return json.function }
    let hasParts = type.isJSON || type.kind.element != nil || type.kind == .record
    return hasParts || json.returningFormat != nil || json.wrapper != nil || json.omitsQuotes != nil ? .query : .value
  }

  private func options(of function: JSONSyntax.Function) throws(SQLError) -> JSONQueryOptions {
    if function == .value, json.returningFormat != nil {
      throw SQLError(.syntaxError, "cannot specify FORMAT JSON in RETURNING clause of JSON_VALUE()", at: call.location)
    }
    var options: JSONQueryOptions = function == .exists ? .exists : function == .value ? .value : []
    if json.wrapper == .unconditional { options.formUnion([.wrapsOne, .wrapsSeveral]) }
    if json.wrapper == .conditional { options.insert(.wrapsSeveral) }
    if json.omitsQuotes == true {
      guard !options.contains(.wrapsSeveral) else {
        throw SQLError(
          .syntaxError, "SQL/JSON QUOTES behavior must not be specified when WITH WRAPPER is used", at: call.location)
      }
      options.insert(.omitsQuotes)
    }
    if json.onEmpty == .error { options.insert(.failsOnEmpty) }
    if json.onError == .error { options.insert(.failsOnError) }
    return options
  }

  private mutating func path() throws(SQLError) -> Expression {
    let given = try binder.bindUnsettled(call.arguments[1])
    guard given.type.kind == .unknown || given.type.kind == .jsonpath || given.type.isString else {
      throw SQLError(
        .datatypeMismatch,
        "JSON path expression must be of type jsonpath, not of type \(TypeCatalog.format(given.type.unmodified))",
        at: call.arguments[1].location)
    }
    return try binder.coerce(given, to: SQLType(.jsonpath), .explicit, at: call.arguments[1].location)
  }

  /// - Returns: a value of the result's type, or one of `jsonb` or `boolean` that the call converts if it needs it.
  private mutating func fallback(
    _ behavior: JSONSyntax.Behavior, as type: SQLType, of function: JSONSyntax.Function, isOnError: Bool
  ) throws(SQLError) -> Expression {
    let allowed: [JSONSyntax.Behavior] =
      switch function {
      case .exists where isOnError: [.error, .true, .false, .unknown]
      case .query: [.error, .null, .default, .emptyArray, .emptyObject]
      default: [.error, .null, .default]
      }
    guard allowed.contains(behavior) else {
      let clause = isOnError ? "ON ERROR" : "ON EMPTY"
      throw SQLError(
        .syntaxError, "invalid \(clause) behavior",
        detail: "Only \(allowed.map { $0.rawValue.uppercased() }.joined(separator: ", ")) are allowed there.",
        at: call.location)
    }
    switch behavior {
    case .error, .null, .unknown: return .constant(.null, type)
    case .true, .false: return .constant(.bool(behavior == .true), .boolean)
    case .emptyArray, .emptyObject:
      return .constant(.jsonb(try JSONB(parsing: behavior == .emptyArray ? "[]" : "{}")), .jsonb)
    case .default: return try value(ofDefault: isOnError ? call.arguments.count - 1 : json.firstDefault, as: type)
    }
  }

  private mutating func value(ofDefault place: Int, as type: SQLType) throws(SQLError) -> Expression {
    let written = call.arguments[place]
    let isOfRows = written.hasSubquery || binder.scopes.findAggregate(in: written) || binder.context.yieldsSet(written)
    let value = isOfRows ? nil : try binder.bindUnsettled(written)
    guard let value, !value.readsInput, !value.hasPlaceholder() else {
      throw SQLError(
        .datatypeMismatch, "can only specify a constant, non-aggregate function, or operator expression for DEFAULT",
        at: written.location)
    }
    if value.type.kind == .jsonb { return value }
    guard binder.context.canAssign(value.type, to: type) || value.type.isString else {
      throw SQLError(
        .cannotCoerce,
        "cannot cast behavior expression of type \(TypeCatalog.format(value.type.unmodified)) to \(TypeCatalog.format(type.unmodified))",
        at: written.location)
    }
    let converted =
      value.type.isString ? try binder.coerce(value, to: type.unmodified, .explicit, at: written.location) : value
    return try binder.coerce(converted, to: type, .assignment, at: written.location)
  }
}

extension Expression {
  /// Whether it is a constant path that makes no date or time, which a time zone could change.
  fileprivate var isPathWithoutTimes: Bool {
    guard case .constant(.bytes(let held), _) = self else { return false }
    let methods = [".datetime(", ".date(", ".time(", ".time_tz(", ".timestamp(", ".timestamp_tz("]
    return !methods.contains { held.firstRange(of: $0.utf8) != nil }
  }
}
