import Coding
import Expressions
import Keys
import Schema
import Values

extension ByteWriter {
  package mutating func write(_ read: TableRead) {
    write(OperationsFormat.version)
    writeVarint(UInt64(read.table.rawValue))
    writeVarint(UInt64(read.schemaVersion))
    write(read.selection)
    write(read.pipeline)
    write(read.isOrdered)
  }
}

extension ByteReader {
  package mutating func readTableRead() throws(CodingError) -> TableRead {
    try readFormat(OperationsFormat.version, of: "read")
    return TableRead(
      table: try TableID(from: &self), schemaVersion: try readNarrow(), selection: try readKeySelection(),
      pipeline: try readRowPipeline(), isOrdered: try readBool())
  }
}

extension TableRead: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) { self = try reader.readTableRead() }
  package func write(to writer: inout ByteWriter) { writer.write(self) }
}

extension PlanArguments: Coded {
  package func write(to writer: inout ByteWriter) {
    writer.writeArray(parameters) { $0.write($1) }
    writer.writeOptional(session) { $0.write(Expression.inSession($1, .constant(.null, .boolean))) }
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    parameters = try reader.readArray { reader throws(CodingError) in try reader.readDatum() }
    session = try reader.readOptional { reader throws(CodingError) in
      guard case .inSession(let session, _) = try reader.readExpression() else { throw .malformed(what: "session") }
      return session
    }
  }
}
