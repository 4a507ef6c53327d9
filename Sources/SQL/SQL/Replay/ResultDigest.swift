import Coding
import Keys
import Values

/// Digests what one statement sends. It gathers the bytes in a block, since a call of the hash function costs more than a short value.
struct ResultDigest {
  private enum Tag: UInt8 { case null = 1, integer, text, encoded, rowEnd }

  private var digest = RunningDigest()
  private var block = [UInt8](repeating: 0, count: Self.blockBytes)
  private var count = 0
  private var scratch = ByteWriter(clusterVersion: ClusterVersion.known.upperBound)

  private static var blockBytes: Int { 512 }
  private static var headerBytes: Int { 9 }
  private static var scratchBytesMax: Int { 64 << 10 }

  /// The digest of all that was added since the last call.
  mutating func take() -> RunningDigest {
    if count > 0 { endBlock() }
    return exchange(&digest, with: RunningDigest())
  }

  /// The columns say which type an integer has.
  mutating func add(_ row: Row) {
    for place in row.indices {
      switch row[place] {
      case .null: add(.null, 0)
      case .bool(let flag): add(.integer, flag ? 1 : 0)
      case .int2(let number): add(.integer, Int64(number))
      case .int4(let number), .date(let number): add(.integer, Int64(number))
      case .int8(let number), .timestamp(let number), .timestampTZ(let number): add(.integer, number)
      case .text(var text): text.withUTF8 { add(.text, UnsafeRawBufferPointer($0)) }
      case let other: addEncoded { $0.write(other) }
      }
    }
    add(.rowEnd, 0)
  }

  mutating func addEncoded(_ write: (inout ByteWriter) -> Void) {
    write(&scratch)
    var bytes = exchange(&scratch.bytes, with: [])
    bytes.withUnsafeBytes { add(.encoded, $0) }
    bytes.removeAll(keepingCapacity: bytes.count <= Self.scratchBytesMax)
    scratch.bytes = bytes
  }

  private mutating func add(_ tag: Tag, _ number: Int64) {
    if count + Self.headerBytes > Self.blockBytes { endBlock() }
    let start = count
    block.withUnsafeMutableBytes { block in
      block[start] = tag.rawValue
      block.storeBytes(of: number, toByteOffset: start + 1, as: Int64.self)
    }
    count += Self.headerBytes
  }

  private mutating func add(_ tag: Tag, _ bytes: UnsafeRawBufferPointer) {
    add(tag, Int64(bytes.count))
    var rest = bytes[...]
    while !rest.isEmpty {
      if count == Self.blockBytes { endBlock() }
      let start = count
      let part = UnsafeRawBufferPointer(rebasing: rest.prefix(Self.blockBytes - start))
      block.withUnsafeMutableBytes { UnsafeMutableRawBufferPointer(rebasing: $0[start...]).copyMemory(from: part) }
      count += part.count
      rest = rest.dropFirst(part.count)
    }
  }

  /// No tag is zero, so the padding cannot be taken for a value.
  private mutating func endBlock() {
    let end = exchange(&count, with: 0)
    block.withUnsafeMutableBytes { _ = $0[end...].initializeMemory(as: UInt8.self, repeating: 0) }
    digest.add(block)
  }
}
