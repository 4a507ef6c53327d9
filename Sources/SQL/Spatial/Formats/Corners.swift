import Values

// The formats of `box`, `cube` and `polygon`, which are lists of corners.

extension ShapeScanner {
  /// Numbers of `double precision` with commas between them, in brackets or not. Nil for anything else.
  /// - Parameter count: the most that it takes.
  fileprivate mutating func corner(count: Int) throws -> [Double]? {
    let hasBrackets = take("(")
    if hasBrackets, take(")") { return [] }
    var numbers: [Double] = []
    repeat {
      do { numbers.append(try TextFormat.parse(token(), as: .float8, now: 0).double()) } catch {
        if error.state == .numericValueOutOfRange { throw error }
        return nil
      }
    } while numbers.count < count && take(",")
    return !hasBrackets || take(")") ? numbers : nil
  }
}

extension Box {
  init(parsing text: String, in workspace: Workspace) throws {
    for isEnclosed in [false, true] {
      var scanner = try ShapeScanner(text, in: workspace)
      guard !isEnclosed || scanner.take("("), let first = try scanner.corner(count: 2), scanner.take(","),
        let second = try scanner.corner(count: 2), !isEnclosed || scanner.take(")"), scanner.next == nil,
        first.count + second.count == 4
      else { continue }
      self.init(Point(x: first[0], y: first[1]), Point(x: second[0], y: second[1]))
      return
    }
    throw SQLError(.invalidTextRepresentation, "invalid input syntax for type box: \"\(text)\"")
  }
}

extension Cube {
  init(parsing text: String, in workspace: Workspace) throws {
    let malformed = SQLError(.invalidTextRepresentation, "invalid input syntax for cube")
    var scanner = try ShapeScanner(text, in: workspace)
    let isEnclosed = scanner.take("[")
    let hasBrackets = scanner.next == UInt8(ascii: "(")
    guard let first = try scanner.corner(count: Cube.dimensionsMax), hasBrackets || !isEnclosed else { throw malformed }
    let isPair = hasBrackets && scanner.take(",") && scanner.next == UInt8(ascii: "(")
    guard let second = isPair ? try scanner.corner(count: Cube.dimensionsMax) : first, second.count == first.count,
      !isEnclosed || isPair && scanner.take("]"), scanner.next == nil, text.last(where: { !$0.isWhitespace }) != ","
    else { throw malformed }
    self.init(first, second)
  }

  /// The number of dimensions in four bytes, whose top bit marks a point, and then the coordinates of each distinct corner.
  var binary: [UInt8] {
    [isPoint ? 0x80 : 0, 0, 0, UInt8(dimensions)] + (isPoint ? first : first + second).flatMap(\.bitPattern.held)
  }

  init?(binary bytes: [UInt8]) {
    guard bytes.count >= 4, [[0, 0, 0], [0x80, 0, 0]].contains(bytes[..<3]), case let count = Int(bytes[3]),
      count <= Cube.dimensionsMax,
      bytes.count == 4 + count * (bytes[0] == 0 ? 16 : 8)
    else { return nil }
    let numbers = stride(from: 4, to: bytes.count, by: 8).map {
      Double(bitPattern: UInt64(held: Array(bytes[$0..<$0 + 8])))
    }
    self.init(Array(numbers.prefix(count)), Array(numbers.suffix(count)))
  }
}

extension Polygon {
  init(parsing text: String, in workspace: Workspace) throws {
    for isEnclosed in [false, true] {
      var scanner = try ShapeScanner(text, in: workspace)
      guard !isEnclosed || scanner.take("(") else { continue }
      var corners = [try scanner.corner(count: 2)]
      while corners[corners.count - 1] != nil, scanner.take(",") {
        try workspace.reserve(parts: 1)
        corners.append(try scanner.corner(count: 2))
      }
      guard corners.allSatisfy({ $0?.count == 2 }), !isEnclosed || scanner.take(")"), scanner.next == nil else {
        continue
      }
      self.init(points: corners.compactMap { $0 }.map { Point(x: $0[0], y: $0[1]) })
      return
    }
    throw SQLError(.invalidTextRepresentation, "invalid input syntax for type polygon: \"\(text)\"")
  }
}
