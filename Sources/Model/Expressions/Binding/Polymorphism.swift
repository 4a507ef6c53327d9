import Values

extension TypeKind {
  /// Whether it stands for types that a call decides (PostgreSQL manual, 38.2.5).
  package var isPolymorphic: Bool { isSimplePolymorphic || isCompatiblePolymorphic }

  /// One of those that must be alike.
  fileprivate var isSimplePolymorphic: Bool {
    self == .anyElement || self == .anyArray || self == .anyNonArray || self == .anyEnum || self == .anyRange
      || self == .anyMultirange
  }

  /// One of those that take a common type on.
  fileprivate var isCompatiblePolymorphic: Bool {
    self == .anyCompatible || self == .anyCompatibleArray || self == .anyCompatibleNonArray
      || self == .anyCompatibleRange || oid == 4538
  }
}

/// The types that a call gives to polymorphic parameters.
package struct Polymorphism {
  /// What `anyelement` is; nil where only literals of no type stand for it.
  private var element: TypeKind?
  private var array: TypeKind?
  private var range: TypeKind?
  /// What `anycompatible` is.
  private var compatible: TypeKind?

  /// - Throws: 42804 where the arguments do not go together.
  package init(_ declared: [TypeKind], _ arguments: [TypeKind]) throws(SQLError) {
    var compatibles: [SQLType] = []
    for (type, argument) in zip(declared, arguments) where type.isPolymorphic && argument != .unknown {
      switch type {
      case .anyElement, .anyNonArray:
        if type == .anyNonArray, argument.element != nil {
          throw .mismatch("type matched to anynonarray is an array type")
        }
        if let element, element != argument { throw .mismatch("arguments declared \"anyelement\" are not all alike") }
        element = argument
      case .anyArray:
        guard argument.representation == .array else {
          throw .mismatch("argument declared anyarray is not an array but type \(argument.sqlName)")
        }
        if let array, array != argument { throw .mismatch("arguments declared \"anyarray\" are not all alike") }
        array = argument
      case .anyCompatible, .anyCompatibleNonArray: compatibles.append(SQLType(argument))
      case .anyCompatibleArray:
        guard let part = argument.element else {
          throw .mismatch("argument declared anycompatiblearray is not an array but type \(argument.sqlName)")
        }
        compatibles.append(SQLType(part))
      case .anyEnum:
        guard argument.enumeration != nil else {
          throw .mismatch("type matched to anyenum is not an enum type: \(argument.sqlName)")
        }
        if let element, element != argument { throw .mismatch("arguments declared \"anyenum\" are not all alike") }
        element = argument
      case .anyRange:
        guard argument.rangeSubtype != nil else {
          throw .mismatch("argument declared anyrange is not a range type but type \(argument.sqlName)")
        }
        if let range, range != argument { throw .mismatch("arguments declared \"anyrange\" are not all alike") }
        range = argument
      case .anyMultirange:
        guard let own = argument.rangeOfParts, range ?? own == own else {
          throw .mismatch("argument declared anymultirange cannot be of type \(argument.sqlName)")
        }
        range = own
      default: throw .mismatch("argument declared \(type.sqlName) is of type \(argument.sqlName)")
      }
    }
    if let array, let part = array.element {
      if let element, element != part {
        throw .mismatch("argument declared anyarray is not consistent with argument declared anyelement")
      }
      element = part
    }
    if let subtype = range?.rangeSubtype {
      if let element, element != subtype {
        throw .mismatch("argument declared anyrange is not consistent with argument declared anyelement")
      }
      element = subtype
    }
    if declared.contains(where: \.isCompatiblePolymorphic) {
      compatible = try FunctionCatalog.commonType(of: compatibles, context: "function arguments").kind
    }
  }

  /// What a declared type is in this call.
  /// - Throws: 42804 where no argument tells.
  package func actual(_ declared: TypeKind, for argument: TypeKind) throws(SQLError) -> TypeKind {
    let undetermined = SQLError(
      .datatypeMismatch, "could not determine polymorphic type because input has type unknown")
    switch declared {
    case .anyElement, .anyNonArray, .anyEnum:
      guard let element else { throw undetermined }
      return element
    case .anyArray:
      if argument.representation == .array { return argument }
      if let array { return array }
      guard let type = element?.array else { throw undetermined }
      return type
    case .anyRange:
      if argument.rangeSubtype != nil { return argument }
      guard let range else { throw undetermined }
      return range
    case .anyMultirange:
      guard let range else { throw undetermined }
      guard let type = range.multirange else {
        throw SQLError(.featureNotSupported, "a multirange of the type \(range.sqlName) is not supported")
      }
      return type
    case .anyCompatible, .anyCompatibleNonArray: return compatible ?? .text
    case .anyCompatibleArray:
      guard let type = (compatible ?? .text).array else {
        throw SQLError(
          .undefinedObject, "could not find array type for data type \((compatible ?? .text).sqlName)")
      }
      return type
    default: throw undetermined
    }
  }
}

extension SQLError {
  fileprivate static func mismatch(_ message: String) -> SQLError { SQLError(.datatypeMismatch, message) }
}
