/// Loops over the values of columns. `map` and `filter` test the capacity of their result at each element, which takes longer than the work.
extension Array {
  @inlinable @inline(__always)
  public init(count: Int, each make: (Int) -> Element) {
    self.init(unsafeUninitializedCapacity: count) { target, made in
      for place in 0..<count { target.initializeElement(at: place, to: make(place)) }
      made = count
    }
  }

  @inlinable @inline(__always)
  public func mapped<T>(_ make: (Element) -> T) -> [T] {
    withUnsafeBufferPointer { values in [T](count: values.count) { make(values[$0]) } }
  }

  /// - Parameter other: as long as this one.
  @inlinable @inline(__always)
  public func combined<Other, T>(with other: [Other], _ make: (Element, Other) -> T) -> [T] {
    precondition(count == other.count, "columns of different lengths")
    return withUnsafeBufferPointer { a in
      other.withUnsafeBufferPointer { b in [T](count: a.count) { make(a[$0], b[$0]) } }
    }
  }

  /// The places of the elements that pass a test. It has no branch that depends on them.
  @inlinable @inline(__always)
  public func places(where passes: (Element) -> Bool) -> [Int32] {
    withUnsafeBufferPointer { values in
      [Int32](unsafeUninitializedCapacity: values.count) { target, made in
        var found = 0
        for place in values.indices {
          target.initializeElement(at: found, to: Int32(truncatingIfNeeded: place))
          found &+= passes(values[place]) ? 1 : 0
        }
        made = found
      }
    }
  }

  /// The elements at these places.
  @inlinable @inline(__always)
  public func taking(_ places: [Int32]) -> [Element] { places.mapped { self[Int($0)] } }
}

extension [Int32] {
  /// The places of some rows that follow each other.
  @inlinable public init(rows: Range<Int>) {
    self.init(count: rows.count) { Int32(truncatingIfNeeded: rows.lowerBound &+ $0) }
  }
}

extension [Int64] {
  /// From the least value to the greatest; nil where there is none.
  public var bounds: ClosedRange<Int64>? {
    var (least, greatest) = (Int64.max, Int64.min)
    for value in self { (least, greatest) = (Swift.min(least, value), Swift.max(greatest, value)) }
    return isEmpty ? nil : least...greatest
  }
}

extension Array where Element: Comparable {
  /// The value that would stand at a place if they were sorted (quickselect). No branch of its inner loop depends on them.
  @inlinable public func ranked(_ place: Int) -> Element {
    precondition(indices.contains(place), "place \(place) of \(count) values")
    var values = self
    return values.withUnsafeMutableBufferPointer { buffer in
      let values = buffer
      /// Moves those that pass to the front, and returns their end.
      @inline(__always) func partition(_ places: Range<Int>, _ passes: (Element) -> Bool) -> Int {
        var end = places.lowerBound
        for next in places {
          let value = values[next]
          values[next] = values[end]
          values[end] = value
          end &+= passes(value) ? 1 : 0
        }
        return end
      }
      var (rest, draw) = (values.indices, UInt(1))
      while true {
        draw = draw &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        let pivot = values[rest.lowerBound + Int(draw.multipliedFullWidth(by: UInt(rest.count)).high)]
        var end = partition(rest) { $0 < pivot }
        if end == rest.lowerBound {
          end = partition(rest) { !(pivot < $0) }
          if place < end { return pivot }
        }
        rest = place < end ? rest.lowerBound..<end : end..<rest.upperBound
      }
    }
  }
}
