import Coding
import Keys
import Operations
import Schema
import Sessions
import Tablet
import Transactions
import Values

extension Sample {
  /// What a gateway and the home of its statement send each other.
  static func homeMessages() -> [Sample] {
    let id = TransactionID(start: HybridTime(rawValue: 5), client: 3, gateway: NodeID(2))
    func written(_ write: (inout ByteWriter) -> Void) -> [UInt8] {
      var writer = ByteWriter()
      write(&writer)
      return writer.bytes
    }
    func joined(_ parts: [UInt8]...) -> [UInt8] { Array(parts.joined()) }
    // Tablet 7 without an epoch or a split, and with statement 4. Sequence 9 with the value 13.
    let lentParticipant: [UInt8] = [7, 0, 4, 0]
    let values: [UInt8] = [1, 9, 1, 26]
    let counter = joined([9], written { $0.write(StorageID(table: 2)) })
    let sent = joined(
      [1, 1, 1, 2, 1, 3], written { $0.write([[.int4(1)], []] as [Row]) }, written { $0.write("serializable") },
      [0, 12, 14])
    let report = joined(
      [0, 1, 0], written { $0.write([[.int4(1)]] as [Row]) }, [0, 0], [1, 9, 26], [1, 8, 1, 2, 3], [1, 8, 0, 1], [1])
    let failure = joined(
      [1], written { $0.write("40001") }, written { $0.write("m") }, [4, 1], [UInt8](repeating: 0, count: 8), [0, 0],
      written { $0.write([] as [Row]) }, [0, 0, 0, 0, 0, 0])
    let loan = joined(
      [7, 9], written { $0.write(id) }, [IsolationLevel.readCommitted.rawValue, 0, 0, 4, 10, 1], lentParticipant,
      [1, 12, 2],
      values, [1, 1])
    let footprint = joined([5, 1], lentParticipant, [0, 40, 1, 0, 1, 8, 1], [1, 8, 3], [0, 0, 0])
    let returned = joined([0, 1, 1, 1, 1], footprint, [0, 0], values, [1], [3, 0])
    var commit = CommitStep(
      id: RequestID(client: 3, sequence: 12), floor: 2, lastKept: 5, participants: [], after: .zero)
    commit.answer = [1]
    let step = TransactionRequest(tablet: TabletID(7), transaction: id, epoch: 11, step: .commit(commit))
    return [
      Sample("statement for a home", bytes: sent) { try SentStatement(decoding: $0).encoded() },
      Sample("report of a home", bytes: report) { try StatementReport(decoding: $0).encoded() },
      Sample("report of an error with its cause", bytes: failure) {
        try StatementReport(decoding: $0).encoded()
      },
      Sample("loan", bytes: loan) { try Loan(decoding: $0).encoded() },
      Sample("return of a loan", bytes: returned) {
        try TabletAnswer(decoding: $0) { reader throws(CodingError) in try LoanReturn(from: &reader) }.encoded {
          $1.write(to: &$0)
        }
      },
      Sample("values for a home", bytes: [11, 9, 2, 1, 26, 9]) { try ValuesRequest(decodingStartOf: $0).encoded() },
      Sample("values of a holder", bytes: joined(counter, [7, 2])) {
        try HeldValuesRequest(decodingStartOf: $0).encoded()
      },
      Sample("values left of a range", bytes: joined(counter, [26, 1])) {
        try LeftValuesRequest(decodingStartOf: $0).encoded()
      },
      Sample("commit with an answer", bytes: step.encoded()) { try TransactionRequest(decoding: $0).encoded() },
    ]
  }
}
