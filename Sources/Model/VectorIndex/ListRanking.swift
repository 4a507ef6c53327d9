import Batches
import CVectors
import Expressions
import Glibc
import Schema
import Values

/// What the settings of a session ask of a search.
struct Effort: Sendable {
  /// Times the lists that the training has found enough.
  var factor = 1.0
  /// The share of all lists that it reads in any case.
  var shareMin = 0.0

  /// In standard deviations. At 2, 1 in 44 entries has too high a bound, which matters only next to the last row.
  var confidence: Double { 2 + 4 * min(1, max(0, log(factor) / log(25), shareMin)) }
}

/// The lists and the codes of an index as one query sees them.
struct ListRanking: Ranking {
  private let model: Model
  private let metric: Metric
  private let effort: Effort
  private let scores: [Double]
  /// The second argument of `vectors_bound`.
  private let probe: Datum
  /// Of the query.
  private let square: Double
  /// Times the usual lists. Rows that lie far from all centers scatter over many lists, so a query among them reads more.
  private let widening: Double

  /// The lists that hold the nearest rows grow about so with the number of these.
  private static let growth = 0.3
  private static let listsMin = 3.0
  private static let wideningMax = 8.0

  init(near query: Point, in space: Space, by model: Model, _ effort: Effort) {
    let areProducts = space.metric == .innerProduct
    let (scores, point, unit) = model.scores(for: query, areProducts: areProducts)
    var probe = [UInt8](repeating: 0, count: vectors_probe_size(space.width, scores.count))
    model.centers.withPoints(0..<scores.count) {
      vectors_prepare(point, $0, scores, unit, effort.confidence, areProducts, &probe)
    }
    // The query of an inner product may have any length, so its distance says nothing.
    if let radiusSquare = model.radiusSquare, !areProducts, let nearest = scores.min(), nearest > radiusSquare {
      widening = min(Self.wideningMax, pow(nearest / radiusSquare, 3))
    } else {
      widening = 1
    }
    (self.model, metric, self.effort) = (model, space.metric, effort)
    (self.scores, self.probe, square) = (scores, .bytes(probe), query.dot(query))
  }

  var termCount: Int { scores.count }

  func termCount(forRows count: Double) -> Int {
    let all = Double(termCount)
    let measured = max(Self.listsMin, Double(model.probeCount)) * effort.factor * pow(max(1, count / 10), Self.growth)
    let holding = 4 * count * all / Double(max(1, model.rowCount))
    return Int(min(all, max(1, measured * widening, holding, effort.shareMin * all).rounded(.up)))
  }

  func terms(first count: Int) -> [TermRange] {
    let last = scores.ranked(count - 1)
    var ranges: [TermRange] = []
    for list in scores.indices where scores[list] <= last {
      let term = Model.term(ofList: list)
      if list > 0, scores[list - 1] <= last {
        ranges[ranges.count - 1].last = term
      } else {
        ranges.append(TermRange(first: term, last: term))
      }
    }
    return ranges
  }

  func score(of payload: Expression) -> Expression {
    .call(.vectorBound, [payload, .constant(probe, .bytea)], .float8)
  }

  func distance(atLeastFor score: Double) -> Double {
    // The operators add in single precision.
    let squared = max(0, score) * (1 - 1e-5)
    switch metric {
    case .innerProduct: return score - abs(score) * 1e-5
    case .cosine: return squared / 2 - 1e-6
    case .euclidean, .taxicab: return squared.squareRoot()
    case .hamming: return squared
    // The union has at most the query's bits and those that differ.
    case .jaccard: return squared > 0 ? squared / (square + squared) : 0
    }
  }

  var termsWithoutDistance: [TermRange]? {
    guard metric == .cosine else { return [] }
    return model.keepsZeros ? [TermRange(first: Model.termOfZeros, last: Model.termOfZeros)] : nil
  }

  var candidatesPerRow: Int? { metric == .taxicab || metric == .jaccard ? Int(20 * max(1, effort.factor)) : nil }
}
