import Coding
import Expressions
import Keys
import Schema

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
      table: try readTableID(), schemaVersion: try readNarrow(), selection: try readKeySelection(),
      pipeline: try readRowPipeline(), isOrdered: try readBool())
  }
}
