import CLibSSL
import Encodings

/// Bytes as OpenSSL reads and writes them.
enum MemoryBIO {
  static func reading<Value>(_ bytes: [UInt8], _ body: (OpaquePointer?) -> Value) -> Value {
    let bio = BIO_new(BIO_s_mem())
    defer { BIO_free(bio) }
    let text = Array(bytes.droppingByteOrderMark)
    BIO_write(bio, text, CInt(clamping: text.count))
    return body(bio)
  }

  /// All blocks of one kind in a PEM file, up to the first that is damaged.
  static func blocks(in bytes: [UInt8], _ next: (OpaquePointer?) -> OpaquePointer?) -> (
    all: [OpaquePointer], isWhole: Bool
  ) {
    reading(bytes) { bio in
      var all: [OpaquePointer] = []
      while let block = next(bio) { all.append(block) }
      defer { ERR_clear_error() }
      return (all, ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE)
    }
  }

  static func writing(_ body: (OpaquePointer?) -> CInt) -> [UInt8] {
    let bio = BIO_new(BIO_s_mem())
    defer { BIO_free(bio) }
    let status = body(bio)
    precondition(status > 0, "OpenSSL cannot write to memory")
    var bytes = [UInt8](repeating: 0, count: BIO_ctrl_pending(bio))
    BIO_read(bio, &bytes, CInt(bytes.count))
    return bytes
  }
}
