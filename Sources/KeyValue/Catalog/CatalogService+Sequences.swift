import Keys
import Operations
import Runtime
import Schema
import Tablet
import Values

/// The requests for values of sequences that the catalog's leader has yet to answer.
///
/// A sequence has at most one write under way, which serves all requests that waited for it. Different sequences do not wait for each
/// other. A change of definitions reads and sets positions, so it runs while no such write is under way.
struct SequenceQueues {
  struct Waiter {
    var request: SequenceRequest
    var answer: CheckedContinuation<TabletAnswer<SequenceRange>, Never>
  }

  var waiting: [TableID: [Waiter]] = [:]
  var writing: Set<TableID> = []
  /// A change of definitions runs, or waits as `holder` for the last write.
  var isHeld = false
  var holder: CheckedContinuation<Void, Never>?
}

extension CatalogService {
  /// Takes at least `count` values of a sequence, or what the sequence's cache says if that is more; none if `count` is 0.
  package func takeSequence(_ request: SequenceRequest) async -> TabletAnswer<SequenceRange> {
    await withCheckedContinuation { answer in
      sequences.waiting[request.sequence, default: []].append(SequenceQueues.Waiter(request: request, answer: answer))
      beginWrite(of: request.sequence)
    }
  }

  /// Returns when no position is being written, and lets no write begin until `releaseSequences`. Call it after `enter`.
  func holdSequences() async {
    precondition(!sequences.isHeld, "two changes of the catalog run at once")
    sequences.isHeld = true
    if !sequences.writing.isEmpty { await withCheckedContinuation { sequences.holder = $0 } }
  }

  func releaseSequences() {
    sequences.isHeld = false
    for id in sequences.waiting.keys.sorted() { beginWrite(of: id) }
  }

  private func beginWrite(of id: TableID) {
    guard !sequences.isHeld, !sequences.writing.contains(id), let waiters = sequences.waiting.removeValue(forKey: id)
    else { return }
    sequences.writing.insert(id)
    // In a task of its own: a request that is cancelled must not end the write for the others.
    loop.spawn { await self.serve(waiters, of: id) }
  }

  private func serve(_ waiters: [SequenceQueues.Waiter], of id: TableID) async {
    let answers = await answers(to: waiters.map(\.request), of: id)
    for (waiter, answer) in zip(waiters, answers) { waiter.answer.resume(returning: answer) }
    sequences.writing.remove(id)
    if sequences.writing.isEmpty { sequences.holder.take()?.resume() }
    beginWrite(of: id)
  }

  /// Answers the requests in their order, and returns when the position behind all of them is committed.
  private func answers(to requests: [SequenceRequest], of id: TableID) async -> [TabletAnswer<SequenceRange>] {
    let fate = await host.fate(of: LoggedWrite.nobody, in: .catalog)
    if let refusal = fate.refusal(as: SequenceRange.self) { return requests.map { _ in refusal } }
    let catalog = box.current
    guard let object = catalog.counting(id), let sequence = object.sequence else {
      return requests.map { _ in .failed(SQLError(.undefinedTable, "the sequence was dropped")) }
    }
    let stored = replica.position(of: id) ?? .before(sequence.start)
    var counter = Counter(object: object, sequence: sequence, position: stored)
    let answers = requests.map { counter.answer($0, in: catalog) }
    guard counter.hasMoved else { return answers }
    let ticket = ids.next()
    defer { ids.finished(ticket.id) }
    let record = CatalogRecord.sequence(id, counter.position)
    let written = await write([record.document], id: ticket.id, floor: ticket.loggedFloor)
    guard let refusal = written.refusal(as: SequenceRange.self) else { return answers }
    return requests.map { _ in refusal }
  }
}

/// The current counter of a sequence, while requests move it.
private struct Counter {
  var object: TableDescriptor
  var sequence: SequenceDescriptor
  var position: SequencePosition
  var hasMoved = false

  mutating func answer(_ request: SequenceRequest, in catalog: CatalogSnapshot) -> TabletAnswer<SequenceRange> {
    if catalog.isStandby, request.count > 0 || request.unused != nil { return .failed(.writeOnStandby) }
    guard request.counter == object.storage else {
      guard request.count == 0 else { return .failed(.changedMeanwhile(object.name)) }
      return report(catalog.pending[object.id]?.formerValues.first?.position ?? position)
    }
    if let unused = request.unused, position == .after(unused.last) {
      let (used, isOver) = unused.first.subtractingReportingOverflow(sequence.increment)
      let isInside = !isOver && (sequence.minimum...sequence.maximum).contains(used)
      return move(to: isInside ? .after(used) : .before(unused.first), first: unused.first, count: 0)
    }
    if request.count == 0 { return report(position) }
    let cache = sequence.isShort ? catalog.cache(of: object) : sequence.cache ?? SequenceDescriptor.cacheStandard
    let count = max(request.count, cache, 1)
    guard let taken = sequence.values(from: position, count: count) else {
      return .failed(sequence.ended(object.name))
    }
    return move(to: taken.position, first: taken.first, count: taken.count)
  }

  private func report(_ position: SequencePosition) -> TabletAnswer<SequenceRange> {
    .done(SequenceRange(first: position.value, increment: sequence.increment, count: position.isCalled ? 1 : 0))
  }

  private mutating func move(to next: SequencePosition, first: Int64, count: Int64) -> TabletAnswer<SequenceRange> {
    position = next
    hasMoved = true
    return .done(SequenceRange(first: first, increment: sequence.increment, count: count))
  }
}

extension SequenceDescriptor {
  /// Whether a lost range would be a large part of its values. Its holder then takes only those that it hands out.
  package var isShort: Bool { UInt64(bitPattern: maximum &- minimum) / increment.magnitude < 10_000 }

  /// Why there are no more values.
  package func ended(_ name: String) -> SQLError {
    let end = increment > 0 ? ("maximum", maximum) : ("minimum", minimum)
    return SQLError("2200H", "nextval: reached \(end.0) value of sequence \"\(name)\" (\(end.1))")
  }
}
