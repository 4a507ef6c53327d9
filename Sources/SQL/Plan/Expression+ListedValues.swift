import Expressions
import Values

extension Expression {
  /// The column that a condition is about, and the only values for which it holds.
  package var listedValues: (column: Int, values: [Datum])? {
    func value(_ expression: Expression) -> Datum? {
      if case .constant(let value, _) = expression { value } else { nil }
    }
    switch self {
    case .isBool(let condition, expected: true): return condition.listedValues
    case .inList(let operand, let elements):
      guard elements.allSatisfy({ $0.type.kind.collation?.definition.isDeterministic != false }) else { return nil }
      let values = elements.compactMap(value)
      return values.count == elements.count ? operand.plainColumn.map { ($0, values) } : nil
    case .quantified(let function, let operand, .constant(.array(let array), _), isAll: false):
      guard Comparison(function) == .equal, operand.type.kind.isComparedAlike(array.elementType) else { return nil }
      return operand.plainColumn.map { ($0, Array(array.elements)) }
    case .or(let branches):
      let lists = branches.compactMap(\.listedValues)
      guard lists.count == branches.count, let column = lists.first?.column, lists.allSatisfy({ $0.column == column })
      else { return nil }
      return (column, lists.flatMap(\.values))
    case .call(let function, let operands, _) where operands.count == 2:
      if Comparison(function) == .equal, operands[0].type.kind.isComparedAlike(operands[1].type.kind) {
        for (a, b) in [(operands[0], operands[1]), (operands[1], operands[0])] {
          if let column = a.plainColumn, let value = value(b) { return (column, [value]) }
        }
        return nil
      }
      guard let column = operands[0].plainColumn, case .text(let pattern)? = value(operands[1]) else { return nil }
      return Self.onlyMatch(of: pattern, by: FunctionCatalog.function(function)?.name).map { (column, [.text($0)]) }
    default: return nil
    }
  }

  /// The place of a column that is compared byte by byte or as an id, perhaps as another type of the same values.
  private var plainColumn: Int? {
    switch self {
    case .column(let place, _): place
    // A length, or that of `name`, may cut a text.
    case .cast(let operand, let type, _) where type == SQLType(type.kind) && type.kind != .name:
      type.kind.isComparedAlike(operand.type.kind) ? operand.plainColumn : nil
    default: nil
    }
  }

  /// psql asks for a name by the regular expression `^(name)$`, and JDBC by a pattern of LIKE.
  private static func onlyMatch(of pattern: String, by function: String?) -> String? {
    let bytes = Array(pattern.utf8)
    switch function {
    case "nameregexeq", "textregexeq":
      guard bytes.starts(with: "^(".utf8), bytes.reversed().starts(with: "$)".utf8) else { return nil }
      let name = bytes.dropFirst(2).dropLast(2)
      let isPlain = name.allSatisfy { byte in
        let character = Character(Unicode.Scalar(byte))
        return character.isASCII && (character.isLetter || character.isNumber || character == "_")
      }
      return isPlain ? String(decoding: name, as: UTF8.self) : nil
    case "namelike", "textlike":
      var (name, rest): ([UInt8], ArraySlice<UInt8>) = ([], bytes[...])
      while let byte = rest.popFirst() {
        guard byte != UInt8(ascii: "%"), byte != UInt8(ascii: "_"),
          let own = byte == UInt8(ascii: "\\") ? rest.popFirst() : byte
        else { return nil }
        name.append(own)
      }
      return String(decoding: name, as: UTF8.self)
    default: return nil
    }
  }
}

extension TypeKind {
  fileprivate var isPlainText: Bool { self == .text || self == .varchar || self == .name }
  fileprivate var isPlainID: Bool { self == .oid || self == .regclass || self == .regtype || self == .regnamespace }

  fileprivate func isComparedAlike(_ other: TypeKind) -> Bool {
    if collation?.definition.isDeterministic == false || other.collation?.definition.isDeterministic == false {
      return false
    }
    return self == other || isPlainText && other.isPlainText || isPlainID && other.isPlainID
  }
}
