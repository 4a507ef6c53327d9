import Values

extension Cast {
  /// The casts of money, bit strings and `hstore` that do not go by way of text; nil for any other.
  func further(_ datum: Datum) throws(SQLError) -> Datum? {
    switch (from.kind, to.kind) {
    case (.money, .numeric): return .numeric(Numeric(try datum.integer()) * Numeric(coefficient: Int64(1), scale: 2))
    case (.int4, .money), (.int8, .money): return .int8(try (Numeric(try datum.integer()) * 100).toInt64())
    case (.numeric, .money): return .int8(try datum.numeric().multiplied(by: 100).toInt64())
    case (.bit, .varbit), (.varbit, .bit): return datum
    case (.int4, .bit), (.int8, .bit):
      // The lowest bits, and before them as many copies of the sign as are needed.
      let count = if case .length(let length) = to.modifier { Int(length) } else { 1 }
      let value = try datum.integer()
      return .bytes(BitString((0..<count).reversed().map { value >> $0 & 1 == 1 }).held)
    case (.bit, .int4), (.bit, .int8):
      let (bits, width) = (try datum.bits(), to.kind == .int4 ? IntegerWidth.four : .eight)
      guard bits.count <= (width == .four ? 32 : 64) else { throw width.outOfRange }
      let value = bits.reduce(Int64(0)) { $0 << 1 | ($1 ? 1 : 0) }
      return width == .four ? .int4(Int32(truncatingIfNeeded: value)) : .int8(value)
    case (.xid8, .xid): return .oid(UInt32(truncatingIfNeeded: UInt64(held: try datum.byteArray())))
    case (.textArray, .hstore):
      var claim = try MemoryClaim(8 * datum.heapSizeEstimate)
      defer { claim.end() }
      return try KeyValueStore.value(alternating: try datum.array())
    case (.hstore, .json), (.hstore, .jsonb):
      var claim = try MemoryClaim(from.kind.unpackingFactor * datum.heapSizeEstimate)
      defer { claim.end() }
      let text = try datum.store().json(isLoose: false)
      return to.kind == .json ? .json(text) : .jsonb(try JSONB(parsing: text))
    default: return nil
    }
  }

  /// A row, field by field, as a value of a composite type.
  func toComposite(_ record: RecordValue, _ context: EvaluationContext) throws(SQLError) -> Datum {
    let fields = try to.fields(context.settings)
    guard fields.count == record.fields.count else {
      throw SQLError(
        .cannotCoerce, "cannot cast type record to \(TypeCatalog.format(to))",
        detail: "Input has too \(record.fields.count < fields.count ? "few" : "many") columns.")
    }
    var values: [Datum] = []
    for (place, field) in fields.enumerated() {
      let own = record.fields[place].type
      guard own.kind.isText || FunctionCatalog.canCoerce(own.kind, to: field.type.kind, .explicit) else {
        throw SQLError(.cannotCoerce, "cannot cast type record to \(TypeCatalog.format(to))")
      }
      values.append(try Cast(from: own, to: field.type, isExplicit: isExplicit).apply(record.values[place], context))
    }
    return .record(try RecordValue(values, fields: fields, of: to, context.settings))
  }
}
