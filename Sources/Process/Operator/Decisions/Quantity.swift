/// Reads the quantities of Kubernetes, such as `100Gi`, `500m` and `1e9`.
enum Quantity {
  private static let units: [Substring: Double] = [
    "n": 1e-9, "u": 1e-6, "m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15, "E": 1e18,
    "Ki": 0x1p10, "Mi": 0x1p20, "Gi": 0x1p30, "Ti": 0x1p40, "Pi": 0x1p50, "Ei": 0x1p60,
  ]

  /// Nil for anything but a quantity.
  static func value(of quantity: JSON) -> Double? {
    if case .number(let number) = quantity { return number }
    guard let text = quantity.text else { return nil }
    let digits = text.prefix { !$0.isLetter }
    guard let unit = units[text[digits.endIndex...]] else { return Double(text) }
    return Double(digits).map { $0 * unit }
  }

  /// 0 for anything but a quantity.
  static func bytes(in quantity: JSON) -> Double { (value(of: quantity) ?? 0).rounded() }
}
