import Expressions
import Keys
import Schema

extension TableDescriptor {
  /// A read of some columns, in key order.
  package func read(_ positions: [Int], of selection: KeySelection, where filter: Expression?, limit: Int? = nil)
    -> TableRead
  {
    let output = RowPipeline.Output.rows(projection: positions.map { .column($0, columns[$0].type) }, limit: limit)
    return TableRead(
      table: id, schemaVersion: version, selection: selection, pipeline: RowPipeline(filter: filter, output: output),
      isOrdered: true)
  }
}

extension TableRead {
  /// It yields rows without columns.
  package init(counting selection: KeySelection, of table: TableID, version: UInt32) {
    self.init(
      table: table, schemaVersion: version, selection: selection,
      pipeline: RowPipeline(filter: nil, output: .rows(projection: [], limit: nil)), isOrdered: false)
  }

  /// Nil also where it yields no plain rows.
  package var rowLimit: Int? {
    get { if case .rows(_, let limit) = pipeline.output { limit } else { nil } }
    set {
      if case .rows(let projection, _) = pipeline.output {
        pipeline.output = .rows(projection: projection, limit: newValue)
      }
    }
  }

  /// Whether it looks at all rows and may yield few. The gateway combines its outputs as it does those of several tablets.
  package var reducesRows: Bool {
    switch pipeline.output {
    case .groups, .top: true
    case .rows(_, let limit): limit == nil && pipeline.filter != nil
    case .sample: false
    }
  }
}
