import CHeap
import Expressions
import Glibc
import Synchronization
import TestSupport
import Testing
import Values

extension ExtremeCallTests {
  /// Sampling is off by some MiB, and small work claims nothing.
  private static let unclaimedBytesMax = 5 << 20
  private static let timeUntilCancel = Duration.milliseconds(300)
  /// A second. It grows with the time of some linear work, so that a slow machine or build is no failure.
  private static let cancelDelayMax: Duration = {
    let text = "[" + String(repeating: "[1],", count: 50_000) + "1]"
    let start = cpuTime
    _ = try? JSONB(parsing: text)
    return max(.seconds(1), (cpuTime - start) * 200)
  }()

  /// A run takes a sixteenth of the functions, and all with `SEED_FACTOR=4`. The id of a function is the seed of its values, so
  /// `APUS_CALLS=name,name` repeats a failure.
  @Test("Every function and aggregate claims what it allocates for large and deep values, and stops after a cancel")
  func largeCalls() {
    let all = Self.functions(of: .function) + Self.functions(of: .aggregate)
    let picked = getenv("APUS_CALLS").map { String(cString: $0).split(separator: ",").map(String.init) }
    // A call that is quadratic and ignores the cancel fails at a size at which it still ends.
    let sizes = [3_000, 12_000, 50_000, 200_000].map(LargeValues.init)
    for function in picked.map({ names in all.filter { names.contains($0.name) } }) ?? all.usualShare.usualShare {
      for isAlone in [true, false] {
        for large in sizes { guard checkLarge(function, large, isAlone: isAlone) else { break } }
      }
    }
  }

  @Test("A cancel stops the search for containers that are in a long array, but equal none of its elements")
  func longContainment() throws {
    let documents = try [", 0", ""].map { more in
      Datum.jsonb(try JSONB(parsing: "[" + (1...40_000).map { "[\($0)\(more)]" }.joined(separator: ",") + "]"))
    }
    let function = try #require(Self.functions(of: .function).first { $0.name == "jsonb_contains" })
    let cost = Self.cost { context throws(SQLError) in try function.run(documents, [.jsonb, .jsonb], .boolean, context)
    }
    #expect(cost.cancelDelay < Self.cancelDelayMax)
  }

  /// The call's own work is on another thread. A call that ignored the cancel would return its result.
  @Test(
    "A cancel ends the wait for one pass over many MiB",
    arguments: ["upper", "initcap", "md5", "reverse", "string_to_table", "texticlike"])
  func onePass(name: String) throws {
    let function = try #require(
      Self.functions(of: .function).first { $0.name == name && $0.argumentTypes.allSatisfy { $0 == .text } })
    let text = Datum.text(String(repeating: "aé b", count: 2 << 20))
    let arguments = function.argumentTypes.indices.map { $0 == 0 ? text : .text("%x") }
    let looks = Atomic(0)
    let context = TranscriptTests.context.stopping { looks.add(1, ordering: .relaxed).newValue > 1 }
    let error = #expect(throws: SQLError.self) {
      try function.run(arguments, function.argumentTypes.map { SQLType($0) }, SQLType(function.returnType), context)
    }
    #expect(error?.state == .queryCanceled)
  }

  @Test("A cancel stops the test of many label paths against many patterns")
  func manyPaths() throws {
    let function = try #require(
      Self.functions(of: .function).first { $0.name == "_lt_q_regex" && $0.argumentTypes.count == 2 })
    let types = function.argumentTypes.map { SQLType($0) }
    let arguments = try zip(["{a,b,c}", "{x,y,z}"], types).map { try TextFormat.parse($0, as: $1, now: 0) }
    let looks = Atomic(0)
    let context = TranscriptTests.context.stopping { looks.add(1, ordering: .relaxed).newValue > 3 }
    let error = #expect(throws: SQLError.self) { try function.run(arguments, types, .boolean, context) }
    #expect(error?.state == .queryCanceled)
  }

  @Test("The tree of a large document is claimed before it is built")
  func largeTree() throws {
    let document = try JSONB(parsing: "[" + String(repeating: "[null],", count: 200_000) + "1]")
    let cost = Self.cost { _ throws(SQLError) in _ = try document.tree() }
    #expect(cost.unclaimedBytes <= Self.unclaimedBytesMax)
  }

  /// - Parameter isAlone: whether only one argument is large.
  /// - Returns: whether a call with larger values is worth it.
  private func checkLarge(_ function: BuiltinFunction, _ large: LargeValues, isAlone: Bool) -> Bool {
    var small = ExtremeValues(seed: 2 * UInt64(function.id.rawValue) + (isAlone ? 0 : 1))
    let element: TypeKind = small.random.pick([.text, .jsonb])
    let types = function.argumentTypes.map { SQLType($0.actual(element)) }
    let result = SQLType(function.returnType.actual(element))
    let choices = types.map { large.values(of: $0) }
    guard let only = choices.indices.filter({ !choices[$0].isEmpty }).randomElement(using: &small.random) else {
      return false
    }
    let arguments = types.indices.map { place -> Datum in
      let isLarge = isAlone ? place == only : !choices[place].isEmpty
      return isLarge ? small.random.pick(choices[place]) : large.plain(types[place]) ?? small.value(types[place].kind)
    }
    var cost = Self.cost { context throws(SQLError) in try function.run(arguments, types, result, context) }
    // The first call may have loaded tables, and samples vary.
    for _ in 0..<3 where cost.unclaimedBytes > Self.unclaimedBytesMax {
      cost = Self.cost { context throws(SQLError) in try function.run(arguments, types, result, context) }
    }
    var what: String {
      let shown = zip(arguments, types).map { $0.isNull ? "NULL" : TextFormat.text($0, as: $1, settings: .standard) }
      return "\(function.name) (seed \(function.id.rawValue)) of \(shown.map { $0.prefix(24) })"
    }
    #expect(cost.unclaimedBytes <= Self.unclaimedBytesMax, "\(what) allocates more than it claims")
    #expect(cost.cancelDelay < Self.cancelDelayMax, "\(what) goes on after a cancel")
    if cost.cancelDelay > .milliseconds(500) { print("\(what) would notice a cancel after \(cost.cancelDelay)") }
    return cost.cancelDelay < Self.cancelDelayMax
  }

  /// - Returns: what the call has allocated beyond twice its claims, and the longest work that a cancel would not have stopped.
  private static func cost(of call: (EvaluationContext) throws(SQLError) -> Void) -> (
    unclaimedBytes: Int, cancelDelay: Duration
  ) {
    ValueLedger.shared.sweep()
    let account = apus_heap_open()
    defer { apus_heap_close(account) }
    let claims = Claims(of: account)
    ValueLedger.shared.charge(to: claims)
    ValueLedger.shared.sweep()
    defer { claims.end() }
    // A call may wait for another process, which takes no time of this thread.
    let deadline = ContinuousClock.now + timeUntilCancel
    let looks = Mutex((last: cpuTime, longestGap: Duration.zero, isCanceled: false))
    let context = TranscriptTests.context.stopping {
      looks.withLock { looks in
        // Once a call has seen the cancel, only its end counts.
        if looks.isCanceled { return true }
        let now = cpuTime
        looks = (now, max(looks.longestGap, now - looks.last), .now > deadline)
        return looks.isCanceled
      }
    }
    let before = apus_heap_charge_thread(account)
    try? call(context)
    _ = apus_heap_charge_thread(before)
    return (apus_heap_peak(account) - 2 * claims.peakBytes, looks.withLock { max($0.longestGap, cpuTime - $0.last) })
  }
}

/// Notes the most that one call has claimed, and refuses what a small node would. Other tests claim at the same time.
private final class Claims: ValueAccount {
  private let thread = Mutex<pthread_t?>(pthread_self())
  private let range = Mutex<(first: Int, peak: Int)?>(nil)
  /// Long work runs on another thread, which this account pays for.
  private let account: Int

  init(of account: OpaquePointer) { self.account = Int(bitPattern: account) }

  var peakBytes: Int { range.withLock { $0.map { $0.peak - $0.first } ?? 0 } }

  func end() { thread.withLock { $0 = nil } }

  func hold(_ bytes: Int) throws(SQLError) {
    guard let caller = thread.withLock({ $0 }),
      caller == pthread_self() || Int(bitPattern: apus_heap_current()) == account
    else { return }
    let first = range.withLock { min($0?.first ?? bytes, bytes) }
    guard bytes - first <= 64 << 20 else { throw .largestClient }
    range.withLock { $0 = (first, max($0?.peak ?? 0, bytes)) }
  }

  func scheduleSweep() {}
}

extension BuiltinFunction {
  fileprivate func run(_ arguments: [Datum], _ types: [SQLType], _ result: SQLType, _ context: EvaluationContext)
    throws(SQLError)
  {
    let constants = zip(arguments, types).map { Expression.constant($0, $1) }
    if kind == .aggregate {
      let resolved = try FunctionCatalog.resolveAggregate(name, types)
      let operands = resolved.operands(constants)
      var state = try AggregateState(
        AggregateCall(
          function: resolved.aggregate, arguments: operands, isDistinct: false, filter: nil, type: resolved.resultType))
      let values = try operands.map { operand throws(SQLError) in try operand.evaluate(row: [], context) }
      for _ in 0..<2 { try state.accumulate(values[0], values.dropFirst().first ?? .null, context) }
      _ = try state.finish()
    } else if returnsSet {
      var all = try rows(arguments, types: types, context)
      for _ in 0..<1_000 { _ = all.next() }
    } else {
      _ = try Expression.call(id, constants, result).evaluate(row: [], context)
    }
  }
}

/// The values of a type are those of these texts that it can read, so a new type has some without a word here.
private final class LargeValues {
  private let bytes: Int

  init(bytes: Int) { self.bytes = bytes }

  private func many(_ part: String, _ head: String = "", _ tail: String = "") -> String {
    head + String(repeating: part, count: bytes / part.utf8.count) + tail
  }

  private func distinct(_ part: (Int) -> String, _ separator: String, _ head: String = "", _ tail: String = "")
    -> String
  {
    head + (0..<bytes / 10).map(part).joined(separator: separator) + tail
  }

  private func deep(_ open: String, _ close: String) -> String {
    String(repeating: open, count: 500) + many("1,", "[", "1]") + String(repeating: close, count: 500)
  }

  private lazy var texts: [String] = [
    many("a"), many("a "), many("10"), many("1,", "[", "1]"), many("[],", "[", "1]"), deep("[", "]"),
    deep("{\"a\":", "}"), distinct({ "\"\($0)\":1" }, ",", "{", "}"), many("1,", "{", "1}"),
    distinct({ "\($0)=>1" }, ","), distinct({ "w\($0)" }, " "), many("a.", "", "a"), many("a|", "", "a"),
    many(".a", "$"), distinct({ "[\(2 * $0),\(2 * $0 + 1))" }, ",", "{", "}"),
    distinct({ "\($0) \($0 % 2)" }, ",", "LINESTRING(", ")"), distinct({ "\($0 % 90) 0" }, ",", "MULTIPOINT(", ")"),
  ]
  /// With these beside a large value, a call does its work and does not just refuse.
  private static let plainTexts = ["$.**", "a", "1", "{a}", "POINT(0 0)"]

  private var known: [TypeKind: [Datum]] = [:]

  func values(of type: SQLType) -> [Datum] {
    if let values = known[type.kind] { return values }
    let mayBeLarge = type.kind.unpackingFactor > 0 || [.array, .record].contains(type.representation)
    let values = (mayBeLarge ? texts : []).compactMap { try? TextFormat.parse($0, as: type, now: 0) }
    known[type.kind] = values.filter { $0.heapSizeEstimate > bytes / 16 }
    return known[type.kind] ?? []
  }

  func plain(_ type: SQLType) -> Datum? {
    let texts = Self.plainTexts.dropFirst(type.kind == .jsonpath ? 0 : 1)
    return texts.lazy.compactMap { try? TextFormat.parse($0, as: type, now: 0) }.first
  }
}
