import Values

/// What PostgreSQL computes of pairs of numbers, by its names.
enum PairStatistic: String, Sendable {
  case correlation = "corr"
  case populationCovariance = "covar_pop"
  case sampleCovariance = "covar_samp"
  case count = "regr_count"
  case averageX = "regr_avgx"
  case averageY = "regr_avgy"
  case squaresX = "regr_sxx"
  case squaresY = "regr_syy"
  case products = "regr_sxy"
  case slope = "regr_slope"
  case intercept = "regr_intercept"
  case determination = "regr_r2"
}

/// Count and sums of pairs, and the sums of squared differences from the means (Youngs and Cramer 1971).
struct PairMoments: Sendable {
  var count: Double = 0
  var x: Double = 0
  var y: Double = 0
  var xx: Double = 0
  var yy: Double = 0
  var xy: Double = 0

  mutating func add(y newY: Double, x newX: Double) throws(SQLError) {
    let before = self
    count += 1
    x += newX
    y += newY
    guard before.count > 0 else {
      // Later differences would not show that the first value was not finite.
      if !newX.isFinite { (xx, xy) = (.nan, .nan) }
      if !newY.isFinite { (yy, xy) = (.nan, .nan) }
      return
    }
    let (differenceX, differenceY) = (newX * count - x, newY * count - y)
    let scale = 1 / (count * before.count)
    xx += differenceX * differenceX * scale
    yy += differenceY * differenceY * scale
    xy += differenceX * differenceY * scale
    let isInfiniteX = before.x.isInfinite || newX.isInfinite
    let isInfiniteY = before.y.isInfinite || newY.isInfinite
    if (x.isInfinite || xx.isInfinite) && !isInfiniteX || (y.isInfinite || yy.isInfinite) && !isInfiniteY
      || xy.isInfinite && !isInfiniteX && !isInfiniteY
    {
      throw .floatOverflow
    }
    if xx.isInfinite { xx = .nan }
    if yy.isInfinite { yy = .nan }
    if xy.isInfinite { xy = .nan }
  }

  func merged(with other: PairMoments) -> PairMoments {
    if count == 0 { return other }
    if other.count == 0 { return self }
    let total = count + other.count
    let (differenceX, differenceY) = (x / count - other.x / other.count, y / count - other.y / other.count)
    let scale = count * other.count / total
    return PairMoments(
      count: total, x: x + other.x, y: y + other.y, xx: xx + other.xx + scale * differenceX * differenceX,
      yy: yy + other.yy + scale * differenceY * differenceY, xy: xy + other.xy + scale * differenceX * differenceY)
  }

  /// Nil for NULL: too few pairs, or all on a line that has no slope.
  func value(of statistic: PairStatistic) -> Double? {
    if count < 1 { return nil }
    switch statistic {
    case .count: return count
    case .averageX: return x / count
    case .averageY: return y / count
    case .squaresX: return xx
    case .squaresY: return yy
    case .products: return xy
    case .populationCovariance: return xy / count
    case .sampleCovariance: return count < 2 ? nil : xy / (count - 1)
    case .correlation: return xx == 0 || yy == 0 ? nil : xy / (xx * yy).squareRoot()
    case .slope: return xx == 0 ? nil : xy / xx
    case .intercept: return xx == 0 ? nil : (y - x * xy / xx) / count
    case .determination: return xx == 0 ? nil : yy == 0 ? 1 : xy * xy / (xx * yy)
    }
  }
}
