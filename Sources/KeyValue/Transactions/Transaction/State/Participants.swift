import Coding
import Keys
import Schema
import Tablet

/// One tablet in which a transaction has locks or writes.
struct Participant {
  fileprivate(set) var tablet: TabletDescriptor
  /// Nil until a request was answered.
  fileprivate(set) var epoch: UInt64?
  /// The last statement that was answered and not taken back since.
  fileprivate(set) var lastKept: UInt32 = 0
  /// The most that it has had there; some of it may have been taken back since.
  fileprivate(set) var pendingBytes = 0
  /// Whether it has had locks there on rows that it had not written.
  fileprivate(set) var locksRows = false
  /// How many others wanted the rows of one of its statements.
  fileprivate(set) var contenderCount = 0
  /// The relations of which it has rows there. True where it has written some, or tried to; false where it has only locked them.
  fileprivate(set) var relations = SmallDictionary<TableID, Bool>()
  /// The tablets that splits gave parts of the transaction to, as the leader lists them (`OpenTransaction.splits`).
  fileprivate(set) var splits: [TabletID] = []

  init(tablet: TabletDescriptor) { self.tablet = tablet }

  /// Whether the tablet was split or merged since the gateway last asked it.
  func isReshaped(in catalog: CatalogSnapshot) -> Bool {
    if let current = catalog.tablets[tablet.id] { return current.upper != tablet.upper }
    return epoch != nil && tablet.id != .catalog && catalog.isCurrent(tablet)
  }

  /// False where its requests have left neither a lock nor a write.
  var mayHoldRows: Bool { epoch == nil || locksRows || pendingBytes > 0 }

  func addressed(_ step: TransactionStep, of transaction: TransactionID) -> AddressedStep {
    var request = TransactionRequest(tablet: tablet.id, transaction: transaction, epoch: epoch ?? 0, step: step)
    request.knownSplit = splits.last
    return AddressedStep(request: request, members: tablet.members)
  }

  /// Answers of one tablet may overtake each other, and the older one knows less. A tablet in which the transaction has written takes
  /// part in the commit, even if a rollback has undone that.
  fileprivate mutating func grow(pendingBytes: Int, locksRows: Bool, contenderCount: Int) {
    self.pendingBytes = max(self.pendingBytes, pendingBytes)
    self.locksRows = self.locksRows || locksRows
    self.contenderCount = max(self.contenderCount, contenderCount)
  }

  fileprivate mutating func touch(_ relation: TableID, writes: Bool) {
    if case let known = relations[relation], known == nil || writes && known == false { relations[relation] = writes }
  }

  fileprivate mutating func inherit(from whole: Participant) {
    precondition(epoch == nil, "tablet \(tablet.id) would get a second epoch from \(whole.tablet.id)")
    epoch = whole.epoch
    lastKept = whole.lastKept
    grow(pendingBytes: whole.pendingBytes, locksRows: whole.locksRows, contenderCount: whole.contenderCount)
    for (relation, writes) in whole.relations { touch(relation, writes: writes) }
  }
}

/// The tablets in which a transaction has locks or writes. A participant keeps its first epoch.
///
/// A split divides an open transaction: the new tablet gets a copy of it with the writes and locks of its keys. This type copies the
/// participant likewise, when the old tablet's leader reports the split.
struct Participants {
  /// Sorted by tablet.
  private(set) var all: [Participant] = []

  init() {}

  /// Those of a borrowed transaction. Nil where the catalog lacks one.
  init?(_ lentParticipants: [Loan.LentParticipant], in catalog: CatalogSnapshot) {
    for lentParticipant in lentParticipants {
      guard let tablet = catalog.tablets[lentParticipant.tablet] else { return nil }
      let index = join(tablet)
      all[index].epoch = lentParticipant.epoch
      all[index].lastKept = lentParticipant.lastKept
      all[index].splits = lentParticipant.lastSplit.map { [$0] } ?? []
    }
  }

  /// Where the tablet is, or belongs.
  private func place(for tablet: TabletID) -> Int {
    binarySearch(in: all.indices) { all[$0].tablet.id < tablet }
  }

  private func index(of tablet: TabletID) -> Int? {
    let index = place(for: tablet)
    return index < all.count && all[index].tablet.id == tablet ? index : nil
  }

  @discardableResult
  mutating func join(_ tablet: TabletDescriptor) -> Int {
    let index = place(for: tablet.id)
    if index == all.count || all[index].tablet.id != tablet.id { all.insert(Participant(tablet: tablet), at: index) }
    return index
  }

  subscript(tablet: TabletID) -> Participant? { index(of: tablet).map { all[$0] } }

  func contains(_ tablet: TabletID) -> Bool { index(of: tablet) != nil }

  func epoch(in tablet: TabletID) -> UInt64? { index(of: tablet).flatMap { all[$0].epoch } }

  func hasRows(of relation: TableID) -> Bool { all.contains { $0.relations[relation] != nil } }

  // MARK: Statements

  /// Comes before a request that may lock or write rows of a relation.
  mutating func touch(_ relation: TableID, writes: Bool, in tablet: TabletDescriptor) {
    let index = join(tablet)
    all[index].touch(relation, writes: writes)
  }

  /// The same for a tablet that is a participant.
  mutating func touch(_ relation: TableID, writes: Bool, in tablet: TabletID) {
    guard let index = index(of: tablet) else { preconditionFailure("tablet \(tablet) is no participant") }
    all[index].touch(relation, writes: writes)
  }

  /// Comes before the first request to the catalog's tablet.
  mutating func add(catalog tablet: TabletDescriptor) {
    let index = join(tablet)
    precondition(all[index].epoch == nil, "the catalog's leader knows the transaction already")
    all[index].tablet = tablet
  }

  /// Adds what a request has to name of the earlier ones to its tablet.
  func address(_ context: inout TransactionContext, to tablet: TabletID) {
    guard let index = index(of: tablet) else { return }
    context.epoch = all[index].epoch
    context.lastKept = all[index].lastKept
    context.knownSplit = all[index].splits.last
  }

  /// Notes the answer to a statement. It ran before all splits that its request did not know, so it counts in their tablets, too.
  /// - Returns: false where a tablet has answered with another epoch before.
  mutating func note(_ done: MutateAnswer, to context: TransactionContext, in tablet: TabletID) -> Bool {
    guard let index = index(of: tablet) else { return true }
    guard all[index].epoch == nil || all[index].epoch == done.epoch else { return false }
    all[index].epoch = done.epoch
    all[index].lastKept = max(all[index].lastKept, context.statement)
    all[index].grow(pendingBytes: done.pendingBytes, locksRows: done.locksRows, contenderCount: done.contenderCount)
    for child in all[index].splits where child > context.knownSplit ?? tablet {
      var unaware = context
      unaware.knownSplit = nil
      guard note(done, to: unaware, in: child) else { return false }
    }
    return true
  }

  /// Adds what a home has done in a tablet that is a participant.
  mutating func add(_ part: Footprint.Part) {
    guard let index = index(of: part.lentParticipant.tablet) else { return }
    all[index].epoch = all[index].epoch ?? part.lentParticipant.epoch
    all[index].lastKept = part.lentParticipant.lastKept
    all[index].grow(pendingBytes: part.pendingBytes, locksRows: part.locksRows, contenderCount: part.contenderCount)
    for (relation, writes) in part.relations { all[index].touch(relation, writes: writes) }
  }

  /// The rows that it has of some relations belong to others, too.
  mutating func inheritRows(_ heirs: [TableID: TableID]) {
    for index in all.indices {
      let relations = all[index].relations
      for (old, new) in heirs {
        if let writes = relations[old] { all[index].touch(new, writes: writes) }
      }
    }
  }

  mutating func rollBack(to statement: UInt32) {
    for index in all.indices { all[index].lastKept = min(all[index].lastKept, statement) }
  }

  // MARK: Splits and merges

  /// The leader has reported all splits that this descriptor reflects.
  mutating func confirm(_ tablet: TabletDescriptor) {
    if let index = index(of: tablet.id) { all[index].tablet = tablet }
  }

  /// A participant, and those that came of it by splits after a known one.
  func parts(of tablet: TabletID, since known: TabletID?) -> [Participant] {
    guard let participant = self[tablet] else { return [] }
    return [participant] + participant.splits.filter { $0 > known ?? tablet }.flatMap { parts(of: $0, since: nil) }
  }

  /// Copies a participant for each new tablet. Its leader has refused all statements since the split, so the participant is as
  /// it was then, but for answers that are on their way.
  /// - Parameter descriptor: for a tablet that is no participant yet.
  /// - Returns: false where a new tablet has begun the transaction anew.
  mutating func divide(_ tablet: TabletID, as descriptor: TabletDescriptor? = nil, among children: [TabletID]) -> Bool {
    if let descriptor { join(descriptor) }
    for child in children {
      guard let whole = self[tablet], child > whole.splits.last ?? tablet else { continue }
      // A statement may have listed it already, and asks the old tablet before it goes there.
      var descriptor = self[child]?.tablet ?? whole.tablet
      descriptor.id = child
      descriptor.parent = tablet
      // The catalog may not name it yet. With this end it counts as reshaped, so that it is asked for splits of its own.
      descriptor.upper = KeyRange.everything.upper
      let index = join(descriptor)
      all[index].tablet = descriptor
      all[index].splits.insert(child, at: 0)
      for heir in parts(of: child, since: nil) {
        guard heir.epoch == nil else { return false }
        all[place(for: heir.tablet.id)].inherit(from: whole)
      }
      all[place(for: tablet)].splits.append(child)
    }
    return true
  }
}
