/// `LCS`: the longest common subsequence of two strings.
enum CommonSubsequence {
  static let all: [Command] = [.read("lcs", -3, keys: .two, run)]

  /// Consecutive bytes of the subsequence, by their start in each string.
  private typealias Run = (first: Int, second: Int, length: Int)

  /// The product of the two lengths, as in Redis.
  private static var cellsMax: Int { 128 << 20 }

  private static func run(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let heads = try space.heads(try args.next(2))
    guard heads.allSatisfy({ $0.kind == .string || !$0.exists }) else {
      throw CommandError("The specified keys must contain string values")
    }
    var given: Set<String> = []
    var lengthMin = 0
    while !args.isAtEnd {
      switch try args.next().keyword {
      case "minmatchlen": lengthMin = try args.integer()
      case let word where ["idx", "len", "withmatchlen"].contains(word): given.insert(word)
      default: throw CommandError.syntax
      }
    }
    if given.isSuperset(of: ["idx", "len"]) {
      throw CommandError("If you want both the length and indexes, please just use IDX.")
    }
    let cellCount = (heads[0].length + 1) * (heads[1].length + 1)
    guard cellCount <= cellsMax else { throw CommandError("String too long for LCS") }
    try space.steps.reserve(bytes: cellCount + 4 * heads[1].length)
    let first = try space.string(of: heads[0])
    let runs = runs(first, try space.string(of: heads[1]))
    let common = runs.reversed().flatMap { first[$0.first...].prefix($0.length) }
    guard given.contains("idx") else { return given.contains("len") ? .integer(common.count) : .bulk(common) }
    let matches = runs.filter { $0.length >= lengthMin }.map { run -> Reply in
      let spans = [run.first, run.second].map { Reply.array([.integer($0), .integer($0 + run.length - 1)]) }
      return .array(given.contains("withmatchlen") ? spans + [.integer(run.length)] : spans)
    }
    return .map([.text("matches"), .array(matches), .text("len"), .integer(common.count)])
  }

  /// From the last to the first.
  private static func runs(_ first: Bytes, _ second: Bytes) -> [Run] {
    // For each pair of prefixes: whether it is better to drop the last byte of the first.
    var dropsFirst = [Bool](repeating: false, count: first.count * second.count)
    var lengths = [Int32](repeating: 0, count: second.count + 1)
    for row in first.indices {
      var diagonal: Int32 = 0
      for column in second.indices {
        let above = lengths[column + 1]
        dropsFirst[row * second.count + column] = above > lengths[column]
        lengths[column + 1] = first[row] == second[column] ? diagonal + 1 : max(above, lengths[column])
        diagonal = above
      }
    }
    var runs: [Run] = []
    var row = first.count
    var column = second.count
    while row > 0, column > 0 {
      let end = row
      while row > 0, column > 0, first[row - 1] == second[column - 1] {
        row -= 1
        column -= 1
      }
      if row < end {
        runs.append((row, column, end - row))
      } else if dropsFirst[(row - 1) * second.count + column - 1] {
        row -= 1
      } else {
        column -= 1
      }
    }
    return runs
  }
}
