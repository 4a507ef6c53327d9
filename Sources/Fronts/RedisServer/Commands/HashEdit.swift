/// A command's changes to some fields of a hash. It reads them first, and `save` writes them with their `FieldExpiries`.
///
/// It also deletes a few fields that have expired, so that those do not pile up in a busy hash.
struct HashEdit {
  private struct Slot {
    /// The field's row, also if it has expired.
    let stored: Member?
    let id: Bytes
    var field: Member?
    var isChanged = false
  }

  private var head: Head
  private let space: Keyspace
  private var slots: [Slot] = []
  /// For each name that the command has given. A name may occur twice.
  private var slotPlaces: [Int] = []
  private var events: [String] = []
  private var hasRaisedFloor = false
  /// Of the expired fields that `save` deletes.
  private(set) var expiredCount = 0

  /// The time by which the fields expire.
  var now: Int { head.fields?.now ?? space.now }
  var places: Range<Int> { slotPlaces.indices }

  init(_ head: Head, fields names: [Bytes], expiredMax: Int = 16, in space: Keyspace) throws {
    self.head = head
    self.space = space
    var ids: [Bytes] = []
    var known: [Bytes: Int] = [:]
    for name in names {
      let place = known[name] ?? ids.count
      slotPlaces.append(place)
      guard place == ids.count else { continue }
      if names.count > 1 || head.fields != nil { known[name] = place }
      ids.append(try Member.id(named: name))
    }
    for (id, stored) in zip(ids, try space.members(ids, of: head)) { try add(stored, at: id) }
    for entry in try expiredEntries(limit: expiredMax) where known[entry.name] == nil {
      let id = try Member.id(named: entry.name)
      try add(Member(id: id, expiry: entry.order), at: id)
    }
  }

  private mutating func add(_ stored: Member?, at id: Bytes) throws {
    let hasExpired = try stored.map { try !space.isAlive($0, in: head) } ?? false
    slots.append(Slot(stored: stored, id: id, field: hasExpired ? nil : stored, isChanged: hasExpired))
    if hasExpired { expiredCount += 1 }
  }

  /// Also raises the floor to the first entry behind them.
  private mutating func expiredEntries(limit: Int) throws -> [Member] {
    guard let fields = head.fields, fields.mayHaveExpired else { return [] }
    let start = (entries: [Member](), floor: fields.latest)
    let found = try space.walk(fields.entries(through: fields.latest), of: head, expecting: limit + 1, start) {
      found, entry in
      found.floor = entry.order
      guard entry.order < fields.now, found.entries.count < limit else { return false }
      found.entries.append(entry)
      return true
    }
    head.fields?.floor = found.floor
    hasRaisedFloor = found.floor > fields.floor
    return found.entries
  }

  // MARK: Fields, by the places of their names

  subscript(place: Int) -> Member? { slots[slotPlaces[place]].field }

  /// - Parameter event: the keyspace event that tells it.
  mutating func set(_ place: Int, to value: Bytes, expiry: Int?, event: String) {
    let position = self[place]?.position ?? head.position
    if self[place] == nil { head.position += 1 }
    replace(place, by: Member(id: slots[slotPlaces[place]].id, value: value, position: position, expiry: expiry), event)
  }

  /// Gives a field that exists another expiry. One that is not in the future deletes it.
  mutating func expire(_ place: Int, at time: Int?) {
    guard var field = self[place] else { return }
    if let time, time <= now { return delete(place) }
    field.expiry = time
    replace(place, by: field, time == nil ? "hpersist" : "hexpire")
  }

  mutating func delete(_ place: Int) { if self[place] != nil { replace(place, by: nil, "hdel") } }

  private mutating func replace(_ place: Int, by field: Member?, _ event: String) {
    slots[slotPlaces[place]].field = field
    slots[slotPlaces[place]].isChanged = true
    if !events.contains(event) { events.append(event) }
  }

  // MARK: Saving

  func save() throws {
    let changes = slots.filter(\.isChanged)
    guard !changes.isEmpty else {
      if hasRaisedFloor { try space.stamp(head) }
      return
    }
    var head = head
    head.fields = try expiries(after: changes)
    for change in changes {
      head.size += (change.field == nil ? 0 : 1) - (change.stored == nil ? 0 : 1)
      if let field = change.field {
        try space.put(field, in: head)
      } else if change.stored != nil {
        try space.delete(change.id, from: head)
      }
      guard change.field?.expiry != change.stored?.expiry else { continue }
      if let entry = change.stored.flatMap(FieldExpiries.entry) { try space.delete(entry.id, from: head) }
      if let entry = change.field.flatMap(FieldExpiries.entry) { try space.put(entry, in: head) }
    }
    for event in (expiredCount > 0 ? ["hexpired"] : []) + events { space.notify(event, head) }
    let hasOnlyExpired = head.fields.map { $0.count == head.size && $0.latest < now } ?? false
    guard head.size == 0 || hasOnlyExpired else { return space.save(head) }
    if !head.isNew { space.remove(head) }
    space.events.append(KeyEvent("del", head, class: "g"))
  }

  private func expiries(after changes: [Slot]) throws -> FieldExpiries? {
    let removed = changes.compactMap { $0.stored.flatMap(FieldExpiries.entry) }
    let added = changes.compactMap { $0.field?.expiry }
    guard var fields = head.fields, fields.count > removed.count else {
      guard let first = added.min(), let last = added.max() else { return nil }
      return FieldExpiries(count: added.count, floor: first, latest: last, now: now)
    }
    let last = added.max() ?? 0
    if last < fields.latest, removed.contains(where: { $0.order == fields.latest }) {
      let gone = Set(removed.map(\.id))
      let ids = fields.entries(through: fields.latest)
      fields.latest = try space.walk(ids, of: head, isBackward: true, expecting: gone.count + 1, 0) { latest, entry in
        if !gone.contains(entry.id) { latest = entry.order }
        return latest == 0
      }
    }
    fields.count += added.count - removed.count
    fields.floor = min(fields.floor, added.min() ?? .max)
    fields.latest = max(fields.latest, last)
    return fields
  }
}
