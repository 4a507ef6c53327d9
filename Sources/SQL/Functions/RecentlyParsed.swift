import Glibc
import Values

/// What each thread has last parsed from held bytes. A scan gives a function the same `tsquery` or `jsonpath` for each row, also where
/// that comes from a join and is no constant.
///
/// Each thread has values of its own, so there is no lock, and a value may change while it is used. It must not outlive the call.
struct RecentlyParsed<Value: AnyObject>: Sendable {
  private final class Shelf {
    var entries: [(held: [UInt8], value: Value)] = []
    var oldest = 0
  }

  private let key: pthread_key_t
  private static var entriesMax: Int { 8 }
  private static var heldBytesMax: Int { 16 << 10 }

  init() { key = keyOfObjects() }

  func value(of held: [UInt8], parse: ([UInt8]) throws(SQLError) -> Value) throws(SQLError) -> Value {
    guard held.count <= Self.heldBytesMax else { return try parse(held) }
    let shelf = ownShelf
    for entry in shelf.entries where entry.held.count == held.count && memcmp(entry.held, held, held.count) == 0 {
      return entry.value
    }
    let value = try parse(held)
    if shelf.entries.count < Self.entriesMax {
      shelf.entries.append((held, value))
    } else {
      shelf.entries[shelf.oldest] = (held, value)
      shelf.oldest = (shelf.oldest + 1) % Self.entriesMax
    }
    return value
  }

  private var ownShelf: Shelf {
    if let known = pthread_getspecific(key) { return Unmanaged<Shelf>.fromOpaque(known).takeUnretainedValue() }
    let shelf = Shelf()
    pthread_setspecific(key, Unmanaged.passRetained(shelf).toOpaque())
    return shelf
  }
}

/// A thread releases its object when it ends.
private func keyOfObjects() -> pthread_key_t {
  var key = pthread_key_t()
  let status = pthread_key_create(&key) { if let object = $0 { Unmanaged<AnyObject>.fromOpaque(object).release() } }
  precondition(status == 0, "pthread_key_create failed with \(status)")
  return key
}
