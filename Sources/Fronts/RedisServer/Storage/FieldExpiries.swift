/// What the head of a hash knows of its fields that expire. Times are milliseconds since the Unix epoch.
///
/// Such a field has its last millisecond in its own row, and an *entry*: an ordered member with that time and the field's name.
/// An expired field keeps both rows, and counts in the head's size, until a write or the sweeper deletes it.
struct FieldExpiries {
  /// Of the fields that have an expiry, also a past one.
  var count: Int
  /// No field expires before it. It may lag behind.
  var floor: Int
  /// The greatest expiry of a field.
  var latest: Int
  /// The time by which a command judges the fields. A script's clock stands still, so this one may be later.
  var now: Int

  /// Redis's limit, in the year 4199.
  static var timeMax: Int { 1 << 46 - 1 }

  var mayHaveExpired: Bool { floor < now }

  func hasExpired(_ field: Member) -> Bool { field.expiry ?? .max < now }

  /// The ids of the entries, through a time.
  func entries(through time: Int) -> Range<Member.ID> { .from(Member.id(at: floor), before: Member.id(at: time + 1)) }

  static func entry(of field: Member) -> Member? { field.expiry.map { Member(id: Member.id(at: $0, field.name)) } }
}
