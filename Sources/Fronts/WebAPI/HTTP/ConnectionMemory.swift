import Runtime
import Values

/// All that one connection holds, as one share of the port's memory. It goes back when the connection ends.
final class ConnectionMemory: @unchecked Sendable {
  // `@unchecked`: only the connection's loop uses it.

  enum Use: Int {
    /// Bytes of requests and messages that have arrived, and the copies that serving them takes.
    case input
    /// The parsed JSON of the request or message that is being served.
    case parsed
    /// Messages that wait for their turn, and joined channels.
    case kept
    /// An answer, or messages that have not left.
    case output
  }

  /// It pays for all that is allocated for the connection, also where no use counts it.
  let heap: HeapAccount?
  private let budget: MemoryBudget
  private let share: MemoryShare
  private var counts = SIMD4<Int>.zero

  /// So much is not counted: most clients need little, and all of them share the count.
  private static let freeBytes = 64 << 10

  static let shortage = SQLError(
    .outOfMemory, "the API's clients take too much of the node's memory", hint: "Try again later, or with less data.")

  init(of budget: MemoryBudget, disconnect: @escaping @Sendable () -> Void) {
    heap = budget.openAccount(disconnect: disconnect)
    self.budget = budget
    share = MemoryShare(of: budget)
  }

  /// Says how much is in use now. Less than before is always granted.
  func holds(_ count: Int, for use: Use) -> Bool {
    let others = counts.wrappedSum() - counts[use.rawValue]
    let total = others + count <= Self.freeBytes ? 0 : others + count
    if total <= share.bytes {
      share.hold(total)
    } else {
      // A share always gets a small amount, which many connections together must not turn into a large one.
      guard !budget.isSpent, share.holds(total) else { return false }
    }
    counts[use.rawValue] = count
    return true
  }

  func require(_ count: Int, for use: Use) throws(SQLError) {
    guard holds(count, for: use) else { throw Self.shortage }
  }

  func release(_ use: Use) { _ = holds(0, for: use) }
}

extension JSONValue {
  /// An upper bound of the memory that `parse` takes for a text: its strings twice, and a node for each mark outside of them.
  static func treeBytes(of text: [UInt8]) -> Int {
    var nodeCount = 0
    var isInString = false
    var isEscaped = false
    for byte in text {
      switch Unicode.Scalar(byte) {
      case _ where isEscaped: isEscaped = false
      case "\\": isEscaped = true
      case "\"": isInString.toggle()
      case ",", "[", "{", ":": if !isInString { nodeCount += 1 }
      default: break
      }
    }
    return 2 * text.count + 100 * nodeCount
  }
}
