import Coding
import Expressions
import Keys
import Values

extension Partitioning: Record {
  package static var blank: Self { Self(strategy: .list, columns: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.flags(known: 0x33)
    try coder.bits(&strategy, mask: 3)
    try coder.field(&columns)
    try coder.field(&lastNumber)
    try coder.field(&regional, bit: 0x20)
    guard coder.has(bit: 0x10, if: !expressions.isEmpty) else { return }
    try coder.array(&expressions, blank: .blank) { coder, key throws(CodingError) in
      try coder.field(&key.expression)
      try coder.field(&key.sql)
    }
  }
}

extension Partition: Record {
  package static var blank: Self { Self(table: TableID(0), bound: .others, condition: nil) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&table)
    try coder.field(&number)
    try coder.flags(known: 255)
    try bound.code(&coder)
    try coder.field(&condition)
    coder.flag(&isRegion, bit: 0x80)
    try coder.field(&ownDefaults, bit: 0x20)
    try coder.field(&columnOrder, bit: 0x40)
    guard coder.has(bit: 0x10, if: parent != nil || partitioning != nil) else { return }
    try coder.field(&parent)
    try coder.field(&partitioning)
  }
}

extension Partition.Bound {
  private enum Kind: UInt8 {
    case values = 1
    case range, others, hash
  }

  /// Its kind lies in the partition's byte of flags, and its values follow that byte.
  fileprivate mutating func code(_ coder: inout Coder) throws(CodingError) {
    var kind = Kind.others
    var values: [Datum] = []
    var ends: (from: [Partition.RangeEnd], to: [Partition.RangeEnd]) = ([], [])
    var hash = (modulus: 0, remainder: 0)
    switch self {
    case .values(let own): (kind, values) = (.values, own)
    case .range(let from, let to): (kind, ends) = (.range, (from, to))
    case .others: break
    case .hash(let modulus, let remainder): (kind, hash) = (.hash, (modulus, remainder))
    }
    try coder.bits(&kind, mask: 0x0f)
    switch kind {
    case .values:
      try coder.field(&values)
      self = .values(values)
    case .range:
      try coder.field(&ends.from)
      try coder.field(&ends.to)
      self = .range(from: ends.from, to: ends.to)
    case .others: self = .others
    case .hash:
      try coder.field(&hash.modulus)
      try coder.field(&hash.remainder)
      self = .hash(modulus: hash.modulus, remainder: hash.remainder)
    }
  }
}

extension Partition.OwnDefault: Record {
  package static var blank: Self { Self(column: 0, value: nil) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&column)
    try coder.field(&value)
  }
}

extension Partition.RangeEnd: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    switch try reader.readByte() {
    case 1: self = .minimum
    case 2: self = .value(try reader.read())
    case 3: self = .maximum
    default: throw .malformed(what: "end of a partition")
    }
  }

  package func write(to writer: inout ByteWriter) {
    switch self {
    case .minimum: writer.write(tag: 1)
    case .value(let value): writer.write(tag: 2, value)
    case .maximum: writer.write(tag: 3)
    }
  }
}

extension PartPlace: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    if try reader.readBool() {
      self = .held(try reader.read())
    } else {
      let numbers = try reader.readArray { reader throws(CodingError) in try reader.readFixed(Int16.self) }
      self = .vacant(numbers.isEmpty ? nil : PartitionScope(numbers: numbers))
    }
  }

  package func write(to writer: inout ByteWriter) {
    switch self {
    case .held(let id): writer.write(tag: 1, id)
    case .vacant(let scope):
      writer.write(tag: 0)
      writer.writeArray(scope?.numbers ?? []) { $0.writeFixed($1) }
    }
  }
}
