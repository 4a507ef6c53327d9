import Keys
import Schema

/// What a serializable transaction has read of one tablet. Many small reads of a relation are kept as a few large ones: that
/// can only find conflicts where there are none, never miss one.
package struct ReadSelections: Sendable {
  private struct Reads {
    var selections: [KeySelection] = []
    var keyCount = 0
  }

  /// By what the tablet has of the relation that was read.
  private var reads: [KeyRange: Reads] = [:]
  private static let keysMax = 1_000

  package init() {}

  package var selections: [KeySelection] {
    reads.sorted { KeyRange.isLess($0.key.lower, $1.key.lower) }.flatMap(\.value.selections)
  }

  /// - Parameter whole: all that the tablet has of the relation.
  package mutating func add(_ selection: KeySelection, within whole: KeyRange) {
    var known = reads.removeValue(forKey: whole) ?? Reads()
    defer { reads[whole] = known }
    if known.keyCount > Self.keysMax || known.selections.contains(selection) { return }
    switch selection {
    case .points(let keys): known.keyCount += keys.count
    case .ranges(let ranges): known.keyCount += ranges.count
    }
    if known.keyCount > Self.keysMax {
      known.selections = [.ranges([whole])]
    } else {
      known.selections.append(selection)
    }
  }
}
