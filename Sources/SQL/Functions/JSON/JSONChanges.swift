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
      case "use_json_null": return try changed([target, path, .jsonb(.null)], change)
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
  let (root, path) = (try target.document().root, try arguments.argument(1).flatElements())
  guard root.isContainer else {
    throw SQLError(.invalidParameterValue, "cannot \(change == .delete ? "delete path" : "set path") in scalar")
  }
  if root.count == 0 && !change.adds || path.isEmpty { return target }
  let new = change == .delete ? JSONB.null : try arguments.argument(2).document()
  return try .document { builder throws(SQLError) in try builder.add(root, at: path[...], new.root, change) }
}

extension JSONB.Builder {
  /// Adds a value with the change in it.
  /// - Parameter path: the steps that are left, one at least; its first index says how deep this value lies.
  fileprivate mutating func add(
    _ value: JSONB.Part, at path: ArraySlice<Datum>, _ new: JSONB.Part, _ change: JSONChange
  ) throws(SQLError) {
    let (position, isLast) = (path.startIndex, path.count == 1)
    if path[position].isNull { throw SQLError("22004", "path element at position \(position + 1) is null") }
    let step = try path[position].string()
    guard value.isContainer else { return add(value) }
    begin(like: value)
    defer { end() }
    if value.kind == .object {
      add(entriesOf: value) { !$0.equals(step) }
      switch (value[step], isLast) {
      case (let old?, false):
        add(string: step)
        try add(old, at: path.dropFirst(), new, change)
      case (_?, true) where change == .insertBefore || change == .insertAfter:
        throw SQLError(
          .invalidParameterValue, "cannot replace existing key",
          hint: "Try using the function jsonb_set to replace key value.")
      case (let old, true) where change.adds || change == .replace && old != nil:
        add(string: step)
        add(new)
      default: break
      }
      return
    }
    let place = try value.place(ofStep: step, at: position)
    // Beyond either end it becomes the first or the last.
    if place < 0, isLast, change.adds { add(new) }
    for (index, element) in value.values.enumerated() {
      switch change {
      case _ where index != place: add(element)
      case _ where !isLast: try add(element, at: path.dropFirst(), new, change)
      case .set, .replace: add(new)
      case .insertBefore: for part in [new, element] { add(part) }
      case .insertAfter: for part in [element, new] { add(part) }
      case .delete: break
      }
    }
    if place >= value.count, isLast, change.adds { add(new) }
  }
}

extension JSONB.Part {
  /// Where a step of a path leads in an array, which may be beyond either end.
  /// - Parameter position: of the step in its path.
  func place(ofStep step: String, at position: Int) throws(SQLError) -> Int {
    guard let given = Int32(pathStep: step) else {
      throw SQLError(
        .invalidTextRepresentation, "path element at position \(position + 1) is not an integer: \"\(step)\"")
    }
    return given < 0 ? Int(given) + count : Int(given)
  }
}
