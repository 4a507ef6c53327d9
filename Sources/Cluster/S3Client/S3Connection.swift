import CCurl
import COpenSSL
import Foundation
import Passwords

/// Signed requests to one bucket. One thread at a time may use it.
final class S3Connection {
  private let session: HTTPSession
  private let source: CredentialSource
  private var credentials: S3Settings.Credentials
  private let (base, region): (String, String)
  private let clock: RetryClock
  private var hasAnswered: Bool

  /// Newer credentials may mend these.
  private static let expiryCodes = ["ExpiredToken", "InvalidToken", "TokenRefreshRequired", "InvalidAccessKeyId"]

  init(bucket: String, _ settings: S3Settings, source: CredentialSource, clock: RetryClock) throws(S3Error) {
    (self.clock, hasAnswered) = (clock, settings.hasAnswered ?? false)
    region = settings.region ?? "us-east-1"
    if let endpoint = settings.endpoint {
      guard endpoint.hasPrefix("http://") || endpoint.hasPrefix("https://"), !endpoint.contains("@") else {
        throw S3Error(code: "", description: "the endpoint is not http://host:port or https://host")
      }
      let root = endpoint.hasSuffix("/") ? String(endpoint.dropLast()) : endpoint
      base = root.contains("{bucket}") ? root.replacing("{bucket}", with: bucket) : "\(root)/\(bucket)"
    } else {
      // AWS's certificate does not cover a name with further dots.
      base =
        bucket.contains(".")
        ? "https://s3.\(region).amazonaws.com/\(bucket)" : "https://\(bucket).s3.\(region).amazonaws.com"
    }
    let session = try HTTPSession(authorities: settings.authorities)
    (self.session, self.source) = (session, source)
    var found = settings.credentials
    if found == nil { found = try source.fetch(through: session) }
    guard let found else {
      throw S3Error(
        code: "",
        description: "there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "
          + "or AWS_PROFILE to a profile that ~/.aws/credentials has")
    }
    credentials = try found.checked()
  }

  /// Repeats a request that fails on its way, that the service is too busy for, or whose credentials have expired.
  func request(
    _ method: String, _ key: String, query: [String: String] = [:], body: [UInt8] = []
  ) throws(S3Error) -> HTTPSession.Response {
    // libcurl before 8.3 signs the query as it stands, so it has to be canonical already.
    let pairs = query.sorted { $0.key < $1.key }.map { "\($0.key)=\(HTTPSession.encoded($0.value))" }
    let path = key.split(separator: "/", omittingEmptySubsequences: false).map { HTTPSession.encoded(String($0)) }
    let url = "\(base)/\(path.joined(separator: "/"))" + (pairs.isEmpty ? "" : "?" + pairs.joined(separator: "&"))
    var headers = ["x-amz-content-sha256: \(Digest.hex(Digest.sha256(body)))"]
    if method == "PUT" || method == "POST" { headers.append("content-type: application/octet-stream") }
    // A bucket with Object Lock refuses an upload without it.
    if method == "PUT", let digest = Self.md5(of: body) { headers.append("content-md5: \(Base64.encode(digest))") }
    let began = clock.now()
    var (schedule, random, mayRenew) = (RetrySchedule(hasAnswered: hasAnswered), SystemRandomNumberGenerator(), true)
    while true {
      let token = credentials.token.map { ["x-amz-security-token: \($0)"] } ?? []
      let response = session.send(method, url, headers: headers + token, body: body, signer: (region, credentials))
      let result = response.result
      // The completion of an upload may fail behind status 200.
      let mayBeError = response.status >= 300 || method == "POST"
      let code = result == CURLE_OK && mayBeError ? response.values("Code").first : nil
      if result == CURLE_OK, response.status < 300, code == nil {
        hasAnswered = true
        return response
      }
      if let code, Self.expiryCodes.contains(code), exchange(&mayRenew, with: false),
        let renewed = try source.fetch(through: session), renewed != credentials
      {
        credentials = try renewed.checked()
        continue
      }
      let mayPass =
        result != CURLE_OK
        ? result != CURLE_PEER_FAILED_VERIFICATION && result != CURLE_URL_MALFORMAT
        : [200, 408, 429].contains(response.status) || response.status >= 500 || code == "RequestTimeout"
      // An error in S3's own words shows that the address is right. So does the 503 of a load balancer.
      if code != nil || response.status == 503, !exchange(&hasAnswered, with: true) {
        schedule = RetrySchedule(hasAnswered: true)
      }
      guard mayPass, let pause = schedule.pause(after: clock.now() - began, using: &random) else {
        throw S3Error(code: code ?? "", description: "\(method) \(base)/\(key): \(response.failure)")
      }
      clock.wait(pause)
    }
  }

  /// - Returns: nil where OpenSSL is not allowed to compute MD5.
  private static func md5(of bytes: [UInt8]) -> [UInt8]? {
    var digest = [UInt8](repeating: 0, count: 16)
    return EVP_Digest(bytes, bytes.count, &digest, nil, EVP_md5(), nil) == 1 ? digest : nil
  }
}

extension S3Settings.Credentials {
  /// They go into the lines of a header.
  fileprivate func checked() throws(S3Error) -> Self {
    guard [keyID, secret, token ?? ""].allSatisfy({ $0.utf8.allSatisfy { $0 > 32 } }) else {
      throw S3Error(code: "", description: "the credentials have a blank or a line end in them")
    }
    return self
  }
}
