import Expressions
import Mutants

/// A text to be found in others, in time linear in both lengths whatever they are (Knuth, Morris and Pratt, "Fast pattern
/// matching in strings", 1977).
struct Needle {
  private let scalars: Scalars
  /// For each count of scalars that match: how many still do after a step, the most that end there and begin the needle.
  private let kept: [Int]

  init(_ scalars: Scalars) {
    self.scalars = scalars
    var kept = Array(repeating: 0, count: scalars.count + 1)
    var length = 0
    for index in scalars.indices.dropFirst() {
      while length > 0, scalars[index] != scalars[length] { length = kept[length] }
      if scalars[index] == scalars[length] { length += 1 }
      kept[index + 1] = length
    }
    self.kept = kept
  }

  /// Where it first begins at or behind a position; nil where it does not.
  func first(in text: Scalars, from start: Int = 0) -> Int? {
    if scalars.isEmpty { return start <= text.count ? start : nil }
    var length = 0
    var index = start
    let stepsBack = !Rule.searchesInLinearTime.holds
    while index < text.count {
      if stepsBack, length > 0, text[index] != scalars[length] { (index, length) = (index - length + 1, 0) }
      while length > 0, text[index] != scalars[length] { length = kept[length] }
      if text[index] == scalars[length] { length += 1 }
      index += 1
      if length == scalars.count { return index - length }
    }
    return nil
  }
}
