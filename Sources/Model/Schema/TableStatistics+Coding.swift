import Coding
import Expressions
import Keys
import Values

/// Set in the version of statistics that have expressions, dependencies or groups behind their columns.
private let derivedFlag: UInt8 = 0x80
/// Set beside it where they have groups.
private let groupsFlag: UInt8 = 0x40
/// Set where `CommonShares` follow the values of each column and expression, and the terms.
private let sharesFlag: UInt8 = 0x20

extension ByteWriter {
  package mutating func write(_ statistics: TableStatistics) {
    let hasDerived = !statistics.expressions.isEmpty || !statistics.dependencies.isEmpty || !statistics.groups.isEmpty
    let hasShares =
      statistics.columns.values.contains { !$0.shares.isEmpty }
      || statistics.expressions.contains { !$0.values.shares.isEmpty || !$0.termShares.isEmpty }
    let flags = (hasDerived ? derivedFlag : 0) | (statistics.groups.isEmpty ? 0 : groupsFlag)
    write(SchemaFormat.version | flags | (hasShares ? sharesFlag : 0))
    write(statistics.storage)
    write(statistics.rowCount)
    writeArray(statistics.columns.sorted { $0.key < $1.key }) { writer, column in
      writer.writeVarint(UInt64(column.key))
      writer.write(values: column.value)
      if hasShares { writer.write(shares: column.value.shares) }
    }
    guard hasDerived else { return }
    writeArray(statistics.expressions) { writer, own in
      writer.write(own.expression)
      writer.write(values: own.values)
      writer.write(own.termKind?.rawValue ?? 0)
      writer.writeArray(own.terms.sorted { KeyRange.isLess($0.key, $1.key) }) { writer, term in
        writer.write(Datum.bytes(term.key))
        writer.write(term.value)
      }
      writer.write(own.rareTermFraction)
      for shares in [own.values.shares, own.termShares] where hasShares { writer.write(shares: shares) }
    }
    writeArray(statistics.dependencies) { writer, own in
      writer.writeVarint(UInt64(own.dependent))
      writer.writeVarint(UInt64(own.determining))
      writer.write(own.degree)
    }
    if statistics.groups.isEmpty { return }
    writeArray(statistics.groups) { writer, own in
      writer.write(own.columns)
      writer.write(own.distinctCount)
    }
  }

  private mutating func write(shares: CommonShares) {
    write(shares.byFingerprint)
  }

  private mutating func write(values: ColumnStatistics) {
    write(values.type)
    write(values.nullFraction)
    write(values.averageWidth)
    write(values.distinctCount)
    writeArray(values.common) { writer, common in
      writer.write(common.value)
      writer.write(common.fraction)
    }
    writeArray(values.bounds) { $0.write($1) }
  }
}

extension ByteReader {
  fileprivate mutating func readExpressionStatistics() throws(CodingError) -> ExpressionStatistics {
    var own = ExpressionStatistics(try readExpression(), values: try readColumnStatistics())
    own.termKind = TermKind(rawValue: try readByte())
    for _ in 0..<(try readCount()) {
      guard case .bytes(let term) = try readDatum() else { throw .malformed(what: "term of table statistics") }
      own.terms[term] = try readFigure()
    }
    own.rareTermFraction = try readFigure()
    return own
  }

  fileprivate mutating func readColumnStatistics() throws(CodingError) -> ColumnStatistics {
    ColumnStatistics(
      type: try readTypeKind(), nullFraction: try readFigure(), averageWidth: try readFigure(),
      distinctCount: try readFigure(),
      common: try readArray(minimumSize: 9) { reader throws(CodingError) in
        ColumnStatistics.CommonValue(value: try reader.readDatum(), fraction: try reader.readDouble())
      }, bounds: try read())
  }

  fileprivate mutating func readShares() throws(CodingError) -> CommonShares {
    var shares = CommonShares()
    for _ in 0..<(try readCount()) {
      let fingerprint: UInt16 = try readNarrow()
      shares.byFingerprint[fingerprint] = try readFigure()
    }
    return shares
  }

  fileprivate mutating func readFigure() throws(CodingError) -> Double {
    let figure = try readDouble()
    guard figure.isFinite, figure >= 0 else { throw .malformed(what: "table statistics") }
    return figure
  }
}

extension TableStatistics: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    let version = try reader.readByte()
    guard version & ~(derivedFlag | groupsFlag | sharesFlag) == SchemaFormat.version else {
      throw .malformed(what: "format version of table statistics")
    }
    let hasShares = version & sharesFlag != 0
    self.init(storage: try reader.read(), rowCount: try reader.readFigure(), columns: [:])
    for _ in 0..<(try reader.readCount()) {
      let id: UInt16 = try reader.readNarrow()
      var column = try reader.readColumnStatistics()
      if hasShares { column.shares = try reader.readShares() }
      columns[id] = column
    }
    guard version & derivedFlag != 0 else { return }
    expressions = try reader.readArray { reader throws(CodingError) in
      var own = try reader.readExpressionStatistics()
      guard hasShares else { return own }
      own.values.shares = try reader.readShares()
      own.termShares = try reader.readShares()
      return own
    }
    dependencies = try reader.readArray { reader throws(CodingError) in
      ColumnDependency(of: try reader.readNarrow(), on: try reader.readNarrow(), degree: try reader.readFigure())
    }
    guard version & groupsFlag != 0 else { return }
    groups = try reader.readArray { reader throws(CodingError) in
      ColumnGroup(try reader.read(), distinctCount: try reader.readFigure())
    }
  }

  package func write(to writer: inout ByteWriter) { writer.write(self) }
}
