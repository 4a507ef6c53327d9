/// Where the requests for a bucket go, and the region that they are signed for.
package struct BucketAddress {
  private let bucket: String
  private let endpoint: String?
  private let isFixed: Bool
  package private(set) var region: String

  package init(of bucket: String, _ settings: S3Settings) throws(S3Error) {
    self.bucket = bucket
    endpoint = settings.endpoint.map { $0.hasSuffix("/") ? String($0.dropLast()) : $0 }
    region = settings.region ?? "us-east-1"
    isFixed = settings.isRegionFixed ?? false
    guard let endpoint else { return }
    guard endpoint.hasPrefix("http://") || endpoint.hasPrefix("https://"), !endpoint.contains("@") else {
      throw S3Error(code: "", description: "the endpoint is not http://host:port or https://host")
    }
  }

  /// A slash and the key follow it.
  package var url: String {
    if let endpoint {
      return endpoint.contains("{bucket}") ? endpoint.replacing("{bucket}", with: bucket) : "\(endpoint)/\(bucket)"
    }
    let host = Self.host(of: "s3", in: region)
    // AWS's certificate does not cover a name with further dots.
    return bucket.contains(".") ? "https://\(host)/\(bucket)" : "https://\(bucket).\(host)"
  }

  static func host(of service: String, in region: String) -> String {
    "\(service).\(region).amazonaws.com" + (region.hasPrefix("cn-") ? ".cn" : "")
  }

  /// Takes the region that the store has named. The store never chooses the host, which gets the rows and the session's token.
  /// - Returns: false where the region is fixed or the same, or where that is no name of one.
  package mutating func move(to other: String) -> Bool {
    guard !isFixed, other != region, (1...63).contains(other.utf8.count),
      other.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") })
    else { return false }
    region = other
    return true
  }
}
