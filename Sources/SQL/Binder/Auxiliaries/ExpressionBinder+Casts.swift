import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

extension BindingContext {
  private var ownCasts: [(id: TableID, definition: CastDescriptor)] {
    if roles.isInRowTest { return [] }
    return catalog.auxiliaries.compactMap { object in
      object.own.castDefinition.flatMap { knows(auxiliary: object.id) ? (object.id, $0) : nil }
    }
  }

  var implicitCasts: ImplicitCasts {
    ownCasts.filter { $0.definition.context == .implicit }.map {
      ($0.definition.source.kind, $0.definition.target.kind)
    }
  }

  /// The cast that a user made between two types, if it applies in this context.
  func ownCast(from source: SQLType, to target: SQLType, _ context: CastContext) -> (
    id: TableID, definition: CastDescriptor
  )? {
    guard source.kind != .unknown, source.oid != target.oid else { return nil }
    return ownCasts.first { _, own in
      own.source.oid == source.oid && own.target.oid == target.oid && own.context <= context
    }
  }

  /// Whether a value can be stored as a type, by a built-in cast or a user's.
  package func canAssign(_ source: SQLType, to target: SQLType) -> Bool {
    source.kind == .unknown || FunctionCatalog.canCoerce(source.kind, to: target.kind, .assignment)
      || ownCast(from: source, to: target, .assignment) != nil
  }
}

extension ExpressionBinder {
  /// Nil where no cast of a user applies. The caller applies the modifier.
  @inline(never)
  mutating func ownCast(of value: Expression, to target: SQLType, _ castContext: CastContext) throws(SQLError)
    -> Expression?
  {
    guard let (id, own) = context.ownCast(from: value.type, to: target, castContext) else { return nil }
    context.names?.note(needed: id)
    context.calledFunctions?.note(id)
    guard let function = own.function else {
      return try FunctionCatalog.coerce(try output(of: value), to: target.unmodified, context: .explicit)
    }
    let further: [Expression] = [
      .constant(.int4(TypeCatalog.typmod(target)), .int4), .constant(.bool(castContext == .explicit), .boolean),
    ]
    let count =
      context.catalog.tables[function]?.function?.parameters.count
      ?? FunctionCatalog.function(FunctionID(function.rawValue))?.argumentTypes.count ?? 1
    let result = try self.value(ofFunction: function, [value] + further.prefix(max(0, count - 1)))
    return try FunctionCatalog.coerce(result, to: target.unmodified, context: .implicit)
  }

  /// The value's text. That of a few types is not what their cast to `text` yields.
  private func output(of value: Expression) throws(SQLError) -> Expression {
    guard [.boolean, .char, .inet].contains(value.type.kind) else {
      return try FunctionCatalog.coerce(value, to: .text, context: .explicit)
    }
    let text = try FunctionCatalog.bindFunction("concat", [value])
    return try bounded(
      .when([WhenClause(condition: .not(.isNull(value)), result: text)], otherwise: nil, .text), at: nil)
  }

  /// `floatrange(1, 2)` and `floatrange(1, 2, '[]')`; nil where the name is that of no user's range type.
  mutating func rangeConstructor(_ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    guard (2...3).contains(call.arguments.count), call.argumentNames.allSatisfy(\.isEmpty),
      let object = context.catalog.type(
        named: call.name, searchPath: context.searchPath, where: { $0.rangeType != nil }),
      let subtype = object.rangeType?.subtype, !object.isTemporary || call.name != [object.name]
    else { return nil }
    try context.requireUsage(ofSchema: call.name.dropLast().last, at: call.location)
    context.names?.note(object: object.id, at: call.location)
    let bounds = [try argument(call, 0, SQLType(subtype)), try argument(call, 1, SQLType(subtype))]
    let flags = call.arguments.count == 3 ? try argument(call, 2, .text) : .constant(.text("[)"), .text)
    return .call(.ownRange, bounds + [flags], SQLType(object.ownType))
  }
}
