import Coding
import Keys
import Schema
import Storage

/// One write of a row among the writes of its transaction. Streams of changes send these in their order.
///
/// A *record* lists steps of one document, newest first. Each is its row (0 for that of the version or intent that has the record,
/// 1 for a deletion, or 2 and the packed row), then its flags, transaction, number and place, and the new key if it has one.
package struct RowStep: Hashable, Sendable {
  /// The start of its transaction, as a hybrid time. A write outside of transactions has a number from its request id.
  package var transaction: UInt64
  /// Ascends within the transaction. Rows that were written together have the same.
  package var number: UInt32
  /// Of a new row among those that were written together.
  package var place: UInt32 = 0
  /// Whether no statement has asked for it, as where a new column is filled.
  package var isInternal = false
  /// Set where the row leaves for this key.
  package var newKey: [UInt8]?
  /// Whether the row has come from another key.
  package var isArrival = false

  package init(transaction: UInt64, number: UInt32) {
    self.transaction = transaction
    self.number = number
  }

  /// For a `DocumentWrite` that is this step.
  package var record: [UInt8] {
    var writer = ByteWriter(reservingCapacity: 24)
    writer.write(UInt8(0))
    writer.write(UInt8(isInternal ? 1 : 0) | (newKey == nil ? 0 : 2) | (isArrival ? 4 : 0))
    writer.writeFixed(transaction)
    writer.writeVarint(UInt64(number))
    writer.writeVarint(UInt64(place))
    if let newKey { writer.write(newKey) }
    return writer.bytes
  }

  /// The steps of a record with their rows. The row of a deletion is empty.
  /// - Parameter own: the row of the version that has the record.
  package static func all(in record: [UInt8], own: ArraySlice<UInt8>) throws(CodingError)
    -> [(step: RowStep, row: ArraySlice<UInt8>)]
  {
    var reader = ByteReader(record)
    var all: [(step: RowStep, row: ArraySlice<UInt8>)] = []
    while !reader.isAtEnd {
      let form = try reader.readByte()
      guard form <= 2 else { throw .malformed(what: "row of a step") }
      let row = form == 0 ? own : form == 1 ? [] : try reader.readBytes()[...]
      let flags = try reader.readByte()
      var step = RowStep(transaction: try reader.readFixed(), number: try reader.readNarrow())
      step.place = try reader.readNarrow()
      step.isInternal = flags & 1 != 0
      step.newKey = flags & 2 == 0 ? nil : try reader.readBytes()
      step.isArrival = flags & 4 != 0
      all.append((step, row))
    }
    return all
  }
}

extension DocumentWrite {
  /// Its record of steps with its own row in it, for a version that has a later row.
  package var replacedSteps: [UInt8] {
    guard let steps else { return [] }
    var writer = ByteWriter()
    writer.write(UInt8(packedRow == nil ? 1 : 2))
    if let packedRow { writer.write(packedRow) }
    return writer.bytes + steps.dropFirst()
  }
}

extension WriteBatch {
  /// Puts a record of steps behind the version of its commit. That version has `VersionedKey.writeIDOverSteps`, so it hides the
  /// record from every read, and compactions drop the record with the rest of the history.
  mutating func put(steps: [UInt8], of document: [UInt8], time: HybridTime, writeID: UInt32) {
    precondition(writeID < VersionedKey.writeIDOverSteps, "a record of steps would hide its row")
    putVersion(.regular, of: document.span, time: time, writeID: writeID, tag: VersionTag.steps, body: steps.span)
  }
}
