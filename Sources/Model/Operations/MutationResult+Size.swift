import Schema
import Values

extension MutationResult {
  /// About how many bytes of memory its rows take.
  package var sizeEstimate: Int { returned.reduce(0) { $0 + $1.sizeEstimate } + changes.sizeEstimate }
}

extension [RowChange] {
  package var sizeEstimate: Int { reduce(0) { $0 + ($1.old?.sizeEstimate ?? 0) + ($1.new?.sizeEstimate ?? 0) } }
}
