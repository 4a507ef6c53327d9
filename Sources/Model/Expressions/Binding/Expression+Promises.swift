import Values

/// Users declare a function `IMMUTABLE` to index what depends on settings, such as `unaccent` or `array_to_string`. The binder marks such a
/// body. A query evaluates it with the session's settings; an index or a generated column keeps those of its definition, so that
/// every node computes the same value. The mark keeps a query that does not call the function from using that index.
extension Expression {
  package var promisedImmutable: Expression { .call(.withFunctions, [self], type) }

  /// The same with fixed settings for each stable node of a marked body.
  /// - Returns: nil where such a node needs more than settings and the labels of enumerations: the time, or the catalog.
  package func fixing(_ settings: FormatSettings) -> Expression? {
    var isPossible = true
    func fixed(_ node: Expression, isPromised: Bool) -> Expression {
      var isInside = isPromised
      if case .call(.withFunctions, let operands, _) = node, operands.count == 1 { isInside = true }
      let mapped = node.mapOperands { fixed($0, isPromised: isInside) }
      guard isPromised || node.isImmutableInPostgreSQL, node.ownVolatility == .stable else { return mapped }
      if !node.needsOnlySettings { isPossible = false }
      return mapped.fixed(settings) { settings.names?.labels(of: $0) ?? [] }
    }
    let result = fixed(self, isPromised: false)
    return isPossible ? result : nil
  }

  private func fixed(_ settings: FormatSettings, labels: (TypeKind) -> [EnumerationLabel]) -> Expression {
    let own = Dictionary(uniqueKeysWithValues: enumerations.map { ($0, labels($0)) })
    return .inSession(SessionContext(fixing: settings, labels: own), self)
  }

  /// Those of this node and its operands.
  private var enumerations: Set<TypeKind> {
    Set(([self] + operands).map { $0.type.kind.element ?? $0.type.kind }.filter { $0.enumeration != nil })
  }

  /// The enumerations whose labels it has fixed, by their ids.
  package var fixedEnumerations: Set<UInt32> {
    var all: Set<UInt32> = []
    if case .inSession(let session, let node) = self, session.isFixed {
      all = Set(node.enumerations.compactMap(\.enumeration))
    }
    return operands.reduce(all) { $0.union($1.fixedEnumerations) }
  }

  /// The same with other labels for one of these.
  package func fixing(_ labels: [EnumerationLabel], of enumeration: UInt32) -> Expression {
    guard case .inSession(let session, let node) = self, session.isFixed else {
      return mapOperands { $0.fixing(labels, of: enumeration) }
    }
    return node.fixing(labels, of: enumeration).fixed(session.settings) {
      $0.enumeration == enumeration ? labels : session.settings.names?.labels(of: $0) ?? []
    }
  }

  /// `age(timestamptz, timestamptz)`. PostgreSQL calls it immutable, although it counts in the session's time zone.
  var isAgeOfInstants: Bool { if case .call(let id, _, _) = self { id.rawValue == 1199 } else { false } }

  /// A cast or a concatenation that writes points as text. Definitions may have it, although `extra_float_digits` changes it.
  private var isTextOfPoint: Bool {
    switch self {
    case .cast(let operand, _, _): (operand.type.kind.element ?? operand.type.kind) == .point
    case .call(let id, let operands, _) where id.rawValue == 2003 || id.rawValue == 2004:
      operands.contains { $0.type.kind == .point }
    default: false
    }
  }

  /// For definitions that keep no settings. They may have an age or the text of a point.
  package var countsAsImmutable: Bool {
    !contains { $0.ownVolatility != .immutable && !$0.isAgeOfInstants && !$0.isTextOfPoint }
  }

  /// PostgreSQL calls these casts immutable, although `bytea_output` and `extra_float_digits` change their texts.
  private var isImmutableInPostgreSQL: Bool {
    if isTextOfPoint { return true }
    guard case .cast(let operand, let type, _) = self else { return isAgeOfInstants }
    return type.kind.isText && [.bytea, .float4, .float8].contains(operand.type.kind)
  }

  private var needsOnlySettings: Bool {
    let needsNames = ([self] + operands).contains { value in
      let kind = value.type.kind.element ?? value.type.kind
      return kind == .record || kind.namesObject && !kind.isSearchName
    }
    guard !operands.isEmpty, !needsNames else { return false }
    guard case .call(let id, _, _) = self, let name = FunctionCatalog.function(id)?.name else { return true }
    // `age` of one value counts from today, and `enum_range` and its kin change with a new label.
    return !name.hasPrefix("enum_") && !BuiltinFunction.namesOfCatalog.contains(name) && id != .domainRule
      && (name != "age" || operands.count > 1)
  }

  /// The node alone, over a row of its operands' values. A statement may put its own expressions in the place of columns, and
  /// these must not see fixed settings.
  var overOperands: Expression {
    var place = -1
    return mapOperands { operand in
      place += 1
      return .column(place, operand.type)
    }
  }
}
