import Values

/// Puts a column together, value by value. The first numeric that does not fit the others' representation turns what is
/// there into plain values.
public struct ColumnBuilder: Sendable {
  private enum Form { case integers, doubles, decimals, texts, values }

  private let type: TypeKind
  private var form: Form
  private var integers: [Int64] = []
  private var doubles: [Double] = []
  private var scale: Int?
  private var texts = Texts()
  private var values: [Datum] = []
  private var nulls = Nulls()

  public init(_ type: TypeKind) {
    self.type = type
    form =
      switch type.representation {
      case .boolean, .int2, .int4, .int8, .oid, .date, .time, .timestamp, .timestampTZ: .integers
      case .float4, .float8: .doubles
      case .numeric: .decimals
      case .text: .texts
      default: .values
      }
  }

  public var count: Int {
    switch form {
    case .integers, .decimals: integers.count
    case .doubles: doubles.count
    case .texts: texts.count
    case .values: values.count
    }
  }

  public mutating func append(_ datum: Datum) {
    switch form {
    case .integers:
      if let value = datum.asInteger {
        integers.append(value)
      } else if datum.isNull {
        appendNull()
      } else {
        appendAsValue(datum)
      }
    case .doubles:
      switch datum {
      case .float8(let value): doubles.append(value)
      case .float4(let value): doubles.append(Double(value))
      case .null: appendNull()
      default: appendAsValue(datum)
      }
    case .decimals:
      if case .numeric(let value) = datum, let (coefficient, scale) = value.smallForm, scale == self.scale ?? scale {
        self.scale = scale
        integers.append(coefficient)
      } else if datum.isNull {
        appendNull()
      } else {
        appendAsValue(datum)
      }
    case .texts:
      switch datum {
      case .text(let text): texts.append(text)
      case .null: appendNull()
      default: appendAsValue(datum)
      }
    case .values: values.append(datum)
    }
  }

  public mutating func appendNull() {
    if form != .values { nulls.insert(count) }
    switch form {
    case .integers, .decimals: integers.append(0)
    case .doubles: doubles.append(0)
    case .texts: texts.append("")
    case .values: values.append(.null)
    }
  }

  private mutating func appendAsValue(_ datum: Datum) {
    let column = finish()
    values = (0..<column.count).map { column.datum($0, as: type) }
    form = .values
    values.append(datum)
  }

  /// What was appended since the last call; the builder begins anew.
  public mutating func finish() -> Column {
    defer { self = ColumnBuilder(type) }
    return switch form {
    case .integers: .integers(integers, nulls)
    case .doubles: .doubles(doubles, nulls)
    case .decimals: .decimals(integers, scale: scale ?? 0, nulls)
    case .texts: .texts(texts, nulls)
    case .values: .values(values)
    }
  }
}

extension Datum {
  /// The integer that a value of an integer-like type is held as.
  public var asInteger: Int64? {
    switch self {
    case .int4(let value), .date(let value): Int64(value)
    case .int8(let value), .time(let value), .timestamp(let value), .timestampTZ(let value): value
    case .bool(let value): value ? 1 : 0
    case .int2(let value): Int64(value)
    case .oid(let value): Int64(value)
    default: nil
    }
  }
}
