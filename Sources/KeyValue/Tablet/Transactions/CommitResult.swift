import Coding
import Keys
import Operations
import Values

/// What the retry table keeps of a commit or a binding prepare: its time. With the answer of a statement, it has the form of a write's
/// result, and so is repeated and erased as one.
package enum CommitResult {
  static func encoded(time: HybridTime?, answer: [UInt8]? = nil) -> [UInt8] {
    guard let time else { return [] }
    var writer = ByteWriter(reservingCapacity: answer.map { $0.count + 32 } ?? 8)
    if let answer {
      writer.write(
        MutationResult(affectedCount: 0, returned: [[.int8(Int64(bitPattern: time.rawValue)), .bytes(answer)]]))
    } else {
      writer.writeFixed(time.rawValue)
    }
    return writer.bytes
  }

  static func time(decoding bytes: [UInt8]) -> HybridTime? {
    if bytes.count == 8 { return try? HybridTime(decoding: bytes) }
    return (try? MutationResult(decodingStartOf: bytes)).flatMap(parts)?.time
  }

  package static func parts(of result: MutationResult) -> (time: HybridTime, answer: [UInt8])? {
    guard let row = result.returned.first, case .int8(let time)? = row.first, case .bytes(let answer)? = row.last else {
      return nil
    }
    return (HybridTime(rawValue: UInt64(bitPattern: time)), answer)
  }
}
