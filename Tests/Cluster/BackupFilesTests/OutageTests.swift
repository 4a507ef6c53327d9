import Foundation
import Glibc
import S3Client
import Synchronization
import Testing

@Suite("A request to an S3 store on loopback")
struct OutageTests {
  private static let outages = [
    "HTTP/1.0 503 Slow Down\r\n\r\n<Error><Code>SlowDown</Code></Error>",
    "HTTP/1.0 503 Service Unavailable\r\n\r\nno healthy upstream",
  ]

  /// Reads an object from a store that gives another answer at first. No real time passes between the attempts.
  /// - Returns: the object, unless the request has failed, and the time of the last attempt.
  private func get(
    after outage: Duration, answering failure: String, hasAnswered: Bool? = nil, isRegionFixed: Bool? = nil
  ) throws -> (object: String?, time: Duration) {
    let store = try MockStore(answer: failure)
    defer { store.stop() }
    let keys = ["AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"]
    var settings = S3Settings(endpoint: "http://127.0.0.1:\(store.port)")
    settings.hasAnswered = hasAnswered
    settings.isRegionFixed = isRegionFixed
    var time = Duration.zero
    let clock = RetryClock(
      now: { time },
      wait: { pause in
        time += pause
        if time >= outage { store.answer.withLock { $0 = "HTTP/1.0 200 OK\r\n\r\nrows" } }
      })
    let bucket = try S3Bucket("b", settings, source: CredentialSource(environment: keys) { _ in nil }, clock: clock)
    let object = try? bucket.get("key")
    return (object.map { String(decoding: $0, as: UTF8.self) }, time)
  }

  @Test("outlasts a minute of 503 from its first attempt on, and gives up after two", arguments: outages)
  func unavailable(answer: String) throws {
    let (object, time) = try get(after: .seconds(60), answering: answer)
    #expect(object == "rows" && time >= .seconds(60) && time < .seconds(67))
    let failed = try get(after: .seconds(600), answering: answer)
    #expect(failed.object == nil && failed.time >= .seconds(120) && failed.time < .seconds(127))
  }

  @Test("outlasts a minute of broken connections only if its job has reached the store before")
  func broken() throws {
    #expect(try get(after: .seconds(60), answering: "", hasAnswered: true).object == "rows")
    let failed = try get(after: .seconds(60), answering: "")
    #expect(failed.object == nil && failed.time < .seconds(7))
  }

  @Test("is not repeated after 501, and waits as long as Retry-After asks, within its two minutes")
  func answers() throws {
    #expect(
      try get(after: .zero, answering: "HTTP/1.0 501 No\r\n\r\n<Error><Code>NotImplemented</Code></Error>") == (
        nil, .zero
      ))
    #expect(
      try get(after: .zero, answering: "HTTP/1.0 409 No\r\n\r\n<Error><Code>OperationAborted</Code></Error>").object
        == "rows")
    for (asked, waited) in [(30, 30), (9_999, 120)] {
      #expect(
        try get(after: .zero, answering: "HTTP/1.0 503 No\r\nRetry-After: \(asked)\r\n\r\n") == (
          "rows", .seconds(waited)
        ))
    }
  }

  @Test(
    "is signed for the region that the store names, unless its own is fixed",
    arguments: [
      "301 Moved\r\nx-amz-bucket-region: eu-west-1\r\n\r\n<Error><Code>PermanentRedirect</Code></Error>",
      "307 Moved\r\nx-amz-bucket-region: eu-west-1\r\n\r\n",
      "400 Bad\r\n\r\n<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region></Error>",
      "400 Bad\r\n\r\n<Error><Code>IllegalLocationConstraintException</Code>"
        + "<Message>The eu-west-1 location constraint is incompatible</Message></Error>",
    ])
  func region(answer: String) throws {
    #expect(try get(after: .seconds(600), answering: "HTTP/1.0 " + answer) == ("european rows", .zero))
    #expect(try get(after: .seconds(600), answering: "HTTP/1.0 " + answer, isRegionFixed: true).object == nil)
  }

  @Test("does not go to a host that the store names")
  func location() throws {
    let other = try MockStore(answer: "HTTP/1.0 200 OK\r\n\r\nrows")
    defer { other.stop() }
    let answer = "HTTP/1.0 301 Moved\r\nLocation: http://127.0.0.1:\(other.port)/\r\n\r\n"
    #expect(try get(after: .zero, answering: answer) == (nil, .zero))

    var address = try BucketAddress(of: "b", S3Settings())
    let moves = ["x.invalid/", "eu-west-1"].map { address.move(to: $0) }
    #expect(moves == [false, true] && address.url == "https://b.s3.eu-west-1.amazonaws.com")
  }
}

/// Gives one answer to every request without a body, and closes the connection. A request that is signed for eu-west-1 succeeds.
private final class MockStore: Sendable {
  let port: UInt16
  let answer: Mutex<String>
  private let listener: Int32

  init(answer: String) throws {
    let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    var (address, size) = (sockaddr_in(), socklen_t(MemoryLayout<sockaddr_in>.size))
    (address.sin_family, address.sin_addr.s_addr) = (sa_family_t(AF_INET), inet_addr("127.0.0.1"))
    let listens = withUnsafeMutablePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(listener, $0, size) == 0 && listen(listener, 8) == 0 && getsockname(listener, $0, &size) == 0
      }
    }
    try #require(listens)
    self.listener = listener
    self.answer = Mutex(answer)
    port = UInt16(bigEndian: address.sin_port)
    Thread.detachNewThread { self.serve() }
  }

  func stop() { shutdown(listener, Int32(SHUT_RDWR)) }

  private func serve() {
    while case let client = accept(listener, nil, nil), client >= 0 {
      var (request, byte) = ([UInt8](), UInt8(0))
      while request.suffix(4) != [13, 10, 13, 10], read(client, &byte, 1) == 1 { request.append(byte) }
      let isEuropean = String(decoding: request, as: UTF8.self).contains("/eu-west-1/s3/aws4_request")
      let bytes = Array((isEuropean ? "HTTP/1.0 200 OK\r\n\r\neuropean rows" : answer.withLock { $0 }).utf8)
      _ = send(client, bytes, bytes.count, Int32(MSG_NOSIGNAL))
      close(client)
    }
    close(listener)
  }
}
