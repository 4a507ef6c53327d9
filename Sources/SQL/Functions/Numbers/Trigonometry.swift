import Expressions
import Glibc
import Values

/// Functions of angles in degrees, which are exact where the result is (PostgreSQL manual, 9.3), and the inverse hyperbolic ones.
extension FunctionLibrary {
  mutating func defineTrigonometry() {
    let isFinite: @Sendable (Double) -> Bool = { !$0.isInfinite }
    let isRatio: @Sendable (Double) -> Bool = { abs($0) <= 1 }
    real("dsind", domain: isFinite) { Degrees.sine($0) }
    real("dcosd", domain: isFinite) { Degrees.cosine($0) }
    // Adding 0 makes a positive zero of a negative one.
    real("dtand", domain: isFinite, mayBeInfinite: true) {
      Degrees.sine($0) / Degrees.cosine($0) / Degrees.tangent45 + 0
    }
    real("dcotd", domain: isFinite, mayBeInfinite: true) {
      Degrees.cosine($0) / Degrees.sine($0) * Degrees.tangent45 + 0
    }
    real("dasind", domain: isRatio) { $0 < 0 ? -Degrees.arcsine(-$0) : Degrees.arcsine($0) }
    real("dacosd", domain: isRatio) { $0 < 0 ? 90 + Degrees.arcsine(-$0) : 90 - Degrees.arcsine($0) }
    real("datand") { atan($0) / atan(1) * 45 }
    binary("datan2d") { (a, b) throws(SQLError) in .float8(atan2(try a.double(), try b.double()) / atan(1) * 45) }
    real("dasinh") { asinh($0) }
    real("dacosh", domain: { $0 >= 1 }) { acosh($0) }
    real("datanh", domain: isRatio, mayBeInfinite: true) { atanh($0) }
  }
}

/// Each function is scaled by its own value at the angle whose result is known, so that rounding cancels out there.
private enum Degrees {
  private static let radian = Double.pi / 180
  static let tangent45 = firstSine(45) / firstCosine(45)

  /// Up to 30 degrees, and up to 60.
  private static func smallSine(_ x: Double) -> Double { sin(x * radian) / sin(30 * radian) / 2 }
  private static func smallCosine(_ x: Double) -> Double { 1 - (1 - cos(x * radian)) / (1 - cos(60 * radian)) / 2 }
  /// Up to 90.
  private static func firstSine(_ x: Double) -> Double { x <= 30 ? smallSine(x) : smallCosine(90 - x) }
  private static func firstCosine(_ x: Double) -> Double { x <= 60 ? smallCosine(x) : smallSine(90 - x) }

  static func sine(_ angle: Double) -> Double {
    let turn = fmod(angle, 360)
    var (x, sign) = (abs(turn), turn.sign == .minus ? -1.0 : 1.0)
    if x > 180 { (x, sign) = (360 - x, -sign) }
    return sign * firstSine(x > 90 ? 180 - x : x)
  }

  static func cosine(_ angle: Double) -> Double {
    var x = abs(fmod(angle, 360))
    if x > 180 { x = 360 - x }
    return x > 90 ? -firstCosine(180 - x) : firstCosine(x)
  }

  /// Of a ratio from 0 to 1.
  static func arcsine(_ x: Double) -> Double { x <= 0.5 ? asin(x) / asin(0.5) * 30 : 90 - acos(x) / acos(0.5) * 60 }
}
