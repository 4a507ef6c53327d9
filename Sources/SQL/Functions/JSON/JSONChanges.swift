import Expressions
import Values

/// Functions that change a part of a `jsonb` value, which a path leads to.
extension FunctionLibrary {
  mutating func defineJSONChanges() {
    general("jsonb_set") { (arguments, _) throws(SQLError) -> Datum in
      let mayAdd = try arguments.argument(3).boolean()
      return try changed(arguments, mayAdd ? .set : .replace)
    }
    general("jsonb_set_lax") { (arguments, _) throws(SQLError) -> Datum in
      let (target, path, mayAdd) = (try arguments.argument(0), try arguments.argument(1), try arguments.argument(3))
      if target.isNull || path.isNull || mayAdd.isNull { return .null }
      let treatment = try arguments.argument(4)
      let change: JSONChange = try mayAdd.boolean() ? .set : .replace
      if !treatment.isNull, !arguments[2].isNull { return try changed(arguments, change) }
      switch treatment.isNull ? "" : try treatment.string() {
      case "raise_exception":
        throw SQLError(
          "22004", "JSON value must not be null",
          detail: "Exception was raised because null_value_treatment is \"raise_exception\".",
          hint: "To avoid, either change the null_value_treatment argument or ensure that an SQL NULL is not passed.")
      case "return_target": return target
      case "delete_key": return try changed([target, path], .delete)
      case "use_json_null": return try changed([target, path, .jsonb("null")], change)
      default:
        throw SQLError(
          .invalidParameterValue,
          "null_value_treatment must be \"delete_key\", \"return_target\", \"use_json_null\", or \"raise_exception\"")
      }
    }
    general("jsonb_insert") { (arguments, _) throws(SQLError) -> Datum in
      let isAfter = try arguments.argument(3).boolean()
      return try changed(arguments, isAfter ? .insertAfter : .insertBefore)
    }
    general("jsonb_delete_path") { (arguments, _) throws(SQLError) -> Datum in try changed(arguments, .delete) }
  }
}

private enum JSONChange {
  /// Replaces what is there, or adds it.
  case set
  case replace
  case insertBefore
  case insertAfter
  case delete

  var adds: Bool {
    switch self {
    case .set, .insertBefore, .insertAfter: true
    case .replace, .delete: false
    }
  }
}

private func changed(_ arguments: [Datum], _ change: JSONChange) throws(SQLError) -> Datum {
  let target = try arguments.argument(0)
  let value = try JSONValue.parse(try target.jsonText())
  let path = try arguments.argument(1).flatElements()
  switch value {
  case .object(let members): if members.isEmpty, !change.adds { return target }
  case .array(let elements): if elements.isEmpty, !change.adds { return target }
  default:
    throw SQLError(
      .invalidParameterValue, "cannot \(change == .delete ? "delete path" : "set path") in scalar")
  }
  if path.isEmpty { return target }
  let new = change == .delete ? JSONValue.null : try JSONValue.parse(try arguments.argument(2).jsonText())
  return try canonical(try value.changed(at: path[...], to: new, change))
}

extension JSONValue {
  /// - Parameter path: the steps that are left; its first index says how deep this value lies.
  fileprivate func changed(
    at path: ArraySlice<Datum>, to new: JSONValue, _ change: JSONChange
  ) throws(SQLError) -> JSONValue {
    guard let first = path.first else { return self }
    if first.isNull { throw SQLError("22004", "path element at position \(path.startIndex + 1) is null") }
    let step = try first.string()
    let isLast = path.count == 1
    switch self {
    case .object(var members):
      guard let place = members.firstIndex(where: { equalBytes($0.name, step) }) else {
        if isLast, change.adds { members.append(Member(name: step, value: new)) }
        return .object(members)
      }
      guard isLast else {
        members[place].value = try members[place].value.changed(at: path.dropFirst(), to: new, change)
        return .object(members)
      }
      switch change {
      case .set, .replace: members[place].value = new
      case .delete: members.remove(at: place)
      case .insertBefore, .insertAfter:
        throw SQLError(
          .invalidParameterValue, "cannot replace existing key",
          hint: "Try using the function jsonb_set to replace key value.")
      }
      return .object(members)
    case .array(var elements):
      guard let given = Int32(pathStep: step) else {
        throw SQLError(
          .invalidTextRepresentation, "path element at position \(path.startIndex + 1) is not an integer: \"\(step)\"")
      }
      let place = given < 0 ? Int(given) + elements.count : Int(given)
      guard elements.indices.contains(place) else {
        // Beyond either end it becomes the first or the last.
        if isLast, change.adds { elements.insert(new, at: place < 0 ? 0 : elements.count) }
        return .array(elements)
      }
      guard isLast else {
        elements[place] = try elements[place].changed(at: path.dropFirst(), to: new, change)
        return .array(elements)
      }
      switch change {
      case .set, .replace: elements[place] = new
      case .insertBefore: elements.insert(new, at: place)
      case .insertAfter: elements.insert(new, at: place + 1)
      case .delete: elements.remove(at: place)
      }
      return .array(elements)
    default: return self
    }
  }
}
