import Binder
import CatalogChanges
import Keys
import Schema
import Syntax
import Values

/// What the options of a sequence say, by the rules of `init_params` in PostgreSQL's `sequence.c`.
struct SequenceBuilder {
  var sequence: SequenceDescriptor
  /// The value to go on with, where `RESTART` asks for one.
  private(set) var restart: Int64?
  /// `OWNED BY`: the table's name and the column, or `none` alone.
  private(set) var ownedBy: [String]?

  /// A new sequence.
  init(type: TypeKind = .int8, _ options: [OptionSyntax], in context: BindingContext) throws(SQLError) {
    sequence = SequenceDescriptor(type: type, cache: context.sequenceCache)
    try apply(options, type: nil, isNew: true, in: context.catalog)
  }

  /// One that is there, with some options changed.
  init(_ sequence: SequenceDescriptor, type: TypeKind?, _ options: [OptionSyntax], in catalog: CatalogSnapshot)
    throws(SQLError)
  {
    self.sequence = sequence
    try apply(options, type: type, isNew: false, in: catalog)
  }

  private mutating func apply(_ options: [OptionSyntax], type: TypeKind?, isNew: Bool, in catalog: CatalogSnapshot)
    throws(SQLError)
  {
    var given: [String: OptionSyntax] = [:]
    for option in options {
      guard given.updateValue(option, forKey: option.name) == nil else {
        throw SQLError(.syntaxError, "conflicting or redundant options", at: option.location)
      }
    }
    func number(_ name: String) throws(SQLError) -> Int64? {
      switch given[name]?.value {
      case nil, .some(.none): return nil
      case .number(let value): return Int64(value)
      case .text(let text):
        if let value = Int64(text) { return value }
        throw SQLError(.numericValueOutOfRange, "value \"\(text)\" is out of range for type bigint")
      default: throw SQLError(.syntaxError, "\(name) requires a numeric value", at: given[name]?.location)
      }
    }
    let before = sequence
    sequence.type = type ?? before.type
    if case .text(let name)? = given["as"]?.value {
      guard let type = try? TypeCatalog.named(name).kind, [.int2, .int4, .int8].contains(type) else {
        throw SQLError(.invalidParameterValue, "sequence type must be smallint, integer, or bigint")
      }
      sequence.type = type
    }
    if let increment = try number("increment") {
      guard increment != 0 else { throw SQLError(.invalidParameterValue, "INCREMENT must not be zero") }
      sequence.increment = increment
    }
    let (lowest, highest) = Self.bounds(of: sequence.type)
    let isAscending = sequence.increment > 0
    let (wasLowest, wasHighest) = Self.bounds(of: before.type)
    if let maximum = try number("maxvalue") {
      sequence.maximum = maximum
    } else if isNew || given["maxvalue"] != nil || (before.type != sequence.type && before.maximum == wasHighest) {
      sequence.maximum = isAscending || !isNew && given["maxvalue"] == nil ? highest : -1
    }
    if let minimum = try number("minvalue") {
      sequence.minimum = minimum
    } else if isNew || given["minvalue"] != nil || (before.type != sequence.type && before.minimum == wasLowest) {
      sequence.minimum = isAscending && (isNew || given["minvalue"] != nil) ? 1 : lowest
    }
    for (bound, name) in [(sequence.maximum, "MAXVALUE"), (sequence.minimum, "MINVALUE")]
    where !(lowest...highest).contains(bound) {
      let type = TypeCatalog.format(SQLType(sequence.type))
      throw SQLError(.invalidParameterValue, "\(name) (\(bound)) is out of range for sequence data type \(type)")
    }
    guard sequence.minimum < sequence.maximum else {
      throw SQLError(
        .invalidParameterValue, "MINVALUE (\(sequence.minimum)) must be less than MAXVALUE (\(sequence.maximum))")
    }
    if let start = try number("start") {
      sequence.start = start
    } else if isNew {
      sequence.start = isAscending ? sequence.minimum : sequence.maximum
    }
    try requireInside(sequence.start, "START")
    if let option = given["restart"] {
      restart = try number("restart") ?? sequence.start
      if option.value != .none || isNew { try requireInside(restart ?? 0, "RESTART") }
    }
    if let cache = try number("cache") {
      guard cache > 0 else { throw SQLError(.invalidParameterValue, "CACHE (\(cache)) must be greater than zero") }
      sequence.cache = cache
    }
    if sequence.cache == SequenceDescriptor.cacheStandard, !catalog.isOpen(.heldSequences) {
      sequence.cache = nil
    }
    if let option = given["cycle"] { sequence.isCyclic = option.value != .text("false") }
    if case .list(let names)? = given["owned_by"]?.value { ownedBy = names }
    if let option = given["sequence_name"] {
      throw SQLError(.syntaxError, "invalid sequence option SEQUENCE NAME", at: option.location)
    }
    let known: Set = ["as", "increment", "maxvalue", "minvalue", "start", "restart", "cache", "cycle", "owned_by"]
    if let other = options.first(where: { !known.contains($0.name) }) {
      throw .unsupported("the sequence option \(other.name)", at: other.location)
    }
  }

  static func requireIdentityType(_ type: SQLType, domain: ColumnDomain?, at location: Int?) throws(SQLError) {
    guard !TypeKind.integers.contains(type.kind) || domain != nil else { return }
    throw SQLError(.invalidParameterValue, "identity column type must be smallint, integer, or bigint", at: location)
  }

  /// - Throws: 22023 where the bounds leave out a value.
  func requireInside(_ value: Int64, _ name: String) throws(SQLError) {
    if value < sequence.minimum {
      throw SQLError(
        .invalidParameterValue, "\(name) value (\(value)) cannot be less than MINVALUE (\(sequence.minimum))")
    }
    if value > sequence.maximum {
      throw SQLError(
        .invalidParameterValue, "\(name) value (\(value)) cannot be greater than MAXVALUE (\(sequence.maximum))")
    }
  }

  private static func bounds(of type: TypeKind) -> (Int64, Int64) {
    switch type {
    case .int2: (Int64(Int16.min), Int64(Int16.max))
    case .int4: (Int64(Int32.min), Int64(Int32.max))
    default: (.min, .max)
    }
  }
}

extension NewSequence {
  /// That of a serial or identity column.
  /// - Parameter freeName: its name, unless `SEQUENCE NAME` gives one.
  init(for column: ColumnDescriptor, _ options: [OptionSyntax], in context: BindingContext, freeName: () -> String)
    throws(SQLError)
  {
    if let option = options.first(where: { $0.name == "as" }) {
      throw SQLError(.syntaxError, "conflicting or redundant options", at: option.location)
    }
    if let option = options.first(where: { $0.name == "restart" }) {
      throw .unsupported("RESTART for the identity of a new column", hint: "Use START WITH.", at: option.location)
    }
    var name: String?
    for option in options where option.name == "sequence_name" {
      if case .list(let names) = option.value { name = names.last }
    }
    let builder = try SequenceBuilder(
      type: column.type.kind, options.filter { $0.name != "sequence_name" }, in: context)
    self.init(name: name ?? freeName(), column: column.id, sequence: builder.sequence)
  }
}
