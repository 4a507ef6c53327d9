import Coding
import Tablet
import Testing

@Suite("The offer of a checkpoint")
struct CheckpointOfferTests {
  @Test(
    "names only files of its own directory", arguments: ["000007.sst", "../identity", "/etc/passwd", "a/b", "..", ""])
  func names(name: String) {
    var writer = ByteWriter()
    writer.writeVarint(1000)
    writer.writeFixed(UInt32(1))
    for number: UInt64 in [2, 3] { writer.writeFixed(number) }
    writer.writeArray([name]) { writer, name in
      writer.write(name)
      writer.writeCount(10)
    }
    writer.write(false)
    #expect(((try? CheckpointOffer(decodingStartOf: writer.bytes)) != nil) == (name == "000007.sst"))
  }
}
