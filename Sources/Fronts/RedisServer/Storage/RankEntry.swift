import Coding

/// An entry in a node of a `RankIndex`. A node is stored as its entries: of each the count, the child, and the bound with its length.
package struct RankEntry {
  /// Its ids begin here. Those of a node's first entry begin where the node's do, whatever its bound is.
  var bound: ArraySlice<UInt8>
  var count: Int
  /// The number of a node; 0 for a run.
  var child: Int

  package init(bound: ArraySlice<UInt8> = [], count: Int = 0, child: Int = 0) {
    self.bound = bound
    self.count = count
    self.child = child
  }

  package static func encoded(_ entries: ArraySlice<RankEntry>) -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 16 * entries.count)
    for entry in entries {
      writer.writeCount(entry.count)
      writer.writeCount(entry.child)
      writer.writeCount(entry.bound.count)
      writer.writeRaw(entry.bound)
    }
    return writer.bytes
  }

  /// At least one, up to the end of the bytes.
  package static func all(in bytes: [UInt8]) throws -> [RankEntry] { try all(from: ByteReader(bytes)) }

  /// The value of a head that has a tree: the floor, the number of the last node, and the entries of the root.
  static func root(in bytes: [UInt8]) throws -> (floor: [UInt8], lastNumber: Int, entries: [RankEntry]) {
    var reader = ByteReader(bytes)
    return (try reader.readBytes(), try number(from: &reader), try all(from: reader))
  }

  private static func all(from reader: consuming ByteReader) throws -> [RankEntry] {
    var entries: [RankEntry] = []
    entries.reserveCapacity(RankIndex.entriesMax)
    repeat {
      var entry = RankEntry(count: try number(from: &reader), child: try number(from: &reader))
      let length = try number(from: &reader)
      guard length <= reader.remaining else { throw CodingError.malformed(what: "bound of a run") }
      entry.bound = reader.bytes[reader.position..<reader.position + length]
      reader.position += length
      entries.append(entry)
    } while !reader.isAtEnd
    return entries
  }

  /// Small enough that no sum overflows.
  private static func number(from reader: inout ByteReader) throws -> Int { Int(min(try reader.readVarint(), 1 << 38)) }
}
