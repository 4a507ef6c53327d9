import Batches
import Runtime
import Values

/// Takes the batches of a long input in rounds, and gives each query thread its share of a round.
enum SharedBatches {

  /// How much of an input one round takes.
  struct Round {
    private let threadCount: Int

    /// An input with fewer rows is not worth other threads, and a limit above may need no more of it.
    private static let rowsMin = 8 * Batch.usualCount
    private static let rowsForThread = 4 * Batch.usualCount
    private static let bytesForThread = 1 << 20

    init(after rowCount: Int, among threads: [any Loop]) {
      threadCount = rowCount < Self.rowsMin || threads.count < 2 ? 0 : threads.count
    }

    func hasRoom(rows: Int, bytes: Int) -> Bool {
      rows < threadCount * Self.rowsForThread && bytes < threadCount * Self.bytesForThread
    }
  }

  /// - Parameter work: gets the number of its thread, and that one's batches.
  /// - Returns: the results in the order of the batches.
  /// - Throws: the first error in that order.
  @discardableResult
  static func share<Output: Sendable>(
    _ batches: [Batch], among threads: [any Loop],
    _ work: @escaping @Sendable (Int, ArraySlice<Batch>) throws(SQLError) -> Output
  ) async throws(SQLError) -> [Output] {
    let results = await withTaskGroup(of: (Int, Result<Output, SQLError>).self) { group in
      let count = min(threads.count, batches.count)
      let payer = HeapAccount.Payer.current
      for number in 0..<count {
        let share = batches[number * batches.count / count..<(number + 1) * batches.count / count]
        group.addTask(executorPreference: threads[number]) {
          let charge = payer.chargeTask()
          defer { charge.keep() }
          return (number, Result { () throws(SQLError) in try work(number, share) })
        }
      }
      var results: [(Int, Result<Output, SQLError>)] = []
      for await result in group { results.append(result) }
      return results.sorted { $0.0 < $1.0 }
    }
    return try results.map { _, result throws(SQLError) in try result.get() }
  }
}
