import COpenSSL
import Crypto
import Foundation
import HTTPClient

/// Signed requests to one bucket. One thread at a time may use it.
final class S3Connection {
  private let client: HTTPClient
  private let source: CredentialSource
  private var credentials: S3Settings.Credentials
  private var address: BucketAddress
  private let clock: RetryClock
  private var hasAnswered: Bool

  /// Newer credentials may mend these.
  private static let expiryCodes = ["ExpiredToken", "InvalidToken", "TokenRefreshRequired", "InvalidAccessKeyId"]

  init(bucket: String, _ settings: S3Settings, source: CredentialSource, clock: RetryClock) throws(S3Error) {
    (self.clock, hasAnswered) = (clock, settings.hasAnswered ?? false)
    address = try BucketAddress(of: bucket, settings)
    var options = HTTPClient.Options(deadline: .stall(seconds: 30), bodyBytesMax: .max)
    options.connectSeconds = 5
    options.authorities = settings.authorities
    options.usesProxy = true
    let client = HTTPClient(options)
    self.client = client
    self.source = source
    var found = settings.credentials
    if found == nil { found = try source.fetch(through: client) }
    guard let found else {
      throw S3Error(
        code: "",
        description: "there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "
          + "or AWS_PROFILE to a profile that ~/.aws/credentials has")
    }
    credentials = try found.checked()
  }

  /// Repeats a request that fails on its way, that the service is too busy for, whose credentials have expired, or that went to
  /// the wrong region.
  func request(
    _ method: String, _ key: String, query: [String: String] = [:], body: [UInt8] = []
  ) throws(S3Error) -> HTTPClient.Response {
    // libcurl before 8.3 signs the query as it stands, so it has to be canonical already.
    let pairs = query.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.percentEncoded)" }
    let path = key.split(separator: "/", omittingEmptySubsequences: false).map { String($0).percentEncoded }
    let target = path.joined(separator: "/") + (pairs.isEmpty ? "" : "?" + pairs.joined(separator: "&"))
    var headers = ["x-amz-content-sha256: \(Digest.hex(Digest.sha256(body)))"]
    let hasBody = method == "PUT" || method == "POST"
    if hasBody { headers.append("content-type: application/octet-stream") }
    // A bucket with Object Lock refuses an upload without it.
    if method == "PUT", let digest = Self.md5(of: body) { headers.append("content-md5: \(Base64.encode(digest))") }
    let began = clock.now()
    var (schedule, random, mayRenew) = (RetrySchedule(hasAnswered: hasAnswered), SystemRandomNumberGenerator(), true)
    var mayMove = true
    while true {
      let token = credentials.token.map { ["x-amz-security-token: \($0)"] } ?? []
      let response = client.send(
        method, "\(address.url)/\(target)", headers: headers + token, body: hasBody ? body : nil,
        as: .s3(region: address.region, keyID: credentials.keyID, secret: credentials.secret))
      // The completion of an upload may fail behind status 200.
      let mayBeError = response.status >= 300 || method == "POST"
      let code = response.failure == nil && mayBeError ? response.values("Code").first : nil
      if response.failure == nil, response.status < 300, code == nil {
        hasAnswered = true
        return response
      }
      if let code, Self.expiryCodes.contains(code), exchange(&mayRenew, with: false),
        let renewed = try source.fetch(through: client), renewed != credentials
      {
        credentials = try renewed.checked()
        continue
      }
      let region = response.otherRegion(code: code)
      if let region, exchange(&mayMove, with: false), address.move(to: region) { continue }
      // An error in S3's own words shows that the address is right. So does the 503 of a load balancer.
      if code != nil || response.status == 503, !exchange(&hasAnswered, with: true) {
        schedule = RetrySchedule(hasAnswered: true)
      }
      guard response.mayPass(code: code), let pause = schedule.pause(after: clock.now() - began, using: &random) else {
        let place = response.values("Endpoint").first ?? region
        let hint = place.map { " (the bucket is at \($0): set the region or the endpoint)" } ?? ""
        throw S3Error(code: code ?? "", description: "\(method) \(address.url)/\(key): \(response.cause)\(hint)")
      }
      clock.wait(max(pause, min(.seconds(response.retryAfterSeconds), RetrySchedule.outageMax - (clock.now() - began))))
    }
  }

  /// - Returns: nil where OpenSSL is not allowed to compute MD5.
  private static func md5(of bytes: [UInt8]) -> [UInt8]? {
    var digest = [UInt8](repeating: 0, count: 16)
    return EVP_Digest(bytes, bytes.count, &digest, nil, EVP_md5(), nil) == 1 ? digest : nil
  }
}

extension HTTPClient.Response {
  /// Whether the same request may succeed later.
  fileprivate func mayPass(code: String?) -> Bool {
    if let failure { return !failure.isPermanent }
    // The store lacks the function, or this version of HTTP.
    if status == 501 || status == 505 { return false }
    return [200, 408, 429].contains(status) || status >= 500
      || ["RequestTimeout", "OperationAborted", "TemporaryRedirect"].contains(code)
  }

  /// The bucket's region, where the answer says that the request was for another one.
  fileprivate func otherRegion(code: String?) -> String? {
    let codes = ["AuthorizationHeaderMalformed", "IllegalLocationConstraintException", "InvalidRegion"]
    guard [301, 302, 307].contains(status) || codes.contains(code ?? "") else { return nil }
    if let named = headers["x-amz-bucket-region"] ?? values("Region").first { return named }
    let host = /s3[.-]([a-z]{2}(?:-[a-z]+)+-[0-9]+)\.amazonaws\.com(?:\.cn)?$/
    let sentence = /^The ([a-z-]+-[0-9]+) location constraint/
    let found = values("Endpoint").first?.firstMatch(of: host) ?? values("Message").first?.firstMatch(of: sentence)
    return found.map { String($0.1) }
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
