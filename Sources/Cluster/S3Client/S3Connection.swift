import CCurl
import Foundation
import FoundationXML
import Passwords

/// Signed requests to one bucket, by libcurl. It keeps its connection between them. One thread at a time may use it.
final class S3Connection {
  struct Response {
    var status: Int
    var body: [UInt8]
    var tag: String?

    /// The texts of all elements of a name. There are none in an answer that is no XML, as that of a proxy.
    func values(_ name: String) -> [String] {
      let (parser, texts) = (XMLParser(data: Data(body)), ElementTexts(of: name))
      parser.shouldProcessNamespaces = true
      parser.delegate = texts
      return !body.isEmpty && parser.parse() ? texts.all : []
    }
  }

  /// Not `XMLDocument`, which ends the process where its input is no XML.
  private final class ElementTexts: NSObject, XMLParserDelegate {
    private let name: String
    private var text = ""
    private(set) var all: [String] = []

    init(of name: String) { self.name = name }

    func parser(
      _ parser: XMLParser, didStartElement element: String, namespaceURI: String?, qualifiedName: String?,
      attributes: [String: String]
    ) { text = "" }

    func parser(_ parser: XMLParser, foundCharacters characters: String) { text += characters }

    func parser(_ parser: XMLParser, didEndElement element: String, namespaceURI: String?, qualifiedName: String?) {
      if element == name { all.append(text) }
    }
  }

  private final class Received { var bytes: [UInt8] = [] }

  private let handle: UnsafeMutableRawPointer?
  private let settings: S3Settings
  private let credentials: S3Settings.Credentials
  private let (base, region): (String, String)

  private static let attemptsMax = 6
  private static let isInitialized = curl_global_init(Int(CURL_GLOBAL_SSL)) == CURLE_OK

  init(bucket: String, _ settings: S3Settings) throws(S3Error) {
    guard let credentials = settings.credentials else {
      throw S3Error(
        code: "",
        description: "there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "
          + "or AWS_PROFILE to a profile that ~/.aws/credentials has")
    }
    guard
      [credentials.keyID, credentials.secret, credentials.token ?? ""].allSatisfy({ $0.utf8.allSatisfy { $0 > 32 } })
    else { throw S3Error(code: "", description: "the credentials have a blank or a line end in them") }
    region = settings.region ?? "us-east-1"
    if let endpoint = settings.endpoint {
      guard endpoint.hasPrefix("http://") || endpoint.hasPrefix("https://"), !endpoint.contains("@") else {
        throw S3Error(code: "", description: "the endpoint is not http://host:port or https://host")
      }
      base = "\(endpoint.hasSuffix("/") ? String(endpoint.dropLast()) : endpoint)/\(bucket)"
    } else {
      // AWS's certificate does not cover a name with further dots.
      base =
        bucket.contains(".")
        ? "https://s3.\(region).amazonaws.com/\(bucket)" : "https://\(bucket).s3.\(region).amazonaws.com"
    }
    (self.settings, self.credentials) = (settings, credentials)
    guard Self.isInitialized, let made = curl_easy_init() else {
      throw S3Error(code: "", description: "libcurl cannot start")
    }
    handle = made
  }

  deinit { curl_easy_cleanup(handle) }

  /// Repeats a request that fails on its way, or that the service is too busy for.
  func request(
    _ method: String, _ key: String, query: [String: String] = [:], body: [UInt8] = []
  ) throws(S3Error) -> Response {
    // libcurl before 8.3 signs the query as it stands, so it has to be canonical already.
    let pairs = query.sorted { $0.key < $1.key }.map { "\($0.key)=\(Self.encoded($0.value))" }
    let path = key.split(separator: "/", omittingEmptySubsequences: false).map { Self.encoded(String($0)) }
    let url = "\(base)/\(path.joined(separator: "/"))" + (pairs.isEmpty ? "" : "?" + pairs.joined(separator: "&"))
    var attempt = 1
    while true {
      let (result, response) = send(method, url, body)
      // The completion of an upload may fail behind status 200.
      let mayBeError = response.status >= 300 || method == "POST"
      let code = result == CURLE_OK && mayBeError ? response.values("Code").first : nil
      if result == CURLE_OK, response.status < 300, code == nil { return response }
      let mayPass =
        result != CURLE_OK
        ? result != CURLE_PEER_FAILED_VERIFICATION && result != CURLE_URL_MALFORMAT
        : [200, 408, 429].contains(response.status) || response.status >= 500 || code == "RequestTimeout"
      guard mayPass, attempt < Self.attemptsMax else {
        let reason =
          result != CURLE_OK
          ? String(cString: curl_easy_strerror(result))
          : (["status \(response.status)", code, response.values("Message").first].compactMap { $0 })
            .joined(separator: ": ")
        throw S3Error(code: code ?? "", description: "\(method) \(base)/\(key): \(reason)")
      }
      usleep(UInt32.random(in: 50_000...100_000) << attempt)
      attempt += 1
    }
  }

  private func send(_ method: String, _ url: String, _ body: [UInt8]) -> (CURLcode, Response) {
    curl_easy_reset(handle)
    curl_set_text(handle, CURLOPT_URL, url)
    curl_set_text(handle, CURLOPT_CUSTOMREQUEST, method)
    curl_set_text(handle, CURLOPT_AWS_SIGV4, "aws:amz:\(region):s3")
    curl_set_text(handle, CURLOPT_USERNAME, credentials.keyID)
    curl_set_text(handle, CURLOPT_PASSWORD, credentials.secret)
    if let file = settings.authorities { curl_set_text(handle, CURLOPT_CAINFO, file) }
    curl_set_number(handle, CURLOPT_NOSIGNAL, 1)
    curl_set_number(handle, CURLOPT_CONNECTTIMEOUT, 5)
    // A transfer that stalls for so many seconds has failed.
    curl_set_number(handle, CURLOPT_LOW_SPEED_TIME, 30)
    curl_set_number(handle, CURLOPT_LOW_SPEED_LIMIT, 1)
    var lines = ["x-amz-content-sha256: \(Digest.hex(Digest.sha256(body)))"]
    if let token = credentials.token { lines.append("x-amz-security-token: \(token)") }
    let hasBody = method == "PUT" || method == "POST"
    if hasBody { lines.append("content-type: application/octet-stream") }
    let headers = lines.reduce(nil) { curl_slist_append($0, $1) }
    defer { curl_slist_free_all(headers) }
    curl_set_pointer(handle, CURLOPT_HTTPHEADER, headers)
    let received = Received()
    curl_set_pointer(handle, CURLOPT_WRITEDATA, Unmanaged.passUnretained(received).toOpaque())
    curl_set_writer(handle) { bytes, _, count, received in
      guard let received else { return 0 }
      Unmanaged<Received>.fromOpaque(received).takeUnretainedValue().bytes += UnsafeRawBufferPointer(
        start: bytes, count: count)
      return count
    }
    let result = (body.isEmpty ? [0] : body).withUnsafeBytes { bytes in
      if hasBody {
        curl_set_number(handle, CURLOPT_POSTFIELDSIZE, body.count)
        curl_set_pointer(handle, CURLOPT_POSTFIELDS, bytes.baseAddress)
      }
      return curl_easy_perform(handle)
    }
    var tag: UnsafeMutablePointer<curl_header>?
    _ = curl_easy_header(handle, "etag", 0, UInt32(CURLH_HEADER), -1, &tag)
    return (
      result,
      Response(status: curl_status(handle), body: received.bytes, tag: tag.map { String(cString: $0.pointee.value) })
    )
  }

  private static let unreserved = CharacterSet(
    charactersIn: "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.~")

  private static func encoded(_ text: String) -> String {
    text.addingPercentEncoding(withAllowedCharacters: unreserved) ?? text
  }
}
