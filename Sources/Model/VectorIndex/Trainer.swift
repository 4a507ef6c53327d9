import Batches
import Keys
import Schema
import Values

/// Learns the centers from a sample of the rows by k-means, and then finds out how many lists a search has to read.
final class Trainer: ModelTrainer {
  private static let rowsMin = 128
  private static let listsPerRoot = 2.0
  private static let pointsPerList = 16...64
  private static let modelBytesMax = 8 << 20
  private static let roundCount = 6
  /// Of elements, in one step.
  private static let productsPerStep = 100_000_000
  /// The share of the ten nearest rows that the lists of a search should have.
  private static let recall = 0.97

  private enum Phase {
    case sampling
    case clustering(round: Int)
    case ordering(ListOrder)
    case measuring
    case done
  }

  private let space: Space
  private let sampleMax: Int
  private var phase = Phase.sampling
  private var rowCount = 0
  private var seed: UInt64 = 1
  private var sample: NarrowPoints
  /// Rows that the clustering does not see.
  private var queries: [Point] = []
  private var mean: Point
  private var centers: NarrowPoints
  /// Of the points of the sample, as far as this round has come.
  private var lists: [UInt16] = []
  /// For each near row of each query: how many lists a search reads until it has that row.
  private var reaches: [Int] = []
  /// For each query: the squared distance of its nearest center.
  private var residualSquares: [Double] = []
  private(set) var model: [UInt8]?

  init(_ space: Space, memoryBytesMax: Int) {
    self.space = space
    // An array that grows takes up to twice its size.
    sampleMax = max(4 * Self.rowsMin, min(200_000, memoryBytesMax / (4 * space.width)))
    (sample, centers) = (NarrowPoints(width: space.width), NarrowPoints(width: space.width))
    mean = Point(repeating: 0, count: space.width)
  }

  func add(_ value: Datum) {
    if value.isNull { return }
    // Vitter's reservoir. A new point also takes a random place while there is room, so the sample is shuffled.
    let place = draw(below: rowCount + 1)
    if place < sampleMax {
      guard let point = space.point(of: value) else { return }
      if sample.count < sampleMax { sample.append(place < sample.count ? sample[place] : point) }
      sample[place] = point
    }
    rowCount += 1
  }

  func step() -> Bool {
    switch phase {
    case .sampling:
      guard rowCount >= Self.rowsMin else { return false }
      begin()
      phase = .clustering(round: 0)
    case .clustering(let round):
      lists += sample.nearest(of: centers, for: lists.count..<min(sample.count, lists.count + pointsPerStep))
      guard lists.count == sample.count else { break }
      guard round < Self.roundCount else {
        phase = .measuring
        break
      }
      moveCenters()
      phase = round + 1 < Self.roundCount ? .clustering(round: round + 1) : .ordering(ListOrder(centers))
    case .ordering(var order):
      order.advance(by: pointsPerStep)
      if order.isComplete { centers = order.ordered }
      phase = order.isComplete ? .clustering(round: Self.roundCount) : .ordering(order)
    case .measuring:
      if let query = queries.popLast() {
        measure(query)
        break
      }
      let probeCount = reaches.sorted()[Int(Double(reaches.count) * Self.recall)]
      model =
        Model(
          mean: mean, centers: centers, rowCount: min(rowCount, Int(UInt32.max)), probeCount: probeCount,
          keepsZeros: space.metric == .cosine, radiusSquare: radiusSquare
        ).bytes
      phase = .done
    case .done: return false
    }
    return true
  }

  /// It holds 99 of 100 queries. The margin keeps rounding from putting rows at that very distance outside.
  private var radiusSquare: Double { 1.01 * residualSquares.ranked(residualSquares.count * 99 / 100) }

  /// Each of them is compared with all centers.
  private var pointsPerStep: Int { max(4, Self.productsPerStep / (centers.count * space.width)) }

  /// Sets the queries aside, counts the sample from its mean, and takes its first points as centers.
  private func begin() {
    let queryCount = min(300, sample.count / 10)
    queries = (sample.count - queryCount..<sample.count).map { sample[$0] }
    let wanted = Int(Self.listsPerRoot * Double(rowCount).squareRoot())
    let listCount = min(
      wanted, Model.listsMax, Self.modelBytesMax / (2 * space.width), sample.count / Self.pointsPerList.lowerBound)
    sample.keepFirst(min(sample.count - queryCount, listCount * Self.pointsPerList.upperBound))
    for place in 0..<sample.count { sample.add(place, to: &mean) }
    mean.scale(by: 1 / Double(sample.count))
    for place in 0..<sample.count { sample[place].add(mean, times: -1) }
    for place in 0..<listCount { centers.append(sample[place]) }
  }

  /// Each center goes to the mean of its points. One with few points starts anew at a random point, so most often in a long list.
  private func moveCenters() {
    var members = [[Int]](repeating: [], count: centers.count)
    for (place, list) in lists.enumerated() { members[Int(list)].append(place) }
    for (list, places) in members.enumerated() {
      let own = places.count > 1 ? places : [draw(below: sample.count)]
      var sum = Point(repeating: 0, count: space.width)
      for place in own { sample.add(place, to: &sum) }
      sum.scale(by: 1 / Double(own.count))
      centers[list] = sum
    }
    lists = []
  }

  private func measure(_ query: Point) {
    let areProducts = space.metric == .innerProduct
    let model = Model(mean: mean, centers: centers, rowCount: 0, probeCount: 0)
    var residual = query
    residual.add(mean, times: -1)
    residual.add(centers[model.nearestList(to: residual)], times: -1)
    // Equal rows lie on their center, but for rounding.
    residualSquares.append(max(residual.dot(residual), 1e-6 * query.dot(query), .leastNormalMagnitude))
    let (ofLists, point, _) = model.scores(for: query, areProducts: areProducts)
    let ofRows = sample.scores(for: NarrowPoints(point), areProducts: areProducts)
    // The sample has its share of the ten nearest rows.
    let count = max(3, 10 * sample.count / rowCount)
    let reach = ofRows.ranked(count - 1)
    for place in ofRows.indices.lazy.filter({ ofRows[$0] <= reach }).prefix(count) {
      let own = ofLists[Int(lists[place])]
      reaches.append(1 + ofLists.count { $0 < own })
    }
  }

  /// The same rows give the same model, so a simulation repeats.
  private func draw(below bound: Int) -> Int {
    seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
    return Int(seed.multipliedFullWidth(by: UInt64(bound)).high)
  }
}
