import CCurl
import Foundation
import FoundationXML

/// Requests to a service of AWS, by libcurl. It keeps its connection between them. One thread at a time may use it.
final class HTTPSession {
  struct Response {
    var result: CURLcode
    var status: Int
    var body: [UInt8]
    var tag: String?
    /// `x-amz-bucket-region`.
    var region: String?
    /// `Retry-After`.
    var pause: Duration

    /// Why the request has failed, in words.
    var failure: String {
      guard result == CURLE_OK else { return String(cString: curl_easy_strerror(result)) }
      return (["status \(status)"] + values("Code").prefix(1) + values("Message").prefix(1)).joined(separator: ": ")
    }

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
  private let authorities: String?

  private static let isInitialized = curl_global_init(Int(CURL_GLOBAL_SSL)) == CURLE_OK

  /// - Parameter authorities: a file of trusted ones, in place of the system's.
  init(authorities: String?) throws(S3Error) {
    self.authorities = authorities
    guard Self.isInitialized, let made = curl_easy_init() else {
      throw S3Error(code: "", description: "libcurl cannot start")
    }
    handle = made
  }

  deinit { curl_easy_cleanup(handle) }

  /// - Parameter signer: nil for a request without a signature.
  func send(
    _ method: String, _ url: String, headers lines: [String], body: [UInt8],
    signer: (region: String, credentials: S3Settings.Credentials)?
  ) -> Response {
    curl_easy_reset(handle)
    curl_set_text(handle, CURLOPT_URL, url)
    curl_set_text(handle, CURLOPT_CUSTOMREQUEST, method)
    if let signer {
      curl_set_text(handle, CURLOPT_AWS_SIGV4, "aws:amz:\(signer.region):s3")
      curl_set_text(handle, CURLOPT_USERNAME, signer.credentials.keyID)
      curl_set_text(handle, CURLOPT_PASSWORD, signer.credentials.secret)
    }
    if let authorities { curl_set_text(handle, CURLOPT_CAINFO, authorities) }
    curl_set_number(handle, CURLOPT_NOSIGNAL, 1)
    curl_set_number(handle, CURLOPT_CONNECTTIMEOUT, 5)
    // A transfer that stalls for so many seconds has failed.
    curl_set_number(handle, CURLOPT_LOW_SPEED_TIME, 30)
    curl_set_number(handle, CURLOPT_LOW_SPEED_LIMIT, 1)
    let hasBody = method == "PUT" || method == "POST"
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
    return Response(
      result: result, status: curl_status(handle), body: received.bytes, tag: header("etag"),
      region: header("x-amz-bucket-region"), pause: .seconds(curl_retry_after(handle)))
  }

  /// Of the last answer.
  private func header(_ name: String) -> String? {
    var found: UnsafeMutablePointer<curl_header>?
    _ = curl_easy_header(handle, name, 0, UInt32(CURLH_HEADER), -1, &found)
    return found.map { String(cString: $0.pointee.value) }
  }

  private static let unreserved = CharacterSet(
    charactersIn: "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.~")

  static func encoded(_ text: String) -> String {
    text.addingPercentEncoding(withAllowedCharacters: unreserved) ?? text
  }
}
