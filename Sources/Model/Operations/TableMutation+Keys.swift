import Expressions
import Keys
import Schema

extension TableMutation {
  /// The same, for just these rows: of those that were found and locked.
  package func restricted(to keys: [[UInt8]]) -> TableMutation {
    var restricted = self
    switch mutation {
    case .insert: break
    case .update(_, let filter, let assignments):
      restricted.mutation = .update(.points(keys), filter: filter, assignments)
    case .delete(_, let filter): restricted.mutation = .delete(.points(keys), filter: filter)
    }
    return restricted
  }

  /// A search for those of some rows that it may change. The costly parts of its condition count as true.
  package func cheapSearch(among keys: [[UInt8]]) -> TableMutation {
    let cheap = filter?.conjuncts.filter(\.isCheap) ?? []
    let condition = cheap.count > 1 ? .and(cheap) : cheap.first
    var search = self
    search.mutation = .delete(.points(keys), filter: condition?.isCheap == true ? condition : nil)
    return search
  }

  /// The positions that its condition reads, ascending.
  package var filterColumns: [Int] { filter?.columnsUsed.sorted() ?? [] }
}
