import Coding
import Keys
import Operations
import Schema
import Tablet
import Values

/// What a statement has added to a borrowed transaction. The gateway needs it to commit or to roll back.
struct Footprint: Sendable {
  struct Part {
    var stake: Loan.Stake
    /// With those that the home has learned of.
    var splits: [TabletID]
    var pendingBytes: Int
    var locksRows: Bool
    var contenderCount: Int
    var relations: [TableID: Bool]
  }

  /// A read of a serializable transaction.
  private struct Read {
    var tablet: TabletID
    var whole: KeyRange
    var selection: KeySelection
  }

  /// The last one that the home has begun.
  private let statement: UInt32
  let parts: [Part]
  private let written: [TableID: UInt32]
  let storages: [TableID: StorageID]
  private let reads: [Read]
  private let readPartitions: [TableID: Set<StorageID>]

  init(of state: borrowing GatewayTransaction.State) {
    statement = state.statements.last
    parts = state.participants.all.map {
      Part(
        stake: Loan.Stake($0), splits: $0.splits, pendingBytes: $0.pendingBytes, locksRows: $0.locksRows,
        contenderCount: $0.contenderCount,
        relations: Dictionary(uniqueKeysWithValues: $0.relations.map { ($0, $1) }))
    }
    written = Dictionary(uniqueKeysWithValues: state.relations.writtenVersions.map { ($0.relation, $0.version) })
    storages = state.relations.storages
    reads = state.reads.byTablet.sorted { $0.key < $1.key }.flatMap { tablet, reads in
      reads.entries.map { Read(tablet: tablet, whole: $0.whole, selection: $0.selection) }
    }
    readPartitions = state.reads.partitions
  }

  /// Adds it to the lender's state.
  /// - Parameter descriptor: a tablet as it was before the splits that the home has not learned of.
  /// - Returns: false where a tablet is unknown here, or a table was emptied meanwhile. No statement of the loan counts then.
  func add(to state: inout GatewayTransaction.State, after loan: Loan, descriptor: (TabletID) -> TabletDescriptor?)
    -> Bool
  {
    // A new tablet comes behind the one that it was split from, and inherits what the earlier statements have there.
    for part in parts {
      let id = part.stake.tablet
      let isNew = !state.participants.contains(id)
      let tablet = isNew ? descriptor(id) : nil
      guard !isNew || tablet != nil, state.participants.divide(id, as: tablet, among: part.splits) else { return false }
    }
    guard (loan.statement...loan.statements.upperBound).contains(statement),
      storages.allSatisfy({ state.relations.storage(of: $0.key) ?? $0.value == $0.value })
    else { return false }
    let first = loan.statements.lowerBound
    state.statements.reclaim(after: max(statement, first))
    for part in parts {
      state.participants.add(part)
      for (relation, writes) in part.relations { state.relations.note(using: relation, writes: writes, by: first) }
    }
    for (table, version) in written {
      state.relations.note(writing: table, version: version, in: nil, by: first...state.statements.last)
    }
    for (table, storage) in storages { state.relations.note(storage, of: table) }
    for read in reads { state.reads.add(read.selection, within: read.whole, in: read.tablet) }
    state.reads.add(partitions: readPartitions)
    return true
  }

  func write(to writer: inout ByteWriter) {
    writer.writeVarint(UInt64(statement))
    writer.writeArray(parts) { writer, part in
      part.stake.write(to: &writer)
      writer.writeArray(part.splits) { $0.writeVarint($1.rawValue) }
      writer.writeCount(part.pendingBytes)
      writer.write(part.locksRows)
      writer.writeCount(part.contenderCount)
      writer.writeByTable(part.relations) { $0.write($1) }
    }
    writer.writeByTable(written) { $0.writeVarint(UInt64($1)) }
    writer.writeByTable(storages) { $0.write($1) }
    writer.writeArray(reads) { writer, read in
      writer.writeVarint(read.tablet.rawValue)
      writer.write(read.whole)
      writer.write(read.selection)
    }
    writer.writeByTable(readPartitions) { writer, storages in
      writer.writeArray(storages.sorted()) { $0.write($1) }
    }
  }

  init(from reader: inout ByteReader) throws(CodingError) {
    statement = try reader.readNarrow()
    parts = try reader.readArray { reader throws(CodingError) in
      Part(
        stake: try Loan.Stake(from: &reader),
        splits: try reader.readArray { reader throws(CodingError) in TabletID(try reader.readVarint()) },
        pendingBytes: try reader.readNarrow(), locksRows: try reader.readBool(),
        contenderCount: try reader.readNarrow(),
        relations: try reader.readByTable { reader throws(CodingError) in try reader.readBool() })
    }
    written = try reader.readByTable { reader throws(CodingError) in try reader.readNarrow() }
    storages = try reader.readByTable { reader throws(CodingError) in try reader.readStorageID() }
    reads = try reader.readArray { reader throws(CodingError) in
      Read(
        tablet: TabletID(try reader.readVarint()), whole: try reader.readKeyRange(),
        selection: try reader.readKeySelection())
    }
    readPartitions = try reader.readByTable { reader throws(CodingError) in
      Set(try reader.readArray { reader throws(CodingError) in try reader.readStorageID() })
    }
  }
}
