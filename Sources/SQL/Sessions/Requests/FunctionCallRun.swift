import Expressions
import Keys
import Plan
import SessionState
import Values

/// One FunctionCall message (PostgreSQL manual, 55.2.5). Drivers send it for large objects, and it calls no other function here.
enum FunctionCallRun {
  /// - Parameter answer: gets the result; nil is NULL.
  static func begin(
    _ request: FunctionCallRequest, in session: isolated SQLSession, answer: @escaping ([UInt8]?) -> Void
  )
    throws(SQLError) -> Wait
  {
    try session.requireNotFailed(nil)
    let (function, builtIn) = try function(request.function, in: session)
    session.messageCame("<FASTPATH> \(builtIn.name)")
    if session.transaction == nil { session.recording.end() }
    session.place = StatementPlace(isAlone: session.transaction == nil)
    session.beginImplicitTransaction()
    session.transaction?.noteQuery()
    let format = session.format(in: session.catalog).value
    let arguments = try arguments(of: request, for: builtIn, format, session)
    return Wait { () throws(SQLError) in
      if !arguments.contains(where: \.isNull) {
        if !session.dataPlane.catalogIsCurrent {
          try await session.dataPlane.requireCurrentCatalog(deadline: session.statementDeadline())
        }
        session.passOnLockTimeout()
        let value = try await LargeObjectCall.value(
          of: function, arguments, as: session.rights, mayDefer: session.transaction?.phase == .block, in: session)
        let type = SQLType(builtIn.returnType)
        var bytes: [UInt8] = []
        switch request.resultFormat {
        case .binary: BinaryFormat.write(value, as: type, settings: format, into: &bytes)
        case .text: bytes = try session.settings.clientEncoding.bytes(of: value, as: type, .text, settings: format)
        }
        answer(bytes)
      }
      return session.commitImplicitTransaction()
    }
  }

  private static func function(_ oid: UInt32, in session: isolated SQLSession) throws(SQLError)
    -> (LargeObjectFunction, BuiltinFunction)
  {
    let builtIn = FunctionCatalog.function(FunctionID(oid))
    if let builtIn, let function = LargeObjectFunction(rawValue: builtIn.name) { return (function, builtIn) }
    guard let name = builtIn?.name ?? session.catalog.tables[TableID(oid)]?.function?.name else {
      throw SQLError(.undefinedFunction, "function with OID \(oid) does not exist")
    }
    throw .unsupported("a FunctionCall message for \(name)()", hint: "It is for large objects. Use SELECT.")
  }

  private static func arguments(
    of request: FunctionCallRequest, for function: BuiltinFunction, _ format: FormatSettings,
    _ session: isolated SQLSession
  ) throws(SQLError) -> Row {
    let count = request.arguments.count
    guard count == function.argumentTypes.count else {
      throw SQLError(
        .protocolViolation,
        "function call message contains \(count) arguments but function requires \(function.argumentTypes.count)")
    }
    let formats = request.argumentFormats
    guard formats.count <= 1 || formats.count == count else {
      throw SQLError(
        .protocolViolation, "function call message contains \(formats.count) argument formats but \(count) arguments")
    }
    var values: Row = []
    for (place, type) in function.argumentTypes.enumerated() {
      values.append(
        try BoundStatement.value(
          request.arguments[place], SQLType(type), formats.isEmpty ? .text : formats[min(place, formats.count - 1)],
          format, session.settings.clientEncoding, session.statementTime))
    }
    return values
  }
}
