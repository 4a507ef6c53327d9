/// A command's arguments, read from left to right. The name is at 0.
struct Arguments {
  let all: [Bytes]
  private(set) var position = 1

  init(_ all: [Bytes]) { self.all = all }

  /// In lower case.
  var command: String { all[0].keyword }
  var isAtEnd: Bool { position >= all.count }
  var remainingCount: Int { all.count - position }

  mutating func next() throws -> Bytes {
    if isAtEnd { throw CommandError.syntax }
    position += 1
    return all[position - 1]
  }

  mutating func next(_ count: Int) throws -> [Bytes] {
    guard count <= remainingCount else { throw CommandError.syntax }
    position += count
    return Array(all[position - count..<position])
  }

  mutating func rest() -> [Bytes] {
    defer { position = all.count }
    return Array(all[position...])
  }

  /// Consumes the next argument if it is this word, and so many more follow it.
  mutating func take(_ word: StaticString, before count: Int = 0) -> Bool {
    guard remainingCount > count, all[position].isKeyword(word) else { return false }
    position += 1
    return true
  }

  /// - Returns: true for the first word.
  mutating func either(_ first: StaticString, or second: StaticString) throws -> Bool {
    if take(first) { return true }
    if take(second) { return false }
    throw CommandError.syntax
  }

  func requireEnd() throws { if !isAtEnd { throw CommandError.syntax } }

  mutating func integer() throws -> Int {
    guard let number = Numbers.integer(try next()) else { throw CommandError.notInteger }
    return number
  }

  /// - Parameter message: also for an argument that is no integer.
  mutating func integer(from minimum: Int, else message: String) throws -> Int {
    guard let number = Numbers.integer(try next()), number >= minimum else { throw CommandError(message) }
    return number
  }

  mutating func count() throws -> Int { try integer(from: 0, else: "value is out of range, must be positive") }

  /// An integer whose negation is one, too.
  mutating func signedCount() throws -> Int {
    let number = try integer()
    if number == .min { throw CommandError("value is out of range, value must between \(-Int.max) and \(Int.max)") }
    return number
  }

  mutating func double() throws -> Double {
    guard let number = Numbers.double(try next()) else { throw CommandError.notFloat }
    return number
  }

  mutating func database() throws -> Int {
    let number = try integer()
    guard (0..<RedisLimits.databaseCount).contains(number) else { throw CommandError.noSuchDatabase }
    return number
  }
}
