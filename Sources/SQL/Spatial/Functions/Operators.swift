import Expressions
import Schema
import Values

extension Section {
  /// All but the comparisons and `<->` look at the extents, whose bounds are `real`s.
  mutating func defineOperators() {
    comparisons(of: "geometry")
    comparisons(of: "geography")
    extents("&&", "overlaps", commutator: 0) { $0.meets($1) }
    extents("~", "contains", commutator: 1) { $0.contains($1) }
    extents("@", "within", commutator: -1) { $1.contains($0) }
    infix("~=", "geometry_same(geometry, geometry) bool", commutator: 0) { try $0.extent(0) == $0.extent(1) }
    for (axis, names) in [["<<", "left", ">>", "right", "&<", "&>"], ["<<|", "below", "|>>", "above", "&<|", "|&>"]]
      .enumerated()
    {
      extents(names[0], names[1], commutator: 1) { $0.high[axis] < $1.low[axis] }
      extents(names[2], names[3], commutator: -1) { $0.low[axis] > $1.high[axis] }
      extents(names[4], "over" + names[1]) { $0.high[axis] <= $1.high[axis] }
      extents(names[5], "over" + names[3]) { $0.low[axis] >= $1.low[axis] }
    }
    infix("&&&", "geometry_overlaps_nd(geometry, geometry) bool", commutator: 0) { call in
      let both = try [call.geometry(0), call.geometry(1)]
      let further = both.compactMap(\.shape.bounds).map {
        Extent(dimensions: 2, low: SIMD3($0.low.z, $0.low.m, 0), high: SIMD3($0.high.z, $0.high.m, 0)).rounded
      }
      let axes = [both.allSatisfy(\.hasZ), both.allSatisfy(\.hasM)].enumerated().filter(\.element).map(\.offset)
      return try call.extent(0).meets(call.extent(1))
        && axes.allSatisfy { further[0].low[$0] <= further[1].high[$0] && further[1].low[$0] <= further[0].high[$0] }
    }
    infix("<->", "geometry_distance_centroid(geometry, geometry) float", commutator: 0) { try $0.approach()?.distance }
    infix("<#>", "geometry_distance_box(geometry, geometry) float", commutator: 0) { call in
      let both = try [call.extent(0), call.extent(1)]
      return both.contains(.none) ? Double(Float.greatestFiniteMagnitude) : both[0].gap(to: both[1])
    }
    infix("&&", "geography_overlaps(geography, geography) bool", commutator: 0) { try $0.extent(0).meets($0.extent(1)) }
    // On the sphere of WGS 84, as the search for the nearest takes it.
    infix("<->", "geography_distance_knn(geography, geography) float", commutator: 0) {
      try $0.distance(on: Spheroid.wgs84.sphere)
    }
  }

  /// An operator of `geometry` that is false for an empty shape.
  private mutating func extents(
    _ name: String, _ word: String, commutator: Int? = nil, _ test: @escaping @Sendable (Extent, Extent) -> Bool
  ) {
    infix(name, "geometry_\(word)(geometry, geometry) bool", commutator: commutator) { call in
      let left = try call.extent(0)
      let right = try call.extent(1)
      return left.dimensions > 0 && right.dimensions > 0 && test(left, right)
    }
  }

  /// `FunctionID.gapOfTerm` and `FunctionID.diagonalOfShapes`.
  mutating func defineHelpers() {
    distance("gap_of_term(bytea, bytea) float") { term, other in
      ExtentTerms.extent(in: term).gap(to: Extent(stored: other[...]))
    }
    function("diagonal_of_shapes(geometry) geometry") { try Self.diagonal($0) }
  }
}
