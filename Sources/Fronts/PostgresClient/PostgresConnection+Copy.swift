import CLibPQ
import Foundation

/// `COPY FROM STDIN` and `COPY TO STDOUT`.
extension PostgresConnection {
  /// Sends bytes of `COPY` data, cut as it pleases the caller.
  package func sendCopy(_ bytes: [UInt8]) throws(PostgresError) {
    let sent = bytes.withUnsafeBytes { buffer in
      PQputCopyData(handle, buffer.bindMemory(to: CChar.self).baseAddress, Int32(clamping: buffer.count))
    }
    guard sent == 1 else { throw connectionError() }
  }

  /// Ends `COPY FROM STDIN`; the server's answer is the next result.
  /// - Parameter error: why the copy must fail; nil where all data was sent.
  package func finishCopy(error: String? = nil) throws(PostgresError) {
    guard PQputCopyEnd(handle, error) == 1 else { throw connectionError() }
  }

  /// Sends what libpq has kept back of that data.
  package func flush() throws(PostgresError) {
    guard PQflush(handle) == 0 else { throw connectionError() }
  }

  /// The rows of `COPY TO STDOUT` or the messages of a replication stream that have arrived. It waits only for the first one.
  /// - Returns: also whether the server has ended the copy; its answer is then the next result.
  package func copyRows(bytesMax: Int, waitingMilliseconds: Int32) throws(PostgresError) -> (
    rows: [[UInt8]], isLast: Bool
  ) {
    var (rows, byteCount, hasRead): ([[UInt8]], Int, Bool) = ([], 0, false)
    while byteCount < bytesMax {
      var buffer: UnsafeMutablePointer<CChar>?
      let count = Int(PQgetCopyData(handle, &buffer, 1))
      defer { PQfreemem(buffer) }
      if count == -1 { return (rows, true) }
      guard count >= 0 else { throw connectionError() }
      if count > 0 {
        rows.append(Array(UnsafeRawBufferPointer(start: buffer, count: count)))
        (byteCount, hasRead) = (byteCount + count, false)
        continue
      }
      // The first read comes without a poll, which does not see what TLS has buffered.
      var descriptor = pollfd(fd: PQsocket(handle), events: Int16(POLLIN), revents: 0)
      if hasRead, poll(&descriptor, 1, rows.isEmpty ? waitingMilliseconds : 0) <= 0 { break }
      guard PQconsumeInput(handle) == 1 else { throw connectionError() }
      hasRead = true
    }
    return (rows, false)
  }

  /// The next row of `COPY TO STDOUT`, or nil after the last one.
  package func copyRow() throws(PostgresError) -> [UInt8]? {
    var buffer: UnsafeMutablePointer<CChar>?
    let count = PQgetCopyData(handle, &buffer, 0)
    defer { PQfreemem(buffer) }
    if count == -1 { return nil }
    guard count >= 0, let buffer else { throw connectionError() }
    return UnsafeBufferPointer(start: buffer, count: Int(count)).map { UInt8(bitPattern: $0) }
  }
}
