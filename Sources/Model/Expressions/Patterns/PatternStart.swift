/// The characters with which a match may begin. A search passes over the others without running the pattern.
struct PatternStart: Sendable {
  /// A bit for each character of ASCII. All others may begin a match.
  private var bits: UInt128 = 0

  /// Each set is tried with all of ASCII.
  private static let setsMax = 8

  /// Takes all assertions to hold.
  init(of program: [Pattern.Instruction], _ options: Pattern.Options) {
    var isSeen = [Bool](repeating: false, count: program.count + 1)
    var pending = [0]
    var setCount = 0
    while bits != .max, let place = pending.popLast() {
      if exchange(&isSeen[place], with: true) { continue }
      // An empty match may lie before any character.
      switch place < program.count ? program[place] : .any {
      case .jump(let target), .lookaround(let target, _, _): pending.append(target)
      case .split(let target): pending += [target, place + 1]
      case .assertion: pending.append(place + 1)
      case .scalar(let scalar):
        add(options.ignoresCase ? foldDown(scalar) : scalar)
        if options.ignoresCase { add(foldUp(foldDown(scalar))) }
      case .set(let set) where setCount < Self.setsMax:
        setCount += 1
        for byte in UInt8(0)..<128 where set.contains(Unicode.Scalar(byte), options: options) {
          add(Unicode.Scalar(byte))
        }
      case .any, .set: bits = .max
      }
    }
  }

  private mutating func add(_ scalar: Unicode.Scalar) { if scalar.isASCII { bits |= 1 &<< UInt128(scalar.value) } }

  /// The first position from this one on at which a match may begin; at the latest the end of the text.
  func next(in text: Scalars, from start: Int) -> Int {
    var position = start
    while position < text.count, text[position].isASCII, bits &>> UInt128(text[position].value) & 1 == 0 {
      position += 1
    }
    return position
  }
}
