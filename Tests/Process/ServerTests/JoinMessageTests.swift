import Server
import Testing

@Suite("The messages of a node that joins")
struct JoinMessageTests {
  @Test("They arrive as they were sent; cut off or changed they are refused or different")
  func coding() throws {
    var request = JoinRequest(address: "db4:7433", wantedNumber: 4)
    (request.token, request.publicKey, request.hosts) = ([1, 2], [3], ["db4", "10.0.0.4"])
    let bytes = request.encoded()
    #expect(try JoinRequest(decodingStartOf: bytes) == request)
    for place in bytes.indices {
      #expect((try? JoinRequest(decodingStartOf: Array(bytes[..<place]))) == nil)
      for value: UInt8 in [0x7f, 0x80, 0xff] {
        var changed = bytes
        changed[place] = value
        #expect((try? JoinRequest(decodingStartOf: changed)) != request)
      }
    }
    let admitted = JoinAnswer.admitted(node: 4, cluster: "c", members: "1=a:1", certificate: [1], authorities: [2])
    for answer in [admitted, .refused("no", mayPass: true)] {
      #expect(try JoinAnswer(decoding: answer.encoded) == answer)
    }
  }
}
