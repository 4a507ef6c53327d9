import Coding
import Expressions
import Keys
import Values

extension Partitioning {
  /// In the byte of the strategy: expressions follow.
  fileprivate static let expressionsMark: UInt8 = 0x10
  /// In the same byte: the rule of a regional table follows.
  fileprivate static let regionalMark: UInt8 = 0x20
}

extension Partition {
  /// In the byte that says how it is bounded: what it is a part of, and how it is divided, follows.
  fileprivate static let nestingMark: UInt8 = 0x10
  /// In the same byte: defaults of its own follow.
  fileprivate static let defaultsMark: UInt8 = 0x20
  /// In the same byte: an order of columns follows.
  fileprivate static let orderMark: UInt8 = 0x40
  /// In the same byte: `isRegion`.
  fileprivate static let regionMark: UInt8 = 0x80
}

extension ByteWriter {
  package mutating func write(_ partitioning: Partitioning) {
    var marks = partitioning.expressions.isEmpty ? 0 : Partitioning.expressionsMark
    if partitioning.regional != nil { marks |= Partitioning.regionalMark }
    write(partitioning.strategy.rawValue | marks)
    writeArray(partitioning.columns) { $0.writeVarint(UInt64($1)) }
    writeVarint(UInt64(partitioning.lastNumber))
    if let rule = partitioning.regional { write(rule) }
    if partitioning.expressions.isEmpty { return }
    writeArray(partitioning.expressions) { writer, key in
      writer.write(key.expression)
      writer.write(key.sql)
    }
  }

  mutating func write(_ partition: Partition) {
    writeVarint(UInt64(partition.table.rawValue))
    writeVarint(UInt64(partition.number))
    let isNested = partition.parent != nil || partition.partitioning != nil
    var marks = (isNested ? Partition.nestingMark : 0) | (partition.ownDefaults.isEmpty ? 0 : Partition.defaultsMark)
    if !partition.columnOrder.isEmpty { marks |= Partition.orderMark }
    if partition.isRegion { marks |= Partition.regionMark }
    switch partition.bound {
    case .values(let values):
      write(1 | marks)
      writeArray(values) { $0.write($1) }
    case .range(let from, let to):
      write(2 | marks)
      for ends in [from, to] { writeArray(ends) { $0.write($1) } }
    case .others: write(3 | marks)
    case .hash(let modulus, let remainder):
      write(4 | marks)
      writeCount(modulus)
      writeCount(remainder)
    }
    writeOptional(partition.condition) { $0.write($1) }
    if !partition.ownDefaults.isEmpty {
      writeArray(partition.ownDefaults) { writer, own in
        writer.writeVarint(UInt64(own.column))
        writer.writeOptional(own.value) { $0.write($1) }
      }
    }
    if !partition.columnOrder.isEmpty { writeArray(partition.columnOrder) { $0.writeCount($1) } }
    guard isNested else { return }
    writeOptional(partition.parent) { $0.writeVarint(UInt64($1.rawValue)) }
    writeOptional(partition.partitioning) { $0.write($1) }
  }

  private mutating func write(_ end: Partition.RangeEnd) {
    switch end {
    case .minimum: write(UInt8(1))
    case .value(let value):
      write(UInt8(2))
      write(value)
    case .maximum: write(UInt8(3))
    }
  }
}

extension ByteReader {
  package mutating func readPartitioning() throws(CodingError) -> Partitioning {
    let kind = try readByte()
    guard
      let strategy = Partitioning.Strategy(rawValue: kind & ~(Partitioning.expressionsMark | Partitioning.regionalMark))
    else {
      throw .malformed(what: "partitioning strategy")
    }
    var partitioning = Partitioning(
      strategy: strategy, columns: try readArray { reader throws(CodingError) in try reader.readNarrow() })
    partitioning.lastNumber = try readNarrow()
    if kind & Partitioning.regionalMark != 0 { partitioning.regional = try readRegionalRule() }
    guard kind & Partitioning.expressionsMark != 0 else { return partitioning }
    partitioning.expressions = try readArray { reader throws(CodingError) in
      IndexKey(expression: try reader.readExpression(), sql: try reader.readString(), isDescending: false)
    }
    return partitioning
  }

  mutating func readPartition() throws(CodingError) -> Partition {
    let (table, number): (TableID, Int16) = (try readTableID(), try readNarrow())
    let kind = try readByte()
    var partition = Partition(
      table: table, number: number,
      bound: try readPartitionBound(kind & 0x0f),
      condition: try readOptional { reader throws(CodingError) in try reader.readExpression() })
    partition.isRegion = kind & Partition.regionMark != 0
    if kind & Partition.defaultsMark != 0 {
      partition.ownDefaults = try readArray { reader throws(CodingError) in
        Partition.OwnDefault(
          column: try reader.readNarrow(),
          value: try reader.readOptional { reader throws(CodingError) in try reader.readDefaultValue() })
      }
    }
    if kind & Partition.orderMark != 0 {
      partition.columnOrder = try readArray { reader throws(CodingError) in try reader.readNarrow() }
    }
    guard kind & Partition.nestingMark != 0 else { return partition }
    partition.parent = try readOptional { reader throws(CodingError) in try reader.readTableID() }
    partition.partitioning = try readOptional { reader throws(CodingError) in try reader.readPartitioning() }
    return partition
  }

  private mutating func readPartitionBound(_ kind: UInt8) throws(CodingError) -> Partition.Bound {
    switch kind {
    case 1: .values(try readArray { reader throws(CodingError) in try reader.readDatum() })
    case 2: .range(from: try readRangeEnds(), to: try readRangeEnds())
    case 3: .others
    case 4: .hash(modulus: try readNarrow(), remainder: try readNarrow())
    default: throw .malformed(what: "partition bound")
    }
  }

  private mutating func readRangeEnds() throws(CodingError) -> [Partition.RangeEnd] {
    try readArray { reader throws(CodingError) in
      switch try reader.readByte() {
      case 1: .minimum
      case 2: .value(try reader.readDatum())
      case 3: .maximum
      default: throw .malformed(what: "end of a partition")
      }
    }
  }
}
