import Encryption
import Foundation
import Runtime
import Testing

@Suite("The operator's key, and the ring under it")
struct KeyTests {
  private static let secret = [0xfb, 0xff, 0xfe] + planted(1, count: 28) + [10]
  private static let hex = secret.map { String(format: "%02x", $0) }.joined()

  @Test("A key is the same however it was saved")
  func forms() throws {
    let (hex, base64) = (Self.hex, Data(Self.secret).base64EncodedString())
    let forURLs = base64.replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
    let texts = [
      hex, hex.uppercased(), "0x" + hex, "\"\(hex)\"", " \(hex.prefix(60))\n\(hex.suffix(4)) ", base64, forURLs,
    ]
    var forms = [[], [10], [13, 10]].map { Self.secret + $0 }
    for text in texts.flatMap({ [$0, $0 + "\n", $0 + "\r\n", "\u{feff}\($0)\r\n\r\n"] }) {
      forms.append(Array(text.utf8))
    }
    let key = try OperatorKey(parsing: Self.secret, from: "")
    for form in forms { #expect(try OperatorKey(parsing: form, from: "") == key, "\(form)") }
  }

  @Test("What is no key is refused with its cause, and is not quoted")
  func refusals() {
    let cases: [([UInt8], String)] = [
      ([], "is empty"), (Array("\r\n".utf8), "is empty"), (Array(Self.hex.prefix(32).utf8), "32 hexadecimal digits"),
      (Array("\(Self.hex)\n\(Self.hex)\n".utf8), "128 hexadecimal digits"),
      (Array(Data(Self.secret[..<16]).base64EncodedData()), "16 bytes in Base64"),
      (Array("key: \(Self.hex)".utf8), "neither"), (Array("a passphrase, of 32 characters !".utf8), "neither"),
      (Array(Self.secret[..<31]), "has 31 bytes"), (Self.secret + [1], "has 33 bytes"),
      ([0xff, 0xfe] + Self.hex.utf8.flatMap { byte -> [UInt8] in [byte, 0] }, "UTF-16"),
    ]
    for (bytes, cause) in cases {
      let message = refusal { try OperatorKey(parsing: bytes, from: "it") }
      #expect(message.contains(cause) && !message.contains(Self.hex.prefix(16)), "\(message)")
    }
    let sources = [
      ("exec:echo sealed >&2; exit 3", "ended with status 3: sealed"), ("exec:true", "is empty"),
      ("exec:yes", "far more than a key"), ("/no/such", "there is no file /no/such"), ("/", "is not a file"),
      (Self.hex, "looks like the key itself"),
    ]
    for (text, cause) in sources {
      let message = refusal { try KeySource(text, setting: "key").read() }
      #expect(message.contains(cause) && !message.contains(Self.hex), "\(message)")
    }
  }

  @Test("A wrong key, a missing key and a damaged ring each have their message, and one intact copy is enough")
  func ring() throws {
    let scratch = try Scratch()
    #expect(try scratch.keys("") == nil && scratch.keys("none", previous: "/no/such") == nil)
    _ = try scratch.keys(Scratch.key(1))
    let saved = try scratch.files.read("\(scratch.path)/keyring")
    #expect(refusal { try scratch.keys(Scratch.key(2)) }.contains("the key is wrong"))
    #expect(refusal { try scratch.keys("none", previous: Scratch.key(2)) }.contains("the key is wrong"))
    for key in ["", "none"] { #expect(refusal { try scratch.keys(key) }.contains("no key is given")) }
    #expect(try scratch.files.read("\(scratch.path)/keyring") == saved)

    let key = try KeySource(Scratch.key(1), setting: "").read()
    for place in 0..<160 {
      try scratch.change("keyring") { bytes in
        bytes = saved
        bytes[place] ^= 0xff
      }
      #expect(try KeyRing.Sealed.read(in: scratch.path, files: scratch.files)?.open(with: key) != nil, "\(place)")
    }
    try scratch.change("keyring") { for place in [40, 4096 + 40] { $0[place] ^= 1 } }
    #expect(refusal { try scratch.keys(Scratch.key(1)) }.contains("keyring is damaged"))
  }

  @Test("Another operator's key takes over the ring, and adds a key that the earlier one never opened")
  func changedKey() throws {
    let scratch = try Scratch()
    _ = try scratch.keys(Scratch.key(1))
    _ = try scratch.keys(Scratch.key(2), previous: Scratch.key(1))
    _ = try scratch.keys(Scratch.key(2), previous: "/no/such")
    #expect(refusal { try scratch.keys(Scratch.key(1)) }.contains("the key is wrong"))
    let sealed = try KeyRing.Sealed.read(in: scratch.path, files: scratch.files)
    #expect(try sealed?.open(with: KeySource(Scratch.key(2), setting: "").read())?.secrets.count == 2)
  }
}
