import Expressions
import TestSupport
import Testing

@Suite struct PatternTests {
  private static let words = ["a", "b", "ab", "abc", "Ca", "É", "é", "k", "\u{212a}", " ", "-", "\n"]
  private static let signs = [".", "[ab]", "[^a]", #"\w"#, #"\s"#, "^", "$", #"\m"#, #"\M"#, #"\1"#, #"\x61"#]

  private func pattern(depth: Int, _ random: inout Seed) -> String {
    func pick(_ choices: [String]) -> String { choices.randomElement(using: &random) ?? "" }
    var text = ""
    for _ in 0..<Int.random(in: 1...3, using: &random) {
      switch Int.random(in: 0..<(depth > 0 ? 8 : 5), using: &random) {
      case 0: text += pick(Self.signs)
      case 1...4: text += pick(Self.words)
      default:
        text += pick(["(", "(", "(", "(?:", "(?=", "(?<!"])
        text += pattern(depth: depth - 1, &random) + ")"
      }
      if Int.random(in: 0..<5, using: &random) == 0 { text += pick(["*", "+", "?", "{2}", "{1}", "{0}", "{1,2}?"]) }
    }
    return depth > 0 && Bool.random(using: &random) ? text + "|" + pattern(depth: depth - 1, &random) : text
  }

  @Test("Neither the trigrams of a pattern nor its first characters lose a match", arguments: Seed.sample(4))
  func losesNoMatch(seed: Seed) throws {
    var random = seed
    var narrowedCount = 0
    for _ in 0..<400 {
      let flags = ["", "", "(?n)", "(?x)", "(?i)"].randomElement(using: &random) ?? ""
      let body = pattern(depth: 2, &random)
      let options = Pattern.Options(ignoresCase: Bool.random(using: &random))
      guard let compiled = try? Pattern(flags + body, options: options) else { continue }
      // This branch never matches, but may begin anywhere.
      let unskipped = try Pattern(flags + body + #"|.\A"#, options: options)
      let needed = Trigram.needed(byRegularExpression: flags + body)
      for _ in 0..<20 {
        let text = (0..<6).compactMap { _ in Self.words.randomElement(using: &random) }.joined()
        let scalars = Array(text.unicodeScalars)
        let matches = try compiled.matches(scalars)
        let expected = try unskipped.matches(scalars)
        #expect(matches == expected, "\(flags + body) on \(text); SEED=\(seed)")
        guard matches, !needed.contains([]) else { continue }
        narrowedCount += 1
        let isFound = needed.contains { $0.isSubset(of: Trigram.all(of: text)) }
        #expect(isFound, "\(flags + body) on \(text); SEED=\(seed)")
      }
    }
    #expect(narrowedCount > 0)
  }

  /// The limit of steps counts the test of a bracket as one step.
  @Test("A long bracket takes little more time than a short one")
  func longBracket() throws {
    let text = Array(String(repeating: "é", count: 20_000).unicodeScalars)
    func searchTime(letterCount: UInt32) throws -> Duration {
      let letters = (0..<letterCount).compactMap { Unicode.Scalar(70_000 + 2 * $0) }
      let pattern = try Pattern("[" + String(String.UnicodeScalarView(letters)) + "]", options: Pattern.Options())
      let start = ExtremeCallTests.cpuTime
      #expect(try !pattern.matches(text))
      return ExtremeCallTests.cpuTime - start
    }
    #expect(try searchTime(letterCount: 4_000) < searchTime(letterCount: 4) * 30)
  }
}
