import Coding
import Keys
import Schema
import Storage

/// Intents in the bytes that the log has of them. A replica puts them into its store without an allocation for each.
///
/// Each is its statement as a varint, the strength of its lock, and a `DocumentWrite`.
package struct PackedIntents: Hashable, Sendable {
  private var bytes: [UInt8]
  package private(set) var tally = WriteTally()

  package init(_ intents: [IntentWrite]) {
    var writer = ByteWriter(reservingCapacity: intents.indices.reduce(0) { $0 + intents[$1].document.byteCount + 8 })
    for intent in intents {
      writer.writeVarint(UInt64(intent.statement))
      writer.write(intent.strength.rawValue)
      writer.write(intent.document)
      tally.add(intent.document)
    }
    bytes = writer.bytes
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    let count = try reader.readCount(minimumSize: 4)
    let start = reader.position
    for _ in 0..<count {
      let intent = try Places(from: &reader)
      tally.add(byteCount: intent.document.byteCount, isDeletion: intent.row == nil)
    }
    bytes = Array(reader.bytes[start..<reader.position])
  }

  package func write(to writer: inout ByteWriter) {
    writer.writeCount(tally.count)
    writer.writeRaw(bytes)
  }

  package var unpacked: [IntentWrite] {
    var all: [IntentWrite] = []
    visit { intent in
      let document = intent.document.write(in: bytes)
      all.append(IntentWrite(statement: intent.statement, strength: intent.strength, document: document))
    }
    return all
  }

  /// The least and the greatest document key.
  package var extremes: (first: [UInt8], last: [UInt8])? {
    var found: (first: Range<Int>, last: Range<Int>)?
    visit { intent in
      let (first, last) = found ?? (intent.key, intent.key)
      found = (isLess(intent.key, first) ? intent.key : first, isLess(last, intent.key) ? intent.key : last)
    }
    return found.map { (Array(bytes[$0.first]), Array(bytes[$0.last])) }
  }

  private func isLess(_ key: Range<Int>, _ other: Range<Int>) -> Bool {
    let all = bytes.span
    return all.extracting(key).isBefore(all.extracting(other))
  }

  /// Puts them as those of the transaction with this mark.
  package func put(into batch: inout WriteBatch, mark: HybridTime) {
    batch.reserve(count: tally.count, byteCount: tally.byteCount + tally.count * (VersionedKey.suffixByteCount + 3))
    visit { intent in
      let all = bytes.span
      if intent.document.steps != nil {
        return batch.putVersion(
          .intents, of: all.extracting(intent.key), time: mark, writeID: intent.statement, tag: VersionTag.steps,
          body: all.extracting(intent.key.upperBound..<intent.end), lead: intent.strength.rawValue)
      }
      batch.putVersion(
        .intents, of: all.extracting(intent.key), time: mark, writeID: intent.statement,
        row: all.extracting(intent.row ?? 0..<0), isDeletion: intent.row == nil, fate: intent.document.fate,
        lead: intent.strength.rawValue)
    }
  }

  @inline(__always) private func visit(_ body: (Places) -> Void) {
    var reader = ByteReader(bytes)
    while !reader.isAtEnd {
      do { body(try Places(from: &reader)) } catch { preconditionFailure("intents were checked, and are \(error)") }
    }
  }

  /// One intent, with the places of its key and row among a reader's bytes.
  private struct Places {
    let statement: UInt32
    let strength: RowLockStrength
    let document: DocumentPlaces
    let end: Int

    var key: Range<Int> { document.key }
    var row: Range<Int>? { document.row }

    @inline(__always) init(from reader: inout ByteReader) throws(CodingError) {
      statement = UInt32(try reader.readEntryCount())
      guard let strength = RowLockStrength(rawValue: try reader.readByte()) else {
        throw .malformed(what: "lock strength of an intent")
      }
      self.strength = strength
      document = try reader.skipDocumentWrite()
      end = reader.position
    }
  }
}
