import Keys
import Schema
import Synchronization
import Values

extension IndexModels {
  /// Reads the models that the node does not remember.
  /// - Parameter catalog: remembers them, and has the relation; nil where a transaction may still write them.
  /// - Parameter seesAll: whether `read` sees all that is committed, so that a model which it misses does not exist.
  package init(
    of index: IndexDescriptor, in relation: TableDescriptor, partitions: [Int16], keptBy catalog: CatalogSnapshot?,
    seesAll: Bool, read: (TableRead) async throws(SQLError) -> [Row]
  ) async throws(SQLError) {
    self.init()
    guard let method = index.nearest else { return }
    // A build writes its models while the index takes no entries. The catalog is another one by the time that it does.
    let isSettled = catalog?.tables[relation.id]?.version == relation.version && index.state.addsEntries
    let kept = isSettled ? catalog?.derived.value(for: relation.id) { KeptModels() } : nil
    if let kept { self = kept.models.withLock { $0 } }
    let missing = partitions.filter { known[$0] == nil }
    let range = TermRange(first: [Self.mark], last: [Self.mark, 0xff, 0xff])
    guard let selection = try relation.entries(withTermsIn: [range], behind: missing.map(index.prefix)) else { return }
    let places = Array(0...index.leadingKeyCount) + [relation.columns.count - 1]
    var parts: [Int16: [(term: IndexTerm, bytes: [UInt8])]] = [:]
    for entry in try await read(relation.read(places, of: selection, where: nil)) {
      let (term, bytes) = (try entry[index.leadingKeyCount].byteArray(), try entry[places.count - 1].byteArray())
      parts[index.partition(in: entry), default: []].append((term, bytes))
    }
    for number in missing {
      let bytes = parts[number]?.sorted { KeyRange.isLess($0.term, $1.term) }.flatMap(\.bytes)
      let model = try bytes.map { bytes throws(SQLError) in try method.model(from: bytes) }
      set(model, ofPartition: number)
      if seesAll || model != nil { kept?.models.withLock { $0.set(model, ofPartition: number) } }
    }
  }
}

private final class KeptModels: Sendable {
  let models = Mutex(IndexModels())
}
