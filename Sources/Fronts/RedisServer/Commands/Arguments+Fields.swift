/// `FIELDS`, a count, and so many fields of a hash.
extension Arguments {
  /// Of a command without options.
  mutating func onlyFields() throws -> [Bytes] {
    guard take("fields") else {
      throw CommandError("Mandatory argument FIELDS is missing or not at the right position")
    }
    guard try integer(from: 1, else: "Number of fields must be a positive integer") == remainingCount else {
      throw CommandError("The `numfields` parameter must match the number of arguments")
    }
    return rest()
  }

  /// Of a command whose options may stand before and behind the fields.
  /// - Parameters:
  ///   - width: the arguments of each field.
  ///   - option: gets an option's word in lower case, and returns false for one that it does not know.
  mutating func fields(width: Int = 1, option: (String, inout Arguments) throws -> Bool) throws -> [Bytes] {
    var fields: [Bytes]?
    while !isAtEnd {
      let word = try next()
      guard word.isKeyword("fields") else {
        guard try option(word.keyword, &self) else { throw CommandError("unknown argument: \(word.quoted)") }
        continue
      }
      guard fields == nil else { throw CommandError("FIELDS keyword specified multiple times") }
      let count = try integer(from: 1, else: "Parameter `numFields` should be greater than 0")
      guard count <= remainingCount / width else { throw CommandError("wrong number of arguments") }
      fields = try next(count * width)
    }
    guard let fields else { throw CommandError("missing FIELDS argument") }
    return fields
  }
}
