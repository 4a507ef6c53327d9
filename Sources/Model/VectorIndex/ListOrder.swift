/// Puts near centers next to each other. The lists of a search then lie in half as many key ranges, and in fewer tablets.
///
/// The next center is always the one that is nearest to the last few.
struct ListOrder {
  private let centers: NarrowPoints
  private(set) var ordered: NarrowPoints
  /// Of each center from those that are placed; infinite once it is placed itself.
  private var distances: [Double]

  /// How much a center counts beside the one behind it.
  private static let decay = 0.7

  init(_ centers: NarrowPoints) {
    (self.centers, ordered) = (centers, NarrowPoints(width: centers.width))
    distances = [Double](repeating: 0, count: centers.count)
  }

  var isComplete: Bool { ordered.count == centers.count }

  /// Places up to so many more.
  mutating func advance(by count: Int) {
    for _ in 0..<min(count, centers.count - ordered.count) {
      let next = distances.placeOfLeast
      let center = centers[next]
      ordered.append(center)
      distances[next] = .infinity
      let scores = centers.scores(for: NarrowPoints(center), areProducts: false)
      for place in scores.indices { distances[place] = Self.decay * distances[place] + scores[place] }
    }
  }
}
