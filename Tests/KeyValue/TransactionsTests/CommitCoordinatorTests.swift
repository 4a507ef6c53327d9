import Keys
import Testing
import Transactions

@Suite("The commit protocol")
struct CommitCoordinatorTests {
  private let a = TabletID(1_001)
  private let b = TabletID(1_002)
  private let c = TabletID(1_003)
  private let early = HybridTime(rawValue: 10)
  private let late = HybridTime(rawValue: 20)

  /// `b` has most to write, so it is the anchor.
  private var two: [CommitCoordinator.Participant] {
    [.init(tablet: a, pendingBytes: 1), .init(tablet: b, pendingBytes: 2)]
  }

  /// The effects at the beginning, and after each event.
  private func transcript(
    _ participants: [CommitCoordinator.Participant], reads: [TabletID] = [], changesSchema: Bool = false,
    mayBind: Bool = false, _ events: CommitCoordinator.Event...
  ) -> [[CommitCoordinator.Effect]] {
    var coordinator = CommitCoordinator(
      participants, reads: reads, changesSchema: changesSchema, inlineBytesMax: 100, mayBind: mayBind)
    return [coordinator.begin()] + events.map { coordinator.handle($0) }
  }

  @Test("confirms and releases the locks of a transaction that wrote nothing")
  func readOnly() {
    for event in [CommitCoordinator.Event.confirmed, .failed] {
      #expect(transcript([.init(tablet: a, locksRows: true)], event) == [[.confirm([a])], [.release([a])]])
    }
    #expect(transcript([]) == [[]])
  }

  @Test("takes one round for one tablet, also at SERIALIZABLE")
  func oneTablet() {
    let effects = transcript([.init(tablet: a, pendingBytes: 1), .init(tablet: b)], reads: [a], .committed(at: late))
    #expect(effects == [[.release([b]), .decide(anchor: a, others: [], .alone)], []])
  }

  @Test("commits in one round, with binding prepares")
  func binding() {
    #expect(
      transcript(two, mayBind: true, .prepared(latest: late)) == [
        [.prepare([a, b], anchor: b, isBinding: true)], [.resolve([a, b], at: late, keptBy: [a, b])],
      ])
    #expect(transcript(two, mayBind: true, .preparesUnknown).last == [.release([b])])
  }

  @Test("binds nothing that is serializable, large, of the catalog, or in one tablet")
  func notBinding() {
    #expect(transcript(two, reads: [a], mayBind: true) == [[.prepare([a, b], anchor: b)]])
    #expect(
      transcript(two + [.init(tablet: c, pendingBytes: 101)], mayBind: true) == [[.prepare([a, b, c], anchor: c)]])
    #expect(
      transcript([.init(tablet: .catalog)] + two, changesSchema: true, mayBind: true) == [
        [.prepare([a, b], anchor: .catalog)]
      ])
    #expect(transcript([two[0]], mayBind: true) == [[.decide(anchor: a, others: [], .alone)]])
  }

  @Test("leaves the decision to the anchor once a split has refused a binding prepare")
  func splitOfBinding() {
    let three = two + [.init(tablet: c, pendingBytes: 1)]
    #expect(
      transcript(two, mayBind: true, .split(three, reads: []), .prepared(latest: late)).dropFirst() == [
        [.prepare([a, b, c], anchor: b)], [.decide(anchor: b, others: [a, c], .at(late))],
      ])
  }

  @Test("otherwise prepares the others, decides after their times, and resolves them")
  func twoTablets() {
    #expect(
      transcript(two, .prepared(latest: early), .committed(at: late)) == [
        [.prepare([a], anchor: b)], [.decide(anchor: b, others: [a], .after(early))],
        [.resolve([a], at: late, keptBy: [b])],
      ])
  }

  @Test("prepares locks without writes, and nothing that was never answered")
  func locks() {
    let effects = transcript([
      .init(tablet: a, pendingBytes: 1), .init(tablet: b, locksRows: true),
      .init(tablet: c, pendingBytes: 5, hasAnswered: false),
    ])
    #expect(effects == [[.release([c]), .prepare([b], anchor: a)]])
  }

  @Test("validates reads of other tablets at the commit time, between prepare and decision")
  func serializable() {
    #expect(
      transcript(two, reads: [c], .prepared(latest: late), .validated(through: late), .committed(at: late)) == [
        [.prepare([a, b], anchor: b)], [.validate(through: late)], [.decide(anchor: b, others: [a], .at(late))],
        [.resolve([a, b], at: late, keptBy: [b])],
      ])
  }

  @Test("keeps its anchor when a split adds a participant, or moves what was read")
  func split() {
    let whole = [CommitCoordinator.Participant(tablet: a, pendingBytes: 1)]
    #expect(
      transcript(whole, .split(two, reads: []), .prepared(latest: early)) == [
        [.decide(anchor: a, others: [], .alone)], [.prepare([b], anchor: a)],
        [.decide(anchor: a, others: [b], .after(early))],
      ])
    #expect(
      transcript(whole, reads: [a], .split(whole, reads: [a, b]), .prepared(latest: early)) == [
        [.decide(anchor: a, others: [], .alone)], [.prepare([a], anchor: a)], [.validate(through: early)],
      ])
  }

  @Test("prepares an anchor that has much to write, or says that it has spilled")
  func large() {
    #expect(transcript([.init(tablet: a, pendingBytes: 101)]) == [[.prepare([a], anchor: a)]])
    #expect(
      transcript([.init(tablet: a, pendingBytes: 1)], .unprepared, .prepared(latest: late)).dropFirst() == [
        [.prepare([a], anchor: a)], [.decide(anchor: a, others: [], .at(late))],
      ])
  }

  @Test("decides in the catalog's tablet if the schema changes, else where most others wait")
  func anchor() {
    #expect(transcript([.init(tablet: .catalog)] + two, changesSchema: true) == [[.prepare([a, b], anchor: .catalog)]])
    #expect(
      transcript(two + [.init(tablet: c, pendingBytes: 1, contenderCount: 1)]) == [[.prepare([a, b], anchor: c)]])
  }

  @Test("commits the rows of a transaction whose change of the schema ended before the catalog's leader answered")
  func unansweredCatalog() {
    let effects = transcript([.init(tablet: .catalog, hasAnswered: false), two[0]], changesSchema: true)
    #expect(effects == [[.release([.catalog]), .decide(anchor: a, others: [], .alone)]])
  }

  @Test("traps where a commit skips its prepares")
  func outOfOrder() async {
    await #expect(processExitsWith: .failure) {
      let tests = CommitCoordinatorTests()
      _ = tests.transcript(tests.two, .committed(at: tests.late))
    }
  }

  @Test("releases everything after a failure, and nothing where the commit may have happened")
  func failures() {
    #expect(transcript(two, .failed).last == [.release([a, b])])
    #expect(transcript(two, .prepared(latest: early), .outcomeUnknown).last == [])
  }
}
