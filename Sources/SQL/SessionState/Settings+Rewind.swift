extension Settings {
  /// As `restore`, before the same statements run again. A rollback leaves the client's new names known, with empty values. The second run
  /// must find them unknown, as the first one did.
  package mutating func rewind(to earlier: Settings) {
    restore(earlier)
    guard bytes != earlier.bytes else { return }
    let made = unusualValues.filter { (try? earlier.value($0.name)) == nil }
    adopt([:], inPlaceOf: Dictionary(made) { first, _ in first })
  }
}
