import Coding
import Crypto
import Runtime

/// The keys that encrypt one node's files. The module's page gives the bytes of its file.
package struct KeyRing: Sendable, Equatable {
  static let fileName = "keyring"
  private static let magic = Array("apuskeys".utf8)
  private static let generationBits: UInt64 = 24

  /// The newest key. Its high bits are random and name the ring; the low ones count its keys.
  package private(set) var newestID: UInt64
  /// When that key was made, in seconds since 1970.
  package private(set) var createdSeconds: UInt64
  /// 32 bytes each, by id.
  package private(set) var secrets: [UInt64: [UInt8]] = [:]
  /// Whether the directory may have plain files.
  package var mayHavePlainFiles = false

  /// With one key.
  init(now seconds: UInt64) {
    newestID = Cipher.randomBytes(8).reduce(0) { $0 << 8 | UInt64($1) } << Self.generationBits
    createdSeconds = seconds
    addKey(now: seconds)
  }

  package var generation: Int { Int(newestID & (1 << Self.generationBits - 1)) }

  /// Checks that the stores of a directory have no key of another ring, or of a later copy of this one. RocksDB would report
  /// such a file as corruption. A file that cannot be read is left to its store. Blocks.
  /// - Returns: whether some of their files are plain.
  @discardableResult
  package func requireKeys(of directory: String, on disk: any FileSystem) throws -> Bool {
    let survey = StoreSurvey(of: directory, lacking: newestID, on: disk)
    let own = newestID - UInt64(generation)...newestID
    if let foreign = survey.files.first(where: { $0.keyID != 0 && !own.contains($0.keyID) }) {
      throw EncryptionError(
        "\(foreign.paths[0]) is encrypted under a key that \(directory)/\(Self.fileName) does not have",
        hint: EncryptionError.ringHint)
    }
    return survey.plainBytes > 0
  }

  mutating func addKey(now seconds: UInt64) {
    newestID += 1
    createdSeconds = seconds
    secrets[newestID] = Cipher.randomBytes(Cipher.keyByteCount)
  }

  /// Every file has the newest key.
  mutating func retireEarlierKeys() {
    secrets = secrets.filter { [newestID] in $0.key == newestID }
    mayHavePlainFiles = false
  }

  // MARK: The file

  /// The file has the ring twice, a page apart, since its loss is that of all the node's data.
  func encoded(under key: OperatorKey) -> [UInt8] {
    var content = ByteWriter()
    content.writeFixed(newestID)
    content.writeFixed(createdSeconds)
    content.write(mayHavePlainFiles)
    content.writeArray(secrets.sorted { $0.key < $1.key }) { writer, secret in
      writer.writeFixed(secret.key)
      writer.writeRaw(secret.value)
    }
    let counter = Cipher.randomBytes(Cipher.counterByteCount)
    var encrypted = content.bytes
    Cipher.apply(key: key.derived(for: "ring"), counter: counter, to: &encrypted)
    var copy = ByteWriter()
    copy.writeRaw(Self.magic + [Format.encryption.version] + key.fingerprintBytes + counter)
    copy.write(encrypted)
    copy.writeRaw(Digest.hmac(key: key.derived(for: "tag"), copy.bytes))
    copy.writeRaw(Digest.sha256(copy.bytes))
    let pages = copy.bytes + repeatElement(0, count: 4096 - copy.count % 4096)
    return pages + pages
  }

  /// A ring's file that has an intact copy.
  package struct Sealed {
    /// Of the operator's key that opens it.
    package let fingerprint: String
    private let counter: [UInt8]
    private let content: [UInt8]
    private let tagged: [UInt8]
    private let tag: [UInt8]

    /// - Returns: nil where the directory has no ring.
    package static func read(in directory: String, files: any FileSystem) throws -> Sealed? {
      let path = "\(directory)/\(fileName)"
      guard files.exists(path) else { return nil }
      let bytes = try files.read(path)
      for copy in [bytes[...], bytes[(bytes.count / 2)...]] {
        if let sealed = try? Sealed(copy) { return sealed }
      }
      let isLater = bytes.starts(with: magic) && bytes.dropFirst(magic.count).first ?? 0 > Format.encryption.version
      throw isLater
        ? EncryptionError("\(path) was written by a later release", hint: "The data is unchanged. Start that release.")
        : EncryptionError("\(path) is damaged", hint: EncryptionError.ringHint)
    }

    private init(_ bytes: ArraySlice<UInt8>) throws(CodingError) {
      var reader = ByteReader(bytes)
      guard try reader.readRaw(count: magic.count + 1) == magic + [Format.encryption.version] else {
        throw .malformed(what: "start of a key ring")
      }
      fingerprint = Digest.hex(try reader.readRaw(count: 4))
      counter = try reader.readRaw(count: Cipher.counterByteCount)
      content = try reader.readBytes()
      tagged = Array(bytes.prefix(reader.position))
      tag = try reader.readRaw(count: Digest.byteCount)
      guard try reader.readRaw(count: Digest.byteCount) == Digest.sha256(tagged + tag) else {
        throw .malformed(what: "checksum of a key ring")
      }
    }

    /// - Returns: nil for another key than its own.
    package func open(with key: OperatorKey) throws(CodingError) -> KeyRing? {
      guard Digest.areEqual(tag, Digest.hmac(key: key.derived(for: "tag"), tagged)) else { return nil }
      var bytes = content
      Cipher.apply(key: key.derived(for: "ring"), counter: counter, to: &bytes)
      return try KeyRing(decoding: bytes)
    }
  }

  private init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    newestID = try reader.readFixed()
    createdSeconds = try reader.readFixed()
    mayHavePlainFiles = try reader.readBool()
    for _ in 0..<(try reader.readCount(minimumSize: 8 + Cipher.keyByteCount)) {
      let id: UInt64 = try reader.readFixed()
      secrets[id] = try reader.readRaw(count: Cipher.keyByteCount)
    }
  }
}
