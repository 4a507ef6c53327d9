import Values

/// `json_to_recordset(…) AS t (a int, b text)` and its kin: a query over JSON objects that reads each column by its name.
package struct JSONRecords {
  package struct Column: Sendable {
    package var name: String
    package var type: TypeNameSyntax

    package init(_ name: String, _ type: TypeNameSyntax) { (self.name, self.type) = (name, type) }
    package init(_ name: String, _ type: SQLType) { self.init(name, Self.written(type)) }

    private static func written(_ type: SQLType) -> TypeNameSyntax {
      var name = TypeNameSyntax(type)
      switch type.modifier {
      case .length(let count):
        name.word = type.shapeModifier?.word
        name.modifiers = [Int(type.shapeModifier?.srid ?? count)]
      case .precisionScale(let digits, let scale): name.modifiers = [Int(digits), Int(scale)]
      // That of an interval stands behind its fields, too.
      case .fraction(let digits) where type.kind != .interval: name.modifiers = [Int(digits)]
      case .fields(let mask, let digits): name.modifiers = [Int(mask)] + (digits < 0 ? [] : [Int(digits)])
      case .fraction, .none, .shape, .composite: break
      }
      return name
    }
  }

  /// `json` or `jsonb`.
  private let kind: String
  private let areMany: Bool
  private let source: ExpressionSyntax
  private static let object = "object"

  /// - Parameter verb: `to` or `populate`.
  package init?(_ call: FunctionCallSyntax, _ verb: String, argument: Int) {
    guard call.name.count == 1 || call.name[0] == "pg_catalog", call.argumentNames.isEmpty,
      let parts = call.name.last?.split(separator: "_", maxSplits: 1), parts.count == 2,
      parts[0] == "json" || parts[0] == "jsonb", parts[1] == "\(verb)_record" || parts[1] == "\(verb)_recordset",
      call.arguments.indices.contains(argument)
    else { return nil }
    kind = String(parts[0])
    areMany = parts[1].hasSuffix("set")
    source = .cast(call.arguments[argument], TypeNameSyntax(catalogName: kind), at: call.location)
  }

  package func query(_ columns: [Column]) -> SelectSyntax {
    let objects: FromSyntax =
      areMany
      ? .functions(
        [function("array_elements", source)], hasOrdinality: false, alias: Self.object, columnAliases: [Self.object])
      : .subquery(
        SelectSyntax(items: [TargetSyntax(name: Self.object, value: source)]), alias: Self.object, columnAliases: [],
        isLateral: true)
    return SelectSyntax(items: columns.map { TargetSyntax(name: $0.name, value: value(of: $0)) }, from: [objects])
  }

  private func value(of column: Column) -> ExpressionSyntax {
    let name = ExpressionSyntax.constant(.string(column.name), at: nil)
    let object = ExpressionSyntax.column([Self.object, Self.object], at: nil)
    // The cast of the result checks the rules of a domain.
    let field = FunctionCallSyntax(
      name: ["pg_catalog", "apus_json_field"], arguments: [object, name, column.type.nullValue])
    return .cast(.call(field), column.type, at: nil)
  }

  private func function(_ name: String, _ argument: ExpressionSyntax) -> ExpressionSyntax {
    .call(FunctionCallSyntax(name: ["pg_catalog", "\(kind)_\(name)"], arguments: [argument]))
  }
}

extension TypeNameSyntax {
  /// A NULL of this type, also where it is a domain that refuses NULL.
  var nullValue: ExpressionSyntax {
    let null = ExpressionSyntax.cast(.constant(.null, at: nil), self, at: nil)
    if (try? TypeCatalog.named(names.last ?? "")) != nil { return null }
    let never = ExpressionSyntax.cast(.constant(.null, at: nil), TypeNameSyntax(catalogName: "bool"), at: nil)
    return .caseWhen(nil, [(condition: never, result: null, at: nil)], otherwise: nil, at: nil)
  }

  /// A type of the system.
  package init(catalogName name: String) { self.init(names: ["pg_catalog", name], modifiers: [], isArray: false) }

  /// A type by the catalog's name for it.
  package init(_ type: SQLType) {
    let element = type.kind.isOfExtension ? (type.kind.element ?? type.kind).oid : type.ownObject
    let names = element.map { ["#\($0)"] } ?? ["pg_catalog", TypeCatalog.entry(type.kind).internalName]
    self.init(
      names: names, modifiers: [], isArray: element != nil && type.kind.element != nil, location: nil)
  }
}
