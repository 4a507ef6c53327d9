import Executor
import Keys
import Schema
import Values

/// The descriptors of one transaction, with the bytes that it has read ahead or has yet to write.
final class OpenLargeObjects {
  /// What a descriptor without `INV_WRITE` reads: the object as it was at `lo_open`.
  final class Snapshot {
    let object: LargeObject
    /// Gives the transaction the snapshot of that moment back, and holds its history.
    let resume: @Sendable () -> Void
    /// The transaction's own writes of that moment.
    let mark: SavepointMark

    init(
      of object: LargeObject, resume: @escaping @Sendable () -> Void, mark: SavepointMark
    ) {
      self.object = object
      self.resume = resume
      self.mark = mark
    }
  }

  struct Descriptor {
    let id: UInt32
    /// Nil where it may write. It then reads the newest bytes.
    let snapshot: Snapshot?
    /// How many of the transaction's savepoints are older.
    var depth: Int
    var position: Int64 = 0
    /// Whether it has written, and so has locked its object.
    var hasWritten = false
  }

  /// Bytes of an object from an offset on.
  struct Run {
    let offset: Int64
    var bytes: [UInt8]

    var end: Int64 { offset + Int64(bytes.count) }
  }

  /// By their numbers.
  var descriptors: [Descriptor?] = []
  /// Only consecutive FunctionCall messages leave these. Any other work of the transaction stores them first.
  var unwritten: (id: UInt32, run: Run)?
  /// One for all descriptors, so that their number does not bound the memory.
  var readAhead: (snapshot: Snapshot, run: Run)?

  /// PostgreSQL has no limit. A client that reaches this one forgets `lo_close`.
  private static let descriptorsMax = 1_000_000
  /// No descriptor before this one is free.
  private var firstFree = 0

  func descriptor(_ number: Int32) throws(SQLError) -> Descriptor {
    guard descriptors.indices.contains(Int(number)), let descriptor = descriptors[Int(number)] else {
      throw SQLError(.undefinedObject, "invalid large-object descriptor: \(number)")
    }
    return descriptor
  }

  /// - Returns: its number, the lowest that is free.
  func add(_ descriptor: Descriptor) throws(SQLError) -> Int32 {
    let number = descriptors[firstFree...].firstIndex { $0 == nil } ?? descriptors.count
    guard number < Self.descriptorsMax else {
      throw SQLError("54000", "a transaction can have at most \(Self.descriptorsMax) open large objects")
    }
    if number == descriptors.count { descriptors.append(descriptor) } else { descriptors[number] = descriptor }
    firstFree = number + 1
    return Int32(number)
  }

  func close(_ number: Int) {
    descriptors[number] = nil
    firstFree = min(firstFree, number)
  }

  func close(where isMeant: (Descriptor) -> Bool) {
    for number in descriptors.indices where descriptors[number].map(isMeant) == true { close(number) }
  }

  /// Before a statement runs again.
  func restore(_ earlier: [Descriptor?]) {
    descriptors = earlier
    firstFree = 0
  }

  func release(savepoint index: Int) {
    for number in descriptors.indices where descriptors[number]?.depth ?? 0 > index {
      descriptors[number]?.depth = index
    }
  }

  /// As in PostgreSQL, older descriptors keep their positions.
  func rollBack(toSavepoint index: Int) {
    unwritten = nil
    close { $0.depth > index }
  }
}
