import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Binds a call of SQL/JSON: here the constructors and `IS JSON`, and what all have in common.
struct JSONBinder {
  var binder: ExpressionBinder
  let call: FunctionCallSyntax
  let json: JSONSyntax

  /// - Returns: nil where the call is one of an ordinary function in the session's dialect.
  static func bind(_ call: FunctionCallSyntax, in binder: inout ExpressionBinder) throws(SQLError) -> Expression? {
    guard let json = call.json else { return nil }
    guard binder.context.dialect >= .postgres18 else {
      if json.isPlainCall { return nil }
      throw SQLError(.syntaxError, "syntax error: SQL/JSON needs \(Dialect.setting) = 18", at: call.location)
    }
    guard call.argumentNames.isEmpty, !call.isVariadic, !call.isStar, !call.isDistinct, !call.isWithinGroup,
      json.isAggregate || call.isPlain
    else { throw SQLError(.syntaxError, "syntax error in \(json.function.rawValue.uppercased())", at: call.location) }
    var own = JSONBinder(binder: binder, call: call, json: json)
    defer { binder = own.binder }
    return try own.bind()
  }

  private mutating func bind() throws(SQLError) -> Expression {
    switch json.function {
    case .exists, .value, .query, .column: return try query()
    case .predicate: return try predicate()
    case .objectAggregate, .arrayAggregate: return try aggregate()
    case .scalar: return constructed(.scalar, [try binder.bind(call.arguments[0])])
    case .parse:
      let document = try value(at: 0, as: .json)
      guard json.hasUniqueKeys else { return document }
      guard isTextual(try type(ofArgument: 0)) else {
        throw SQLError(.datatypeMismatch, "cannot use non-string types with WITH UNIQUE KEYS clause", at: call.location)
      }
      return constructed(.hasUniqueKeys, [document])
    case .serialize:
      let target = try json.returning.map { name throws(SQLError) in try binder.type(name).0 } ?? .text
      guard isTextual(target) else {
        throw SQLError(
          .datatypeMismatch,
          "cannot use type \(TypeCatalog.format(target.unmodified)) in RETURNING clause of JSON_SERIALIZE()",
          hint: "Try returning a string type or bytea.")
      }
      return try returned(try value(at: 0, isFormatted: true), otherwise: .text)
    case .array, .object:
      let isObject = json.function == .object
      var values: [Expression] = []
      for place in call.arguments.indices { values.append(try value(at: place)) }
      var options: JSONConstruction = isObject ? .object : .array
      if try isBinary(among: values.map(\.type)) { options.insert(.isBinary) }
      if json.skipsNulls ?? !isObject { options.insert(.skipsNulls) }
      if json.hasUniqueKeys { options.insert(.hasUniqueKeys) }
      return try returned(constructed(options, values))
    }
  }

  private func constructed(_ options: JSONConstruction, _ values: [Expression]) -> Expression {
    .call(
      .jsonConstructor(isImmutable: values.allSatisfy(\.type.hasFixedJSON)),
      [.constant(.int4(options.rawValue), .int4)] + values, options.contains(.isBinary) ? .jsonb : .json)
  }

  private mutating func predicate() throws(SQLError) -> Expression {
    var value = try binder.bind(call.arguments[0])
    guard isTextual(value.type) || value.type.isJSON else {
      throw SQLError(
        .datatypeMismatch, "cannot use type \(TypeCatalog.format(value.type.unmodified)) in IS JSON predicate")
    }
    if value.type.kind == .bytea { value = try recoded("convert_from", value) }
    let options: [Expression] = [
      .constant(.text(json.itemKind ?? ""), .text), .constant(.bool(json.hasUniqueKeys), .boolean),
    ]
    let test = Expression.call(.isJSON, options + [try binder.coerce(value, to: .text, .explicit, at: nil)], .boolean)
    return json.isNegated ? .not(test) : test
  }

  /// One of `json_agg` and its kin, over the same arguments.
  private mutating func aggregate() throws(SQLError) -> Expression {
    var types: [SQLType] = []
    var plain = call
    plain.json = nil
    for place in call.arguments.indices {
      types.append(try type(ofArgument: place))
      if case .constant = call.arguments[place], types[place].kind == .text {
        plain.arguments[place] = .cast(
          call.arguments[place], TypeNameSyntax(names: ["text"], modifiers: [], isArray: false), at: nil)
      }
      guard let format = json.formats[place], !types[place].isJSON else { continue }
      try requireFits(format, types[place], at: place)
      var parse = FunctionCallSyntax(name: [JSONSyntax.Function.parse.rawValue], arguments: [call.arguments[place]])
      parse.json = JSONSyntax(function: .parse)
      plain.arguments[place] = .call(parse)
    }
    let isObject = json.function == .objectAggregate
    let name =
      (try isBinary(among: types) ? "jsonb" : "json") + (isObject ? "_object_agg" : "_agg")
      + (json.hasUniqueKeys ? "_unique" : "") + (json.skipsNulls ?? !isObject ? "_strict" : "")
    plain.name = ["pg_catalog", name]
    return try returned(try binder.function(plain))
  }

  // MARK: Arguments

  /// Binds an argument in a copy of the binder.
  private func type(ofArgument place: Int) throws(SQLError) -> SQLType {
    var probe = binder
    probe.isInsideAggregate = json.isAggregate && call.window == nil
    return try probe.bind(call.arguments[place]).type
  }

  private func isTextual(_ type: SQLType) -> Bool { type.isString || type.kind == .bytea }

  /// An argument. With `FORMAT JSON`, a string is a document.
  /// - Parameter target: the type of JSON that it has to have.
  mutating func value(at place: Int, as target: SQLType? = nil, isFormatted: Bool = false) throws(SQLError)
    -> Expression
  {
    var value = try binder.bind(call.arguments[place])
    let format = json.formats[place]
    if target == nil, isFormatted || format != nil || value.type.isJSON {
      try requireFits(format, value.type, at: place)
      if value.type.isJSON { return value }
    } else if target == nil {
      return value
    } else if format?.encoding != nil {
      try requireFits(format, value.type, at: place)
    }
    if value.type.kind == .bytea, format != nil || target != .jsonb { value = try recoded("convert_from", value) }
    return try binder.coerce(value, to: target ?? .json, .explicit, at: call.arguments[place].location)
  }

  private func requireFits(_ format: JSONSyntax.Format?, _ type: SQLType, at place: Int) throws(SQLError) {
    let location = call.arguments[place].location
    if format?.encoding != nil, type.kind != .bytea {
      throw SQLError(.datatypeMismatch, "JSON ENCODING clause is only allowed for bytea input type", at: location)
    }
    try requireUTF8(format)
    guard isTextual(type) || type.isJSON else {
      let how = format == nil ? "implicit" : "explicit"
      throw SQLError(.datatypeMismatch, "cannot use non-string types with \(how) FORMAT JSON clause", at: location)
    }
  }

  private func requireUTF8(_ format: JSONSyntax.Format?) throws(SQLError) {
    guard format?.encoding ?? "UTF8" != "UTF8" else { return }
    throw SQLError(
      .featureNotSupported, "unsupported JSON encoding", hint: "Only UTF8 JSON encoding is supported.",
      at: call.location)
  }

  /// `convert_from` or `convert_to`.
  private mutating func recoded(_ function: String, _ value: Expression) throws(SQLError) -> Expression {
    let arguments = [value, .constant(.text("UTF8"), .unknown)]
    return try binder.call(FunctionCatalog.resolveFunction(function, arguments.map(\.type)), arguments, syntax: [])
  }

  // MARK: The result

  private func isBinary(among arguments: [SQLType]) throws(SQLError) -> Bool {
    guard let name = json.returning else { return arguments.contains { $0.kind == .jsonb } }
    return try binder.type(name).0.kind == .jsonb
  }

  /// The type of `RETURNING`; nil without that clause.
  func returning() throws(SQLError) -> (type: SQLType, declared: DeclaredType?)? {
    guard let name = json.returning else { return nil }
    let (type, declared) = try binder.type(name)
    guard TypeCatalog.entry(type.kind).type != "p" || type.composite != nil else {
      throw SQLError(
        .featureNotSupported, "returning pseudo-types is not supported in SQL/JSON functions", at: name.location)
    }
    guard let format = json.returningFormat else { return (type, declared) }
    guard isTextual(type) || type.isJSON || json.function == .query || json.function == .column else {
      throw SQLError(.featureNotSupported, "cannot use JSON format with non-string output types", at: name.location)
    }
    guard format.encoding == nil || type.kind == .bytea else {
      throw SQLError(.featureNotSupported, "cannot set JSON encoding for non-bytea output types", at: name.location)
    }
    try requireUTF8(format)
    return (type, declared)
  }

  /// A constructor's document in the type of `RETURNING`.
  private mutating func returned(_ document: Expression, otherwise: SQLType? = nil) throws(SQLError) -> Expression {
    guard let (type, declared) = try returning() ?? otherwise.map({ ($0, nil) }) else { return document }
    if type.kind == .bytea {
      return binder.checked(
        try recoded("convert_to", try binder.coerce(document, to: .text, .explicit, at: nil)), as: declared)
    }
    guard binder.context.canAssign(document.type, to: type) else {
      throw SQLError(
        .cannotCoerce,
        "cannot cast type \(TypeCatalog.format(document.type)) to \(TypeCatalog.format(type.unmodified))",
        at: call.location)
    }
    return binder.checked(try binder.coerce(document, to: type, .assignment, at: call.location), as: declared)
  }
}

extension SQLType {
  var isJSON: Bool { kind == .json || kind == .jsonb }
  var isString: Bool { TypeCatalog.entry(kind).category == "S" }

  /// Whether no setting changes how its values are written in JSON, or read from it.
  var hasFixedJSON: Bool {
    let own = kind.element ?? kind
    return SQLType(own).isString || [.json, .jsonb, .boolean, .int2, .int4, .int8, .numeric, .uuid].contains(own)
  }
}
