import Encryption
import Foundation
import Runtime
import Storage
import Testing

extension Sample {
  /// What a node encrypts differs each time. So these samples were made with `openssl enc` by the module's page, and have to decrypt.
  static func encryptedFiles() throws -> [Sample] {
    let (id, secret): (UInt64, _) = (0x0102_0304_0500_0002, [UInt8](repeating: 7, count: 32))
    let text = Array("swifts sleep in the air".utf8)
    let keys = FileKeys()
    keys.use([id: secret], current: id)
    func inFile(_ name: String, _ bytes: [UInt8], _ body: (_ directory: String) throws -> Void) throws {
      let directory = FileManager.default.temporaryDirectory.appendingPathComponent("apus-sample-\(UUID())").path
      let files = PosixFileSystem()
      try files.createDirectory(directory)
      defer { try? files.removeTree(directory) }
      try files.replace("\(directory)/\(name)", with: bytes)
      try body(directory)
    }
    let checks: [String: ([UInt8]) throws -> Void] = [
      "key ring": { bytes in
        try inFile("keyring", bytes) { directory in
          let sealed = try KeyRing.Sealed.read(in: directory, files: PosixFileSystem())
          let ring = try #require(try sealed?.open(with: OperatorKey(parsing: Array(0..<32), from: "")))
          #expect(ring.secrets == [id: secret] && ring.generation == 2 && ring.createdSeconds == 1_700_000_000)
          #expect(ring.mayHavePlainFiles)
        }
      },
      // Without the zeros behind its header.
      "file of a store": { bytes in
        try inFile("1.sst", Array(bytes[..<56]) + [UInt8](repeating: 0, count: 4040) + bytes[56...]) { directory in
          let content = try keys.storeFiles.read("\(directory)/1.sst", offset: 0, count: 100)
          #expect(content == text)
        }
      },
      "record of the log": { #expect(keys.decrypt($0[...]) == text) },
    ]
    return try Recording.all(of: .encryption).flatMap(\.samples).map { name, bytes in
      let check = try #require(checks[name])
      return Sample(name, bytes: bytes) {
        try check($0)
        return $0
      }
    }
  }
}
