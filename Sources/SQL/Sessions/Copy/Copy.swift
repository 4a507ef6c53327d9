import Binder
import Executor
import Expressions
import Keys
import MVCC
import Operations
import Plan
import Runtime
import Schema
import SessionRegistry
import SessionState
import Syntax
import Values

extension SQLSession {
  /// COPY between the client and a table, or from a query to the client.
  /// - Returns: how many rows it moved.
  func runCopy(_ copy: CopySyntax, _ execution: Execution, sink: any ResultSink) async throws(SQLError) -> Int {
    if let file = copy.file {
      throw .unsupported(
        "COPY with \(file == "PROGRAM" ? "a program" : "a file") of the server",
        hint: "Use COPY … FROM STDIN or TO STDOUT; psql's \\copy does so for files of the client.")
    }
    do throws(SQLError) {
      let table = copy.relation.flatMap { bindingContext().object($0) }?.id ?? TableID(0)
      activity.begin(WorkProgress(copy.isFrom ? .copyFrom : .copyTo, table: table))
      defer { activity.begin(nil) }
      let options = try CopyOptions(
        copy.options, isFrom: copy.isFrom, clientEncoding: settings.clientEncoding, in: facts.dialect)
      if copy.isFrom {
        try requireWritable("COPY FROM")
        let count = try await copyIn(copy, options, execution, sink: sink)
        transaction?.noteWrite(of: count)
        return count
      }
      return try await copyOut(copy, options, execution, sink: sink)
    } catch { throw error.located(in: execution.statement.text) }
  }

  // MARK: - TO STDOUT

  private func copyOut(
    _ copy: CopySyntax, _ options: CopyOptions, _ execution: Execution, sink: any ResultSink
  ) async throws(SQLError) -> Int {
    let context = bindingContext()
    let (plan, slots) = try await queryLoop.compute(unless: !execution.statement.isLong) { () throws(SQLError) in
      try Self.outputPlan(copy, in: context)
    }
    try requireLockedNames()
    lock(reading: plan.tables.map(\.id))
    try plan.columns.requireSendable()
    // COPY names no types, so the client would read the text as the six bytes of a `tid`.
    if options.format == .binary, plan.columns.contains(where: { $0.surrogate == .address }) { throw .addressAsTID }
    try options.requireNamedColumns(among: plan.columns.map(\.name))
    let writer = CopyWriter(options, columns: plan.columns, settings: formatSettings)
    let query = execution.anew(
      with: BoundStatement(
        body: .select(plan), parameterTypes: [], userParameterCount: 0, slots: slots, columns: nil, isReusable: false))
    if !slots.isEmpty { query.executor.beginning = writtenSoFar }
    query.executor = try await SlotValues.filled(query, in: self, sink: sink)
    try await optimize(query)
    guard case .select(let planned) = query.plan.body else { throw SQLError(.internalError, "COPY without a query") }
    var executor = query.executor
    // Slots may hold the arguments of functions that the session runs.
    executor.transaction = try dataTransaction(
      for: slots.isEmpty ? planned.rowAccess : .several, writes: false, query: plan)
    executor.transaction?.beginStatement(reading: nil)
    let cursor = QueryDriver(planned, executor, on: queryLoop).rows
    try await sink.copyOutBegin(format: options.dataFormat, columnCount: plan.columns.count)
    var header: [UInt8] = []
    if options.header != .none || options.format == .binary { try writer.writeHeader(into: &header) }
    // Clients rely on a binary header in one message with the first row, or with the trailer.
    if options.format != .binary, !header.isEmpty {
      try await sink.copyOut(header, rowEnds: [header.count])
      header = []
    }
    var count = 0
    while let rows = try await cursor.nextRows() {
      if rows.isEmpty { continue }
      var bytes = exchange(&header, with: [])
      var ends: [Int] = []
      ends.reserveCapacity(rows.count)
      for row in rows {
        try writer.write(row, into: &bytes)
        ends.append(bytes.count)
      }
      try await sink.copyOut(bytes, rowEnds: ends)
      count += rows.count
      activity.advance { ($0.rowsWritten, $0.byteCount) = (count, $0.byteCount + bytes.count) }
    }
    if options.format == .binary {
      let last = header + BinaryCopy.trailer
      try await sink.copyOut(last, rowEnds: [last.count])
    }
    try await sink.copyOutEnd()
    return count
  }

  private static func outputPlan(_ copy: CopySyntax, in context: BindingContext) throws(SQLError) -> (
    SelectPlan, [SlotSource]
  ) {
    var binder = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    guard let relation = copy.relation else {
      guard case .select(let select) = copy.query else {
        throw .unsupported("COPY of a statement other than SELECT", hint: "Copy the table afterwards.")
      }
      return try outputPlan(select, &binder)
    }
    var select = SelectSyntax()
    var own = relation
    // As in PostgreSQL, it leaves out the rows of children.
    if let object = context.object(relation), context.catalog.hasChildren(object.id) { own.isOnly = true }
    select.from = [.relation(own)]
    var names = copy.columns
    let source: TableDescriptor? =
      switch try binder.context.relation(relation) {
      case .table(let table): table
      case .query(let object, _) where object.partition != nil: binder.context.catalog.columns(of: object)
      case .query, .view: nil
      }
    if let source {
      names = try source.positions(copying: names).map { source.columns[$0].name }
    } else if names.isEmpty {
      select.items = [TargetSyntax(name: nil, value: .star([], at: nil), location: nil)]
    }
    select.items += names.map { TargetSyntax(name: $0, value: .column([$0], at: nil), location: nil) }
    return try outputPlan(select, &binder)
  }

  /// - Returns: the plan, and the values that it takes from the session.
  private static func outputPlan(
    _ select: SelectSyntax, _ binder: inout StatementBinder
  ) throws(SQLError) -> (SelectPlan, [SlotSource]) {
    let plan = try binder.bindSelect(select)
    guard binder.changes.isEmpty else {
      throw .unsupported("COPY of a query whose WITH changes data", hint: "Run the statement without COPY.")
    }
    try binder.context.requirePrivileges()
    return (plan, binder.parameters.slots)
  }

  // MARK: - FROM STDIN

  /// - Throws: 55000 unless the transaction has created or truncated the table since its last savepoint.
  private func requireNew(_ relation: RelationSyntax, in data: any Transaction) throws(SQLError) {
    guard let object = bindingContext().object(relation) else { return }
    if object.isDivided { throw SQLError(.featureNotSupported, "cannot perform COPY FREEZE on a partitioned table") }
    let catalog = dataPlane.catalog
    // TRUNCATE of a partition locks its table, and leaves no other trace in the catalog.
    if let table = object.partition?.table, catalog.pending[table]?.owner == data.id { return }
    let made = catalog.pending[object.id]?.states.first { $0.table?.storage == object.storage }
    guard catalog.isPrivate(object.id, to: data.id), let made,
      made.statement > transaction?.savepoints.last?.mark?.sequence ?? 0
    else {
      throw SQLError(
        .objectNotInPrerequisiteState,
        "cannot perform COPY FREEZE because the table was not created or truncated in the current subtransaction")
    }
  }

  private func copyIn(
    _ copy: CopySyntax, _ options: CopyOptions, _ execution: Execution, sink: any ResultSink
  ) async throws(SQLError) -> Int {
    guard let relation = copy.relation else { throw SQLError(.syntaxError, "COPY FROM needs a table") }
    try authorize(copying: copy, into: relation)
    var executor = execution.executor
    let data = try beginData()
    data.beginStatement(reading: nil)
    executor.transaction = data
    executor.loadPermission = loadPermission
    // Before the table is looked at: the end of another load gives it a new version.
    if let object = bindingContext().object(relation) {
      try await dataPlane.ingester(for: data)?.willLoad(
        object.partition?.table ?? object.id, deadline: executor.deadline)
    }
    let target = try CopyTarget(copy, relation, bindingContext())
    if catalog.hasStableCalls(forNewRowsOf: target.table) { try await data.takeSnapshot(for: .statement) }
    let isOwn =
      transaction?.phase == .implicit && place.isAlone && transaction?.statementCount == 0
      && !catalog.needsSession(target.table) && !settings.isReplica
    transaction?.noteStatement()
    executor.beginning = data.mark()
    let loader = try await CopyLoader(
      target, options, writing(executor, sink: sink), activity, loop: loop, queryLoop: queryLoop, heap: requests.heap,
      rowsPerTransaction: isOwn ? settings.copyRowsPerTransaction : 0, isFinal: hasNoSavepoint,
      notice: { text throws(SQLError) in try await self.notice(SQLError("00000", text), .notice, sink) }
    ) { [executor] () throws(SQLError) in
      var next = executor
      let data = try await self.commitAndGoOn()
      data.beginStatement(reading: nil)
      (next.transaction, next.beginning) = (data, data.mark())
      return self.writing(next, sink: sink)
    }
    if options.freezes { try requireNew(relation, in: data) }
    try await sink.copyInBegin(format: options.dataFormat, columnCount: loader.columnCount)
    do throws(SQLError) {
      while let piece = try await sink.copyData() {
        try loader.add(piece)
        activity.advance { $0.byteCount += piece.count }
        try await loader.loadFullBatches()
      }
      try await loader.finish()
    } catch {
      throw await loader.failure(for: error)
    }
    if loader.committedCount > 0 {
      let rows = settings.copyRowsPerTransaction
      try await notice(
        SQLError(SQLState(code: "00000"), "rows were committed \(rows) at a time, not as one transaction"), .notice,
        sink)
    }
    transaction?.rowsChanged.change(loader.table.id, default: RowChanges()) { $0.inserted += loader.loadedCount }
    return loader.loadedCount
  }
}

extension TableDescriptor {
  /// The columns that COPY reads or writes: the named ones, or else all that are not generated.
  func positions(copying names: [String]) throws(SQLError) -> [Int] {
    if names.isEmpty { return columns.indices.filter { !columns[$0].isHidden && !columns[$0].isGenerated } }
    var positions: [Int] = []
    for name in names {
      guard let position = position(ofColumnNamed: name), !columns[position].isHidden else {
        throw SQLError(.undefinedColumn, "column \"\(name)\" of relation \"\(self.name)\" does not exist")
      }
      guard !positions.contains(position) else {
        throw SQLError(.duplicateColumn, "column \"\(name)\" specified more than once")
      }
      if columns[position].isGenerated {
        throw SQLError(
          .invalidColumnReference, "column \"\(name)\" is a generated column",
          detail: "Generated columns cannot be used in COPY.")
      }
      positions.append(position)
    }
    return positions
  }
}
