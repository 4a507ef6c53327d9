import NIOCore
import RedisServer
import Tablet
import Testing

@Suite("Redis replies")
struct ReplyTests {
  private static let pair: [RedisReply] = [.bulk([97]), .double(1.5)]

  @Test(
    "have the shape of the client's protocol",
    arguments: [
      (RedisReply.null, "$-1|", "_|"), (.nullArray, "*-1|", "_|"), (.error("ERR a\r\nb"), "-ERR a  b|", "-ERR a  b|"),
      (.double(0.1), "$19|0.10000000000000001|", ",0.10000000000000001|"), (.double(-.infinity), "$4|-inf|", ",-inf|"),
      (.integer(0), ":0|", ":0|"), (.integer(.min), ":-9223372036854775808|", ":-9223372036854775808|"),
      (.aggregate(.map, pair), "*2|$1|a|$3|1.5|", "%1|$1|a|,1.5|"),
      (.aggregate(.pairs, pair), "*2|$1|a|$3|1.5|", "*1|*2|$1|a|,1.5|"),
      (.aggregate(.keyed, pair), "*1|*2|$1|a|$3|1.5|", "%1|$1|a|,1.5|"),
      (.aggregate(.set, [.integer(-1)]), "*1|:-1|", "~1|:-1|"), (.aggregate(.push, [.ok]), "*1|+OK|", ">1|+OK|"),
    ])
  func shapes(reply: RedisReply, old: String, new: String) {
    for (isRESP3, expected) in [(false, old), (true, new)] {
      var buffer = ByteBuffer()
      buffer.write(reply, isRESP3: isRESP3)
      #expect(String(buffer: buffer) == expected.replacing("|", with: "\r\n"))
    }
  }

  @Test("travel between nodes under a service number of their own")
  func serviceNumber() { #expect(NodeService(rawValue: Peers.service) == nil) }
}
