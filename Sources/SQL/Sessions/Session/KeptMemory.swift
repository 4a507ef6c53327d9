import Runtime
import SessionState
import Values

// What a client keeps in its session from one statement to the next counts as memory of the session and of the node: it could make
// up any number of names and texts.

/// Prepared statements by their names, and what they take together.
struct PreparedStatements {
  private var statements: TextMap<CachedStatement> = [:]
  /// Apart from the statements, which texts with different comments share.
  private var comments: TextMap<TraceComment> = [:]
  private(set) var bytes = 0
  /// How often a statement with a name was added or removed.
  private(set) var namedChangeCount = 0

  var count: Int { statements.count }

  var all: [CachedStatement] { Array(statements.values) }

  /// Those that have a name, in its order.
  var named: [(name: String, statement: CachedStatement)] {
    statements.filter { !$0.key.isEmpty }.map { ($0.key, $0.value) }.sorted {
      $0.0.utf8.lexicographicallyPrecedes($1.0.utf8)
    }
  }

  subscript(name: String) -> CachedStatement? {
    get { statements[name] }
    set {
      let before = statements.removeValue(forKey: name)
      statements[name] = newValue
      if !name.isEmpty { namedChangeCount += 1 }
      bytes += (newValue?.sizeEstimate ?? 0) - (before?.sizeEstimate ?? 0)
      if newValue == nil { self[commentOf: name] = nil }
    }
  }

  subscript(commentOf name: String) -> TraceComment? {
    get { comments.count == 0 ? nil : comments[name] }
    set {
      if newValue == nil, comments.count == 0 { return }
      let before = comments.removeValue(forKey: name)
      comments[name] = newValue
      bytes += (newValue?.sent.utf8.count ?? 0) - (before?.sent.utf8.count ?? 0)
    }
  }

  mutating func removeAll() {
    (statements, comments, bytes) = ([:], [:], 0)
    namedChangeCount += 1
  }
}

extension CachedStatement {
  /// A syntax tree and its plan take several times the room of their text.
  var sizeEstimate: Int { 1_000 + text.utf8.count + 8 * statement.text.utf8.count }
}

extension SQLSession {
  /// So much is not counted: most sessions keep little, and all of them share the node's count.
  private static let uncountedBytes = 256 << 10

  private var keptBytes: Int {
    prepared.bytes + settings.bytes + (transaction.map { $0.savepointBytes + $0.channels.bytes } ?? 0)
  }

  /// - Throws: 53200 where the session cannot keep so much more.
  func requireRoom(for what: String, _ bytes: Int) throws(SQLError) {
    let total = keptBytes + bytes
    guard total <= Self.uncountedBytes || keptMemory.holds(total) else { throw .tooMuchMemory(what, keptMemory) }
  }

  /// - Returns: nil in a simulation.
  func openHeapAccount() -> HeapAccount? {
    limits.execution.memory?.openAccount { [registry, processID = facts.processID] in
      registry.end(processID, with: .largestClient)
    }
  }

  /// The session keeps less than before.
  func giveBackMemory() {
    guard keptMemory.bytes > 0 else { return }
    let total = keptBytes
    keptMemory.hold(total <= Self.uncountedBytes ? 0 : total)
  }
}
