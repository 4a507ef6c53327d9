private import CZlib
import Expressions
import Values

/// The compressions of OpenPGP that `pgcrypto` has (RFC 4880, 9.3).
enum PGPCompression: UInt8 {
  case zip = 1
  case zlib

  static let unsupported = SQLError.crypto("Unsupported compression algorithm")

  /// - Parameters:
  ///   - level: nil to decompress.
  ///   - claim: grows with the result, and also covers the copies that the caller makes of it.
  func run(_ input: ArraySlice<UInt8>, level: Int32?, claim: inout MemoryClaim, _ context: EvaluationContext)
    throws(SQLError) -> [UInt8]
  {
    let chunkSize = 1 << 16
    // zlib keeps the addresses of the stream and of its buffers between calls.
    let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    let buffer = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: chunkSize + input.count)
    stream.initialize(to: z_stream())
    _ = buffer[chunkSize...].initialize(fromContentsOf: input)
    defer {
      _ = level == nil ? inflateEnd(stream) : deflateEnd(stream)
      stream.deallocate()
      buffer.deallocate()
    }
    // A negative size of the window leaves out zlib's header and checksum.
    let window: Int32 = self == .zip ? -15 : 15
    let size = Int32(MemoryLayout<z_stream>.size)
    var status =
      level.map { deflateInit2_(stream, $0, Z_DEFLATED, window, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION, size) }
      ?? inflateInit2_(stream, window, ZLIB_VERSION, size)
    stream.pointee.next_in = buffer.baseAddress?.advanced(by: chunkSize)
    stream.pointee.avail_in = UInt32(clamping: input.count)
    var output: [UInt8] = []
    while status == Z_OK {
      try context.checkCancellation()
      stream.pointee.next_out = buffer.baseAddress
      stream.pointee.avail_out = UInt32(chunkSize)
      status = level == nil ? inflate(stream, Z_NO_FLUSH) : deflate(stream, Z_FINISH)
      let count = chunkSize - Int(stream.pointee.avail_out)
      try claim.cover(result: output.count + count, factor: 6)
      output += UnsafeBufferPointer(rebasing: buffer[..<count])
    }
    guard status == Z_STREAM_END, stream.pointee.avail_in == 0 else { throw .corruptMessage }
    return output
  }
}
