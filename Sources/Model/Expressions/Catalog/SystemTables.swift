import Values

// What `pg_proc` and `pg_operator` of PostgreSQL 15 say, in the form that resolution works with.

extension BuiltinOperator {
  static func readAll() -> [BuiltinOperator] {
    CatalogTable.operators.rows { row -> BuiltinOperator? in
      let oid = row.number()
      let name = row.text()
      row.skip(3)
      let (left, right, result) = (row.number(), row.number(), row.number())
      let (commutator, negator, function) = (row.number(), row.number(), row.number())
      guard let rightKind = TypeCatalog.kind(oid: right), let resultKind = TypeCatalog.kind(oid: result) else {
        return nil
      }
      return BuiltinOperator(
        oid: oid, name: name, left: left == 0 ? nil : TypeCatalog.kind(oid: left), right: rightKind,
        function: FunctionID(function), result: resultKind, commutator: commutator, negator: negator)
    }.compactMap { $0 }
  }
}

extension BuiltinFunction {
  /// All functions, each with the name of its routine.
  static func readAll(_ table: CatalogTable = .functions) -> [(FunctionSignature, Routine)] {
    table.rows { row -> (FunctionSignature, Routine)? in
      let id = row.number()
      let name = row.text()
      row.skip()
      let kind: Kind =
        switch row.character() {
        case "a": .aggregate
        case "w": .window
        case "p": .procedure
        default: .function
        }
      let returnsSet = row.flag()
      let isStrict = row.flag()
      let volatility: Volatility =
        switch row.character() {
        case "i": .immutable
        case "s": .stable
        default: .volatile
        }
      row.skip()
      let variadicType = row.number()
      let returnType = row.number()
      let arguments = row.numbers().map { TypeCatalog.kind(oid: $0) }
      let allTypes = row.numbers().map { TypeCatalog.kind(oid: $0) }
      let modes = row.text().split(separator: " ")
      let names = row.text().split(separator: " ", omittingEmptySubsequences: false).map(String.init)
      row.skip()
      let defaults = row.text()
      let source = row.text()
      guard let returnKind = TypeCatalog.kind(oid: returnType), !arguments.contains(where: { $0 == nil }) else {
        return nil
      }
      var outputs: [Output] = []
      var inputNames = names
      if modes.count == allTypes.count, !modes.isEmpty {
        inputNames = []
        for (index, mode) in modes.enumerated() {
          let name = index < names.count ? names[index] : ""
          if mode == "o" || mode == "b" || mode == "t" {
            outputs.append(Output(name: name, type: allTypes[index] ?? .unknown))
          }
          if mode != "o" && mode != "t" { inputNames.append(name) }
        }
      }
      let signature = FunctionSignature(
        id: FunctionID(id), name: name, kind: kind, argumentTypes: arguments.compactMap { $0 },
        argumentNames: inputNames, variadicType: variadicType == 0 ? nil : TypeCatalog.kind(oid: variadicType),
        defaults: defaults.isEmpty ? [] : defaults.split(separator: ", ").map { String($0) }, returnType: returnKind,
        returnsSet: returnsSet, outputs: outputs, isStrict: isStrict, volatility: volatility)
      return (signature, source.isEmpty ? .id(id) : .source(source))
    }.compactMap { $0 }
  }

  /// Functions of our own, for what PostgreSQL has in its grammar. Ids from 9,000 to 9,999 are free there.
  static let own: [FunctionSignature] =
    [
      FunctionSignature(
        id: .array, name: "array", kind: .function, argumentTypes: [.anyElement], variadicType: .any,
        returnType: .anyArray, isStrict: false, volatility: .immutable),
      FunctionSignature(
        id: .element, name: "array_element", kind: .function, argumentTypes: [.anyArray, .int4], variadicType: .any,
        returnType: .anyElement, isStrict: true, volatility: .immutable),
      FunctionSignature(
        id: .slice, name: "array_slice", kind: .function, argumentTypes: [.anyArray, .int4], variadicType: .any,
        returnType: .anyArray, isStrict: true, volatility: .immutable),
      FunctionSignature(
        id: .continuousPercentile, name: "continuous_percentile", kind: .function,
        argumentTypes: [TypeKind.float8.array ?? .anyArray, .float8],
        variadicType: nil, returnType: .float8, isStrict: true, volatility: .immutable),
      FunctionSignature(
        id: .discretePercentile, name: "discrete_percentile", kind: .function, argumentTypes: [.anyArray, .float8],
        variadicType: nil, returnType: .anyElement, isStrict: true, volatility: .immutable),
      FunctionSignature(
        id: .mostFrequent, name: "most_frequent", kind: .function, argumentTypes: [.anyArray], variadicType: nil,
        returnType: .anyElement, isStrict: true, volatility: .immutable),
      FunctionSignature(
        id: .domainViolation, name: "domain_violation", kind: .function, argumentTypes: [.oid, .text],
        variadicType: nil,
        returnType: .boolean, isStrict: false, volatility: .immutable),
      FunctionSignature(
        id: .partitionViolation, name: "partition_violation", kind: .function, argumentTypes: [.text],
        variadicType: .any, returnType: .int2, isStrict: false, volatility: .immutable),
      FunctionSignature(
        id: .inHashPartition, name: "in_hash_partition", kind: .function, argumentTypes: [.int4, .int4],
        variadicType: .any, returnType: .boolean, isStrict: false, volatility: .immutable),
      FunctionSignature(
        id: .inIntegerSet, name: "in_integer_set", kind: .function, argumentTypes: [.anyElement, .bytea],
        variadicType: nil,
        returnType: .boolean, isStrict: true, volatility: .immutable),
      FunctionSignature(
        id: .withFunctions, name: "with_functions", kind: .function, argumentTypes: [.anyElement], variadicType: .any,
        returnType: .anyElement, isStrict: false, volatility: .immutable),
      FunctionSignature(
        id: .withElements, name: "with_elements", kind: .function, argumentTypes: [.oid], variadicType: .any,
        returnType: .anyElement, isStrict: false, volatility: .stable),
      FunctionSignature(
        id: .ownRange, name: "own_range", kind: .function, argumentTypes: [.anyElement, .anyElement, .text],
        variadicType: nil, returnType: .anyElement, isStrict: false, volatility: .immutable),
      FunctionSignature(
        id: .routine, name: "routine_call", kind: .function, argumentTypes: [.oid], variadicType: .any,
        returnType: .anyElement, isStrict: false, volatility: .volatile),
      FunctionSignature(
        id: .record, name: "row", kind: .function, argumentTypes: [.textArray], variadicType: .any,
        returnType: .record, isStrict: false, volatility: .immutable),
      FunctionSignature(
        id: .withElement, name: "array_with_element", kind: .function, argumentTypes: [.anyArray, .anyElement, .int4],
        variadicType: .any, returnType: .anyArray, isStrict: false, volatility: .immutable),
      FunctionSignature(
        id: .withSlice, name: "array_with_slice", kind: .function, argumentTypes: [.anyArray, .anyArray, .int4],
        variadicType: .any, returnType: .anyArray, isStrict: false, volatility: .immutable),
      FunctionSignature(
        id: .withMember, name: "jsonb_with_member", kind: .function, argumentTypes: [.jsonb, .jsonb, .text],
        variadicType: .any, returnType: .jsonb, isStrict: false, volatility: .immutable),
      FunctionSignature(
        id: .rowVersion, name: "row_version", kind: .function, argumentTypes: [], variadicType: .any,
        returnType: .xid, isStrict: false, volatility: .immutable),
      FunctionSignature(
        id: .field, name: "row_field", kind: .function, argumentTypes: [.record, .int4, .oid], variadicType: nil,
        returnType: .anyElement, isStrict: true, volatility: .immutable),
      FunctionSignature(
        id: .domainRule, name: "domain_rule", kind: .function,
        argumentTypes: [.anyElement, .oid, .text, .bytea, .boolean],
        variadicType: nil, returnType: .anyElement, isStrict: false, volatility: .stable),
    ] + ofCollations + ofValueQueries + ofFailures
}

extension FunctionID {
  /// `ARRAY[a, b]`.
  package static let array = FunctionID(9001)
  /// `a[1][2]`.
  package static let element = FunctionID(9002)
  /// `a[1:2]`: the array, a number whose bits say which bounds are left out, then lower and upper bounds in turn.
  package static let slice = FunctionID(9003)
  /// `percentile_cont`, `percentile_disc` and `mode`, over an array of the sorted values.
  package static let continuousPercentile = FunctionID(9004)
  package static let discretePercentile = FunctionID(9005)
  package static let mostFrequent = FunctionID(9006)
  /// Never returns: its arguments are the domain, and the name of its CHECK constraint or NULL.
  package static let domainViolation = FunctionID(9007)
  /// `ROW(a, b)`: the names of its fields as an array, then their values.
  package static let record = FunctionID(9008)
  /// `SET a[1][2] = x`: the array, the new element, its subscripts.
  package static let withElement = FunctionID(9009)
  /// `SET a[1:2] = b`: both arrays, then as for `slice`.
  package static let withSlice = FunctionID(9010)
  /// `SET j['a'][1] = x`: both values, then names and places.
  package static let withMember = FunctionID(9011)
  /// `xmin`: a number that follows from all values of a row.
  package static let rowVersion = FunctionID(9012)
  /// Never returns: its arguments are the name of a partition, and the values of a row that is none of its.
  package static let partitionViolation = FunctionID(9013)
  /// `(r).a`: the row, the field's place from 0, and the type that the binder expects there.
  package static let field = FunctionID(9014)
  /// A value that has passed one rule of a domain. Behind the value stand the arguments of `domainViolation`, the coded condition
  /// under which the rule is broken, and whether that applies to each element.
  package static let domainRule = FunctionID(9015)
  /// A stored call of a user's function that only a session can run: the function's id, then the arguments.
  package static let routine = FunctionID(9100)
  /// Whether a row belongs to a hash partition: the modulus, the remainder, and the values of the partition key.
  package static let inHashPartition = FunctionID(9040)
  /// Yields its first argument, a stored expression. The others are the ids of the functions of users whose bodies it contains.
  package static let withFunctions = FunctionID(9041)
  /// Calls the function of the id in its first argument, with the elements of its last one as further arguments (`VARIADIC`).
  package static let withElements = FunctionID(9165)
  /// The constructor of a user's range type: the two bounds, and a text such as `[)`.
  package static let ownRange = FunctionID(9190)
}

extension BuiltinFunction {
  static let ofRows: [FunctionSignature] = [
    FunctionSignature(
      id: .givenAddress, name: "given_address", kind: .function, argumentTypes: [.anyElement], variadicType: nil,
      returnType: .anyElement, isStrict: true, volatility: .immutable),
    FunctionSignature(
      id: .rowAddress, name: "row_address", kind: .function, argumentTypes: [], variadicType: .any, returnType: .text,
      isStrict: true, volatility: .immutable),
    FunctionSignature(
      id: .fold, name: "fold", kind: .function, argumentTypes: [.anyArray, .anyElement, .bytea, .boolean],
      variadicType: nil, returnType: .anyElement, isStrict: false, volatility: .stable),
  ]
}

extension FunctionID {
  package static let nextValue = FunctionID(1574)
  /// `ctid`: a text that follows from the values of a row's key.
  package static let rowAddress = FunctionID(9180)
  /// `RowAddress.given`.
  package static let givenAddress = FunctionID(9182)
  /// The state of a user's aggregate after all its inputs. Its arguments are the inputs as an array of rows, the first state, the
  /// coded step over the state and an input's fields, and whether that step is strict.
  package static let fold = FunctionID(9181)
}
