import Binder
import Encodings
import Expressions
import Plan
import SessionState
import Values

// The parameters and formats of a Bind message.

extension BoundStatement {
  /// - Parameter name: of the prepared statement, for errors.
  /// - Parameter lifted: the values of literals, where the parameters stand for these and the client knows of none.
  func values(
    of parameters: [ArraySlice<UInt8>?], _ parameterFormats: [DataFormat], named name: String,
    _ settings: FormatSettings, _ encoding: ClientEncoding, now: Int64, lifted: [Datum]? = nil
  ) throws(SQLError) -> [Datum] {
    let userParameterCount = lifted == nil ? userParameterCount : 0
    guard parameters.count == userParameterCount else {
      throw SQLError(
        .protocolViolation,
        "bind message supplies \(parameters.count) parameters, but prepared statement \"\(name)\" requires "
          + "\(userParameterCount)")
    }
    guard parameterFormats.count <= 1 || parameterFormats.count == parameters.count else {
      throw SQLError(
        .protocolViolation,
        "bind message has \(parameterFormats.count) parameter formats but \(parameters.count) parameters")
    }
    if let lifted { return lifted }
    var values: [Datum] = []
    values.reserveCapacity(parameters.count + slots.count)
    for (index, parameter) in parameters.enumerated() {
      let format = parameterFormats.isEmpty ? .text : parameterFormats[min(index, parameterFormats.count - 1)]
      values.append(try Self.value(parameter, parameterTypes[index], format, settings, encoding, now))
    }
    return values
  }

  static func value(
    _ bytes: ArraySlice<UInt8>?, _ type: SQLType, _ format: DataFormat, _ settings: FormatSettings,
    _ encoding: ClientEncoding, _ now: Int64
  ) throws(SQLError) -> Datum {
    guard let bytes else { return .null }
    switch format {
    case .binary: return try encoding.value(binary: bytes, as: type, settings: settings)
    case .text: return try TextFormat.parse(try encoding.text(bytes), as: type, settings: settings, now: now)
    }
  }
}

extension [ResultColumn] {
  /// PostgreSQL's limit. The protocol counts columns in 16 bits.
  func requireSendable() throws(SQLError) {
    if count > 1664 { throw SQLError(SQLState(code: "54011"), "target lists can have at most 1664 entries") }
  }

  /// - Parameter formats: none, one for all columns, or one for each.
  func formatted(_ formats: [DataFormat]) throws(SQLError) -> [ResultColumn] {
    guard formats.count <= 1 || formats.count == count else {
      throw SQLError(
        .protocolViolation, "bind message has \(formats.count) result formats but query has \(count) columns")
    }
    var columns = self
    for index in indices where !formats.isEmpty {
      let format = formats[Swift.min(index, formats.count - 1)]
      // Mostly it is the plan's own, and the list can be shared.
      if self[index].format.isText != format.isText { columns[index].format = format }
    }
    return columns
  }
}
