import Expressions
import Syntax
import Values

extension ExpressionBinder {
  /// The standard's `INTERVAL '1 2' DAY TO HOUR`; nil for any other cast.
  mutating func intervalWithFields(_ operand: ExpressionSyntax, _ type: TypeNameSyntax) throws(SQLError) -> Expression?
  {
    guard type.names.last == "interval", !type.isArray, let mask = type.modifiers.first, mask != 0x7fff,
      case .constant(.string(let text), let at) = operand
    else { return nil }
    let units = Self.fieldBits.filter { mask & $0.bit != 0 }.map(\.unit)
    guard let first = units.first, let last = units.last else { return nil }
    let interval: Interval
    do {
      interval = try IntervalFields(from: first, to: last).parse(text, style: context.format.intervalStyle)
    } catch { throw error.at(at) }
    let precise = try TypeCatalog.named("interval", modifiers: Array(type.modifiers.dropFirst()))
    return try coerce(.constant(.interval(interval), .interval), to: precise, .explicit, at: at)
  }

  /// The bits of the parser's mask, the largest unit first.
  private static let fieldBits: [(bit: Int, unit: DateTimeUnit)] = [
    (4, .year), (2, .month), (8, .day), (1024, .hour), (2048, .minute), (4096, .second),
  ]
}
