import Values

extension TypeKind {
  var category: Character { TypeCatalog.entry(self).category }
  /// Whether it is the type that its category's ambiguities are resolved to.
  var isPreferred: Bool { TypeCatalog.entry(self).isPreferred }
  var isText: Bool { category == "S" }
  /// The name as error messages show it.
  var sqlName: String {
    if let element, !isVector { return element.sqlName + "[]" }
    return TypeCatalog.name(self)
  }
}

extension SQLType {
  /// The same, with the name of a composite type.
  var sqlName: String { composite == nil ? kind.sqlName : TypeCatalog.format(self) }
}

extension FunctionCatalog {
  struct TypePair: Hashable {
    var from: TypeKind
    var to: TypeKind
  }

  /// `pg_cast`, without the casts that only apply a modifier.
  static let casts: [TypePair: BuiltinCast] = {
    let rows = CatalogTable.casts.rows { row -> BuiltinCast? in
      guard let from = TypeCatalog.kind(oid: row.number()), let to = TypeCatalog.kind(oid: row.number()), from != to
      else { return nil }
      let function = row.number()
      let context: CastContext =
        switch row.character() {
        case "i": .implicit
        case "a": .assignment
        default: .explicit
        }
      let method: BuiltinCast.Method =
        switch row.character() {
        case "b": .relabel
        case "f": .function
        default: .text
        }
      return BuiltinCast(from: from, to: to, context: context, method: method, function: function)
    }
    return Dictionary(uniqueKeysWithValues: rows.compactMap { $0 }.map { (TypePair(from: $0.from, to: $0.to), $0) })
  }()

  /// Whether `pg_cast` has a built-in cast between two types.
  package static func listsCast(from: TypeKind, to: TypeKind) -> Bool { casts[TypePair(from: from, to: to)] != nil }

  /// The cast between two types: one of `pg_cast`, one of the elements of two arrays, or one made by the general rule that
  /// every type has a text form; nil where there is none. A type casts to itself, for the sake of its modifier.
  package static func cast(from: TypeKind, to: TypeKind) -> BuiltinCast? {
    if from == to { return BuiltinCast(from: from, to: to, context: .implicit, method: .relabel) }
    if let cast = casts[TypePair(from: from, to: to)] { return cast }
    // Whether a row type has a name, and so can be read from text, shows when the value is converted.
    let isRow = (to.element ?? to) == .record && (from.isText || from.element?.isText == true)
    guard from != .void || to.isText, to != .void, to != .unknown, to.category != "P" || isRow else { return nil }
    if from == .unknown { return BuiltinCast(from: from, to: to, context: .implicit, method: .text) }
    if let a = from.element, let b = to.element, !to.isVector, let element = cast(from: a, to: b) {
      return BuiltinCast(from: from, to: to, context: element.context, method: .elements)
    }
    // Any type to a text type by assignment, a text type to any other explicitly, through the text form.
    if to.isText { return BuiltinCast(from: from, to: to, context: .assignment, method: .text) }
    if from.isText { return BuiltinCast(from: from, to: to, context: .explicit, method: .text) }
    return nil
  }

  /// Whether a value of one type may stand for another without being asked to, in this context.
  package static func canCoerce(_ from: TypeKind, to: TypeKind, _ context: CastContext) -> Bool {
    guard let cast = cast(from: from, to: to) else { return false }
    return cast.context <= context
  }
}
