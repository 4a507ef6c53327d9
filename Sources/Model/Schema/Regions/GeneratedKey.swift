import Expressions
import Keys

/// A column of a unique index whose default yields a value that no row has. Such a value needs no look into other regions.
package struct GeneratedKey: Sendable {
  package let index: TableID
  package let position: Int
  /// Nil for a random UUID.
  package let sequence: TableID?

  /// Nil where no column of the index has such a default.
  package init?(_ index: IndexDescriptor, of table: TableDescriptor) {
    guard index.isUnique else { return nil }
    for position in index.keys.compactMap(\.column) {
      let value = table.columns[position].defaultValue
      var isRandom = false
      if case .expression(let expression, _)? = value { isRandom = expression.isRandomUUID }
      guard isRandom || value?.sequence != nil && [.int2, .int4, .int8].contains(table.columns[position].type.kind)
      else { continue }
      self.index = index.relation
      self.position = position
      sequence = value?.sequence
      return
    }
    return nil
  }

  /// What the rule of a regional table lists once the sequence has its mark.
  package var numbered: RegionalRule.NumberedKey? {
    sequence.map { RegionalRule.NumberedKey(index: index, position: position, sequence: $0) }
  }
}

extension TableDescriptor {
  /// Those on which a writer of a regional table can rely.
  package var generatedKeys: [GeneratedKey] {
    guard let rule = regionalRule else { return [] }
    return indexes.compactMap { GeneratedKey($0, of: self) }.filter {
      $0.numbered.map(rule.numberedKeys.contains) ?? true
    }
  }

  /// Whether an insert that leaves the defaults to the server has to compare the values of a global key with other partitions.
  package func probes(_ index: IndexDescriptor) -> Bool {
    let isLocal = decidesRegion(index) && (parentKey == nil || regionalRule?.alignedFrom != nil)
    return !isLocal && !generatedKeys.contains { $0.index == index.relation }
  }
}

extension Expression {
  /// Whether it calls `gen_random_uuid` or `uuid_generate_v4`.
  package var isRandomUUID: Bool {
    guard case .call(let function, _, _) = withoutRecord else { return false }
    return function == .randomID || Self.randomUUIDs.contains(function)
  }

  private static let randomUUIDs = FunctionCatalog.functions(named: "gen_random_uuid").map(\.id)
}

extension FunctionID {
  /// `uuid_generate_v4`.
  package static let randomID = FunctionID(15_903)
}
