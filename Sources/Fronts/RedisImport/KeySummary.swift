import Crypto
import Foundation
import RedisFiles

/// What a comparison needs of a key or a library.
struct KeySummary {
  private struct Field: Equatable {
    let expiry: Int
    let digest: Data
  }

  let digest: Data
  let expiry: Int?
  /// Of a stream's groups. Redis 7.0 does not replicate them, so they stay out of the digest, and can be copied alone.
  private var readCounts: [Int?] = []
  /// The fields of a hash that expire. They stay out of the digest, since each counts only until its time.
  private var fields: [Bytes: Field] = [:]
  /// The last millisecond of the key. A hash ends with its last field.
  private(set) var end: Int

  /// - Parameter value: in its canonical form; nil for a library.
  init(_ value: RDBValue?, expiry: Int?) {
    self.expiry = expiry
    end = expiry ?? .max
    var value = value
    if case .stream(var stream) = value {
      for place in stream.groups.indices { readCounts.append(stream.groups[place].readCount.take()) }
      value = .stream(stream)
    }
    if case .hash(let names, let values, let expiries) = value, let latest = expiries.values.max() {
      var lasting: [Int] = []
      for (place, name) in names.enumerated() {
        fields[name] = expiries[name].map { Field(expiry: $0, digest: Data(Digest.sha256(values[place]))) }
        if expiries[name] == nil { lasting.append(place) }
      }
      if lasting.isEmpty { end = min(end, latest) }
      value = .hash(fields: lasting.map { names[$0] }, values: lasting.map { values[$0] })
    }
    let writer = RDBWriter()
    if let value { writer.add(value) }
    digest = Data(Digest.sha256(writer.take()))
  }

  func isAlive(at time: Int) -> Bool { end >= time }

  /// The last millisecond of a field.
  func end(of field: Bytes) -> Int { min(end, fields[field]?.expiry ?? .max) }

  func equals(_ other: KeySummary, at time: Int) -> Bool {
    digest == other.digest && expiry == other.expiry && readCounts == other.readCounts
      && fields.filter { $0.value.expiry >= time } == other.fields.filter { $0.value.expiry >= time }
  }
}
