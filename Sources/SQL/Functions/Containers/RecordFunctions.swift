import Expressions
import Values

/// `json_populate_record` and its kin (PostgreSQL manual, table 9.47).
extension FunctionLibrary {
  mutating func defineRecordFunctions() {
    for name in ["json", "jsonb"] {
      typed(Routine(name: "\(name)_populate_record")) { (values, types, context) throws(SQLError) in
        if try values.argument(1).isNull { return values[0] }
        return try RecordValue.base(values[0], of: types[0], context).populated(
          from: try values[1].jsonText(), as: types[0], context)
      }
      define(
        Routine(name: "\(name)_populate_recordset"),
        .rows { (values, types, context) throws(SQLError) in
          if try values.argument(1).isNull { return .none }
          let base = try RecordValue.base(values[0], of: types[0], context)
          var rows = ValueList()
          let isArray = try JSONText.forEachElement(of: try values[1].jsonText()) { object throws(SQLError) in
            try rows.append(try base.populated(from: object, as: types[0], context))
          }
          guard isArray else {
            throw SQLError(.invalidParameterValue, "cannot call \(name)_populate_recordset on a non-array")
          }
          return FunctionRows(column: rows.values)
        })
    }
  }
}

extension RecordValue {
  /// The row that a function starts from: for NULL, one of NULLs.
  /// - Throws: 42804 for a value that is no row.
  static func base(_ value: Datum, of type: SQLType, _ context: EvaluationContext) throws(SQLError) -> RecordValue {
    if case .record(let record) = value { return record }
    guard type.kind == .record else { throw SQLError(.datatypeMismatch, "first argument must be a row type") }
    let fields = try type.fields(context.settings)
    return RecordValue(fields.map { _ in .null }, fields: fields)
  }

  /// - Parameter new: nil for a field that keeps its value.
  func replacing(as type: SQLType, _ context: EvaluationContext, _ new: (Field) throws(SQLError) -> Datum?)
    throws(SQLError)
    -> Datum
  {
    var changed: [Datum] = []
    for (field, value) in zip(fields, values) { changed.append(try new(field) ?? value) }
    return .record(try RecordValue(changed, fields: fields, of: type, context.settings))
  }

  /// With the members of a JSON object in the fields of their names.
  func populated(from json: String, as type: SQLType, _ context: EvaluationContext) throws(SQLError) -> Datum {
    var members = [String?](repeating: nil, count: fields.count)
    let isObject = try JSONText.forEachMember(of: json) { name, value in
      for place in fields.indices where equalBytes(fields[place].name, name) { members[place] = value }
    }
    guard isObject else {
      throw SQLError(.invalidParameterValue, "cannot make a record of a JSON value that is not an object")
    }
    return try replacing(as: type, context) { (field) throws(SQLError) in
      guard let place = fields.firstIndex(of: field), let member = members[place] else { return nil }
      if member.utf8.first == UInt8(ascii: "{"), case .record(let inner) = values[place] {
        return try inner.populated(from: member, as: field.type, context)
      }
      return try fieldValue(of: member, as: field.type, name: field.name, context)
    }
  }
}
