import Values

/// Reads well-known binary, with PostGIS's flags or ISO's codes for the dimensions.
struct WKBReader {
  private var rest: ArraySlice<UInt8>
  private let allowsMixed: Bool
  private let workspace: Workspace
  private var isBigEndian = false
  /// What the first header and the last one have said.
  private var whole = Geometry(shape: Shape(.point))
  private var part = Geometry(shape: Shape(.point))

  private static let damaged = SQLError.spatial("WKB structure does not match expected size!")

  /// - Parameter allowsMixed: whether parts may have other dimensions than the whole.
  static func read(_ bytes: ArraySlice<UInt8>, allowsMixed: Bool = false, in workspace: Workspace) throws -> Geometry {
    var reader = WKBReader(rest: bytes, allowsMixed: allowsMixed, workspace: workspace)
    let shape = try reader.shape(depth: 1)
    return reader.whole.with(shape)
  }

  private mutating func shape(depth: Int) throws -> Shape {
    guard depth <= Shape.depthMax else { throw SQLError.tooDeep }
    let kind = try header(isFirst: depth == 1)
    if depth == 1 { try workspace.reserve(parts: 1) }
    switch kind {
    case .point:
      let vertex = try path(count: 1)[0]
      return vertex.x.isNaN && vertex.y.isNaN ? Shape(.point) : Shape(point: vertex)
    case .line: return Shape(line: try path(count: try count()))
    case .polygon:
      let rings = try (0..<partCount()).map { _ in try path(count: try count()) }
      return Shape(.polygon, paths: rings.filter { !$0.isEmpty })
    default:
      let parts = try (0..<partCount()).map { _ in try shape(depth: depth + 1) }
      if let other = parts.first(where: { $0.kind != kind.ofParts ?? $0.kind }) {
        throw SQLError.spatial("\(kind.name) cannot contain \(other.kind.name) element")
      }
      return Shape(kind, parts: parts)
    }
  }

  private mutating func header(isFirst: Bool) throws -> Shape.Kind {
    let order: UInt8 = try integer()
    guard order <= 1 else { throw SQLError.spatial("Invalid endian flag value encountered.") }
    isBigEndian = order == 0
    let type: UInt32 = try integer()
    let code = Int(type & 0x0fff_ffff)
    let hasZ = type & 0x8000_0000 != 0 || code / 1000 % 2 == 1
    let hasM = type & 0x4000_0000 != 0 || code / 1000 >= 2
    let srid = type & 0x2000_0000 != 0 ? ShapeModifier.srid(Int(try integer() as Int32)) : 0
    if code < 4000, (8...17).contains(code % 1000) { throw SQLError.refusedKind("\(code % 1000) of WKB") }
    guard code < 4000, let kind = Shape.Kind(rawValue: code % 1000) else {
      throw SQLError.spatial("Unknown WKB type (\(code))!")
    }
    part = Geometry(shape: Shape(kind), srid: srid, hasZ: hasZ, hasM: hasM)
    if isFirst { whole = part }
    guard allowsMixed || hasZ == whole.hasZ && hasM == whole.hasM else {
      throw SQLError.spatial("can not mix dimensionality in a geometry")
    }
    return kind
  }

  /// Of elements that take four bytes at least.
  private mutating func count() throws -> Int {
    let count = Int(try integer() as UInt32)
    guard count <= rest.count / 4 else { throw Self.damaged }
    return count
  }

  private mutating func partCount() throws -> Int {
    let count = try count()
    try workspace.reserve(parts: count)
    return count
  }

  private mutating func path(count: Int) throws -> Path {
    let width = 8 * part.coordinateCount
    guard count * width <= rest.count else { throw Self.damaged }
    try workspace.reserve(vertices: count)
    defer { rest = rest.dropFirst(count * width) }
    return rest.withUnsafeBytes { [isBigEndian, part] raw in
      func number(at offset: Int) -> Double {
        let bits = raw.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
        return Double(bitPattern: isBigEndian ? bits.bigEndian : bits.littleEndian)
      }
      return (0..<count).map { place in
        let start = place * width
        return Vertex(
          x: number(at: start), y: number(at: start + 8), z: part.hasZ ? number(at: start + 16) : 0,
          m: part.hasM ? number(at: start + width - 8) : 0)
      }
    }
  }

  private mutating func integer<Number: FixedWidthInteger & BitwiseCopyable>() throws -> Number {
    guard rest.count >= Number.bitWidth / 8 else { throw Self.damaged }
    let value = rest.withUnsafeBytes { $0.loadUnaligned(as: Number.self) }
    rest = rest.dropFirst(Number.bitWidth / 8)
    return isBigEndian ? value.bigEndian : value.littleEndian
  }
}

struct WKBWriter {
  private let geometry: Geometry
  private let isExtended: Bool
  private let isBigEndian: Bool
  private var bytes: [UInt8] = []

  /// - Parameter isExtended: with PostGIS's flags and the SRID, in place of ISO's codes.
  static func bytes(_ geometry: Geometry, isExtended: Bool, isBigEndian: Bool = false, in workspace: Workspace) throws
    -> [UInt8]
  {
    var writer = WKBWriter(geometry: geometry, isExtended: isExtended, isBigEndian: isBigEndian)
    let size = writer.sizeMax(of: geometry.shape)
    // The caller may copy them twice, or turn them into hexadecimal digits.
    try workspace.reserve(bytes: 3 * size)
    writer.bytes.reserveCapacity(size)
    writer.write(geometry.shape, srid: isExtended ? geometry.srid : 0)
    return writer.bytes
  }

  private func sizeMax(of shape: Shape) -> Int {
    let width = 8 * geometry.coordinateCount
    let own = shape.kind == .point ? width : shape.paths.reduce(0) { $0 + 4 + width * $1.count }
    return shape.parts.reduce(13 + own) { $0 + sizeMax(of: $1) }
  }

  private mutating func write(_ shape: Shape, srid: Int32) {
    bytes.append(isBigEndian ? 0 : 1)
    var type = UInt32(shape.kind.rawValue)
    if geometry.hasZ { type += isExtended ? 0x8000_0000 : 1000 }
    if geometry.hasM { type += isExtended ? 0x4000_0000 : 2000 }
    write(srid == 0 ? type : type | 0x2000_0000)
    if srid != 0 { write(srid) }
    switch shape.kind {
    case .point: write(shape.paths.first?.first ?? Vertex(x: .nan, y: .nan, z: .nan, m: .nan))
    case .line: write(shape.paths.first ?? [])
    default: write(UInt32(shape.paths.count + shape.parts.count))
    }
    for ring in shape.paths where shape.kind == .polygon { write(ring) }
    for part in shape.parts { write(part, srid: 0) }
  }

  private mutating func write(_ path: Path) {
    write(UInt32(path.count))
    for vertex in path { write(vertex) }
  }

  private mutating func write(_ vertex: Vertex) {
    write(vertex.x.bitPattern)
    write(vertex.y.bitPattern)
    if geometry.hasZ { write(vertex.z.bitPattern) }
    if geometry.hasM { write(vertex.m.bitPattern) }
  }

  private mutating func write(_ number: some FixedWidthInteger) {
    withUnsafeBytes(of: isBigEndian ? number.bigEndian : number.littleEndian) { bytes.append(contentsOf: $0) }
  }
}

enum Hex {
  private static let digits = Array("0123456789ABCDEF".utf8)

  static func text(_ bytes: some Collection<UInt8>) -> [UInt8] {
    var text: [UInt8] = []
    text.reserveCapacity(2 * bytes.count)
    for byte in bytes {
      text.append(digits[Int(byte >> 4)])
      text.append(digits[Int(byte & 15)])
    }
    return text
  }

  static func bytes(_ text: ArraySlice<UInt8>) throws -> [UInt8] {
    guard text.count % 2 == 0 else {
      throw SQLError.spatial("Invalid hex string, length (\(text.count)) has to be a multiple of two!")
    }
    func value(_ digit: UInt8) throws -> UInt8 {
      if (0x30...0x39).contains(digit) { return digit - 0x30 }
      guard (0x61...0x66).contains(digit | 0x20) else { throw SQLError.spatial("Invalid hex character encountered") }
      return (digit | 0x20) - 0x57
    }
    return try stride(from: text.startIndex, to: text.endIndex, by: 2).map {
      try value(text[$0]) << 4 | value(text[$0 + 1])
    }
  }
}
