import Values

/// `json_to_recordset(…) AS t (a int, b text)` and its kin: a query over JSON objects that reads each column by its name.
package struct JSONRecords {
  package struct Column {
    package var name: String
    package var type: TypeNameSyntax
    /// That of an array's elements.
    package var element: TypeNameSyntax?

    package init(_ name: String, _ type: TypeNameSyntax) {
      (self.name, self.type) = (name, type)
      guard type.isArray else { return }
      element = type
      element?.isArray = false
    }

    package init(_ name: String, _ type: SQLType) {
      (self.name, self.type) = (name, Self.written(type))
      element = type.kind.element.map { Self.written(SQLType($0, type.modifier)) }
    }

    private static func written(_ type: SQLType) -> TypeNameSyntax {
      var name = TypeNameSyntax(type)
      switch type.modifier {
      case .length(let count): name.modifiers = [Int(count)]
      case .precisionScale(let digits, let scale): name.modifiers = [Int(digits), Int(scale)]
      // That of an interval stands behind its fields, too.
      case .fraction(let digits) where type.kind != .interval: name.modifiers = [Int(digits)]
      case .fraction, .none, .shape: break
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
    let member = ExpressionSyntax.operation("->", [object, name], at: nil)
    var textType = column.type
    // An explicit cast would silently cut text that is too long; without the length, the table refuses it on INSERT.
    if ["varchar", "bpchar"].contains(textType.names.last) { textType.modifiers = [] }
    let text = ExpressionSyntax.cast(.operation("->>", [object, name], at: nil), textType, at: nil)
    if let element = column.element {
      // The query runs for every value, whatever CASE says.
      let ifArray = choice(member, is: "array", member, otherwise: .constant(.null, at: nil))
      let elements = SelectSyntax(
        items: [TargetSyntax(value: .cast(.column(["element"], at: nil), element, at: nil))],
        from: [
          .functions(
            [function("array_elements_text", ifArray)], hasOrdinality: false, alias: "element",
            columnAliases: ["element"])
        ])
      let array = ExpressionSyntax.subquery(SubquerySyntax(kind: .array, query: elements, writing: []))
      return choice(member, is: "array", array, otherwise: text)
    }
    guard let type = column.type.names.last, type == "json" || type == "jsonb" else { return text }
    let value = ExpressionSyntax.cast(member, column.type, at: nil)
    return choice(member, is: "null", .constant(.null, at: nil), otherwise: value)
  }

  private func function(_ name: String, _ argument: ExpressionSyntax) -> ExpressionSyntax {
    .call(FunctionCallSyntax(name: ["pg_catalog", "\(kind)_\(name)"], arguments: [argument]))
  }

  private func choice(
    _ member: ExpressionSyntax, is type: String, _ result: ExpressionSyntax, otherwise: ExpressionSyntax
  ) -> ExpressionSyntax {
    let test = ExpressionSyntax.operation(
      "=", [function("typeof", member), .constant(.string(type), at: nil)], at: nil)
    return .caseWhen(nil, [(condition: test, result: result, at: nil)], otherwise: otherwise, at: nil)
  }
}

extension TypeNameSyntax {
  /// A type of the system.
  package init(catalogName name: String) { self.init(names: ["pg_catalog", name], modifiers: [], isArray: false) }

  /// A type by the catalog's name for it.
  package init(_ type: SQLType) {
    let element = type.kind.element.flatMap { $0.enumeration } ?? type.kind.enumeration
    let names = element.map { ["#\($0)"] } ?? ["pg_catalog", TypeCatalog.entry(type.kind).internalName]
    self.init(
      names: names, modifiers: [], isArray: element != nil && type.kind.element != nil, location: nil)
  }
}
