import Coding
import Crypto
import Storage
import Synchronization
import WriteAheadLog

/// The keys that stores and log use now.
///
/// An encrypted record of the log is the key's id (8), a random first counter block (16), and the body in AES-256-CTR.
package final class FileKeys: LogCipher {
  private struct LogKeys {
    var all: [UInt64: [UInt8]] = [:]
    var current: UInt64 = 0
  }

  private static let recordHeadByteCount = 8 + Cipher.counterByteCount

  /// For the engine.
  package let storeFiles = StoreFiles.encrypted()
  private let log = Mutex(LogKeys())

  package init() {}

  /// For scratch copies of data directories. What a program adds to them gets a key that ends with the process.
  /// - Returns: nil where no directory is encrypted.
  package static func forReading(_ rings: [KeyRing]) -> FileKeys? {
    guard !rings.isEmpty else { return nil }
    let (keys, own) = (FileKeys(), KeyRing(now: 0))
    keys.use(rings.reduce(own.secrets) { $0.merging($1.secrets) { first, _ in first } }, current: own.newestID)
    return keys
  }

  /// - Parameter current: the key of what is written from now on; 0 for none.
  package func use(_ secrets: [UInt64: [UInt8]], current: UInt64) {
    storeFiles.use(secrets, current: current)
    let keys = LogKeys(all: secrets.mapValues { Digest.hmac(key: $0, "log".utf8) }, current: current)
    log.withLock { $0 = keys }
  }

  package func encrypt(_ body: [UInt8]) -> [UInt8]? {
    let (id, key) = log.withLock { ($0.current, $0.all[$0.current]) }
    guard let key else { return nil }
    let counter = Cipher.randomBytes(Cipher.counterByteCount)
    var record: [UInt8] = []
    record.reserveCapacity(Self.recordHeadByteCount + body.count)
    withUnsafeBytes(of: id.littleEndian) { record.append(contentsOf: $0) }
    record.append(contentsOf: counter)
    record.append(contentsOf: body)
    Cipher.apply(key: key, counter: counter, to: &record, from: Self.recordHeadByteCount)
    return record
  }

  package func decrypt(_ record: ArraySlice<UInt8>) -> [UInt8]? {
    let head = Array(record.prefix(Self.recordHeadByteCount))
    guard head.count == Self.recordHeadByteCount, let id = try? FullWidth<UInt64>(decodingStartOf: head).value,
      let key = log.withLock({ $0.all[id] })
    else { return nil }
    let counter = Array(head.suffix(Cipher.counterByteCount))
    var body = Array(record.dropFirst(Self.recordHeadByteCount))
    Cipher.apply(key: key, counter: counter, to: &body)
    return body
  }
}
