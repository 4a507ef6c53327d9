/// A pattern of `KEYS`, `SCAN` and `PSUBSCRIBE`: `*`, `?`, `[a-z]`, `[^a]`, and `\` before a plain byte.
struct Glob: Hashable, Sendable {
  let pattern: Bytes

  init(_ pattern: Bytes) throws {
    guard pattern.count <= RedisLimits.patternBytesMax else {
      throw CommandError("a pattern may have \(RedisLimits.patternBytesMax) bytes")
    }
    self.pattern = pattern
  }

  /// Only the last `*` takes more bytes after a mismatch, so the time is at most the product of the two lengths.
  func matches(_ text: Bytes) -> Bool {
    if text.isEmpty { return pattern.isEmpty || pattern == [UInt8(ascii: "*")] }
    var (place, position) = (0, 0)
    var star: (place: Int, position: Int)?
    while position < text.count {
      if place < pattern.count, pattern[place] == "*" {
        place += 1
        star = (place, position)
      } else if place < pattern.count, let next = end(ofItemAt: place, matching: text[position]) {
        (place, position) = (next, position + 1)
      } else if let last = star {
        (place, position) = (last.place, last.position + 1)
        star = (place, position)
      } else {
        return false
      }
    }
    return pattern[place...].allSatisfy { $0 == "*" }
  }

  private func end(ofItemAt place: Int, matching byte: UInt8) -> Int? {
    let item = pattern[place]
    if item == "?" { return place + 1 }
    if item == "[" { return end(ofClassAt: place + 1, matching: byte) }
    if item == "\\", place + 1 < pattern.count { return pattern[place + 1] == byte ? place + 2 : nil }
    return item == byte ? place + 1 : nil
  }

  private func end(ofClassAt start: Int, matching byte: UInt8) -> Int? {
    let isNegated = start < pattern.count && pattern[start] == "^"
    var (place, isFound) = (isNegated ? start + 1 : start, false)
    while place < pattern.count, pattern[place] != "]" {
      var (low, high) = (pattern[place], pattern[place])
      if low == "\\", place + 1 < pattern.count {
        place += 1
        (low, high) = (pattern[place], pattern[place])
      } else if place + 2 < pattern.count, pattern[place + 1] == "-" {
        place += 2
        high = pattern[place]
      }
      if byte >= min(low, high), byte <= max(low, high) { isFound = true }
      place += 1
    }
    return isFound != isNegated ? min(place + 1, pattern.count) : nil
  }
}
