import Values

/// The values of one column of a batch, held by representation and not by type: the type is known to whoever made the
/// batch. What stands at a NULL's place is arbitrary.
public enum Column: Sendable {
  /// Truth values (0 and 1), integers, oids, dates, times and timestamps.
  case integers([Int64], Nulls)
  /// `real` and `double precision`.
  case doubles([Double], Nulls)
  /// `numeric`, where all values fit 64 bits at one scale: each is `coefficient / 10^scale`.
  case decimals([Int64], scale: Int, Nulls)
  /// `text` and the types that are held like it.
  case texts(Texts, Nulls)
  /// `bytea` and vectors, while a scan reads them where the column cache has them.
  case bytes(ByteStrings, Nulls)
  /// Everything else, and numerics that do not fit.
  case values([Datum])

  public var count: Int {
    switch self {
    case .integers(let values, _), .decimals(let values, _, _): values.count
    case .doubles(let values, _): values.count
    case .texts(let texts, _): texts.count
    case .bytes(let strings, _): strings.count
    case .values(let values): values.count
    }
  }

  /// Bytes in memory, roughly.
  public var sizeEstimate: Int {
    switch self {
    case .integers(let values, _), .decimals(let values, _, _): values.count * 8
    case .doubles(let values, _): values.count * 8
    case .texts(let texts, _): texts.byteCount + texts.count * 8
    case .bytes(let strings, _): strings.byteCount + strings.count * 12
    // The first value speaks for all: they are of one column.
    case .values(let values): values.count * (MemoryLayout<Datum>.stride + (values.first?.sizeOutside ?? 0))
    }
  }

  /// Which rows are NULL.
  public var nulls: Nulls {
    switch self {
    case .integers(_, let nulls), .decimals(_, _, let nulls), .doubles(_, let nulls), .texts(_, let nulls): return nulls
    case .bytes(_, let nulls): return nulls
    case .values(let values):
      var nulls = Nulls()
      for row in values.indices where values[row].isNull { nulls.insert(row) }
      return nulls
    }
  }

  public func isNull(_ row: Int) -> Bool {
    switch self {
    case .integers(_, let nulls), .decimals(_, _, let nulls), .doubles(_, let nulls), .texts(_, let nulls): nulls[row]
    case .bytes(_, let nulls): nulls[row]
    case .values(let values): values[row].isNull
    }
  }

  /// One value in the form that the rest of the database knows.
  public func datum(_ row: Int, as type: TypeKind) -> Datum {
    switch self {
    case .integers(let values, let nulls): nulls[row] ? .null : Datum(integer: values[row], as: type)
    case .doubles(let values, let nulls):
      nulls[row] ? .null : type.representation == .float4 ? .float4(Float(values[row])) : .float8(values[row])
    case .decimals(let values, let scale, let nulls):
      nulls[row] ? .null : .numeric(Numeric(coefficient: values[row], scale: scale))
    case .texts(let texts, let nulls): nulls[row] ? .null : .text(texts[row])
    case .bytes(let strings, let nulls): nulls[row] ? .null : .bytes(strings[row])
    case .values(let values): values[row]
    }
  }

  /// The values of these rows, in this order; a negative row stands for NULL.
  public func taking(_ rows: [Int32]) -> Column {
    switch self {
    case .integers(let values, let nulls): .integers(Self.take(values, rows, placeholder: 0), nulls.taking(rows))
    case .decimals(let values, let scale, let nulls):
      .decimals(Self.take(values, rows, placeholder: 0), scale: scale, nulls.taking(rows))
    case .doubles(let values, let nulls): .doubles(Self.take(values, rows, placeholder: 0), nulls.taking(rows))
    case .texts(let texts, let nulls): .texts(texts.taking(rows), nulls.taking(rows))
    case .bytes(let strings, let nulls): .bytes(strings.taking(rows), nulls.taking(rows))
    case .values(let values): .values(Self.take(values, rows, placeholder: .null))
    }
  }

  @inline(__always)
  private static func take<T>(_ values: [T], _ rows: [Int32], placeholder: T) -> [T] {
    rows.mapped { $0 < 0 ? placeholder : values[Int($0)] }
  }

  /// The same values, without the buffer of other rows.
  public var detached: Column { if case .bytes = self { Self.mixed([self], as: .bytea) } else { self } }

  /// The same value in every row.
  public static func repeating(_ datum: Datum, as type: TypeKind, count: Int) -> Column {
    var builder = ColumnBuilder(type)
    builder.append(datum)
    switch builder.finish() {
    case .integers(let one, let nulls) where nulls.isEmpty:
      return .integers([Int64](repeating: one[0], count: count), nulls)
    case .decimals(let one, let scale, let nulls) where nulls.isEmpty:
      return .decimals([Int64](repeating: one[0], count: count), scale: scale, nulls)
    case let one: return one.taking([Int32](repeating: 0, count: count))
    }
  }
}

extension Datum {
  /// A value of a type that is held as an integer (see `Column.integers`).
  public init(integer value: Int64, as type: TypeKind) {
    self =
      switch type.representation {
      case .boolean: .bool(value != 0)
      case .int2: .int2(Int16(truncatingIfNeeded: value))
      case .int4: .int4(Int32(truncatingIfNeeded: value))
      case .date: .date(Int32(truncatingIfNeeded: value))
      case .time: .time(value)
      case .timestamp: .timestamp(value)
      case .timestampTZ: .timestampTZ(value)
      case .oid: .oid(UInt32(truncatingIfNeeded: value))
      default: .int8(value)
      }
  }

  /// Bytes outside of the value itself, roughly.
  fileprivate var sizeOutside: Int {
    switch self {
    case .text(let text), .json(let text): text.utf8.count > 15 ? text.utf8.count + 32 : 0
    case .jsonb(let document): document.byteCount + 32
    case .bytes(let bytes): bytes.count + 32
    case .array(let array): array.elements.reduce(96) { $0 + MemoryLayout<Datum>.stride + $1.sizeOutside }
    default: 0
    }
  }
}

extension Column {
  /// The values of all parts, one after the other.
  public static func concatenating(_ parts: [Column], as type: TypeKind) -> Column {
    let count = parts.reduce(0) { $0 + $1.count }
    var nulls = Nulls()
    func note(_ part: Nulls, _ length: Int, at start: Int) {
      if part.isEmpty { return }
      for row in 0..<length where part[row] { nulls.insert(start + row) }
    }
    var integers: [Int64] = []
    switch parts.first {
    case .integers:
      integers.reserveCapacity(count)
      for part in parts {
        guard case .integers(let values, let empty) = part else { return mixed(parts, as: type) }
        note(empty, values.count, at: integers.count)
        integers += values
      }
      return .integers(integers, nulls)
    case .decimals(_, let scale, _):
      integers.reserveCapacity(count)
      for part in parts {
        guard case .decimals(let values, let its, let empty) = part, its == scale else { return mixed(parts, as: type) }
        note(empty, values.count, at: integers.count)
        integers += values
      }
      return .decimals(integers, scale: scale, nulls)
    case .doubles:
      var doubles: [Double] = []
      doubles.reserveCapacity(count)
      for part in parts {
        guard case .doubles(let values, let empty) = part else { return mixed(parts, as: type) }
        note(empty, values.count, at: doubles.count)
        doubles += values
      }
      return .doubles(doubles, nulls)
    case .texts:
      var all = Texts()
      for part in parts {
        guard case .texts(let texts, let empty) = part else { return mixed(parts, as: type) }
        note(empty, texts.count, at: all.count)
        all.append(texts)
      }
      return .texts(all, nulls)
    case .bytes, .values, nil: return mixed(parts, as: type)
    }
  }

  private static func mixed(_ parts: [Column], as type: TypeKind) -> Column {
    var values: [Datum] = []
    values.reserveCapacity(parts.reduce(0) { $0 + $1.count })
    for part in parts {
      if case .values(let own) = part {
        values += own
      } else {
        values += (0..<part.count).map { part.datum($0, as: type) }
      }
    }
    return .values(values)
  }
}
