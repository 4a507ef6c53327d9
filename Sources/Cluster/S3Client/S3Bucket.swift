import Foundation
import HTTPClient

/// The objects of one bucket. Every call blocks, and one thread at a time may make them.
package final class S3Bucket {
  private let connection: S3Connection
  /// A larger object goes in parts of this size, so a failure repeats only one of them.
  private static let partBytes = 8 << 20

  /// - Parameter source: asked where the settings have no credentials, or theirs have expired.
  package init(_ name: String, _ settings: S3Settings, source: CredentialSource, clock: RetryClock = .real)
    throws(S3Error)
  {
    connection = try S3Connection(bucket: name, settings, source: source, clock: clock)
  }

  /// - Returns: nil where there is no such object.
  package func get(_ key: String) throws(S3Error) -> [UInt8]? {
    do { return try connection.request("GET", key).body } catch {
      guard error.code == "NoSuchKey" else { throw error }
      return nil
    }
  }

  /// The object appears whole or not at all.
  package func put(_ key: String, _ bytes: [UInt8]) throws(S3Error) {
    if bytes.count <= Self.partBytes { return _ = try connection.request("PUT", key, body: bytes) }
    guard let upload = try connection.request("POST", key, query: ["uploads": ""]).values("UploadId").first else {
      throw S3Error(code: "", description: "the store has begun no upload of \(key)")
    }
    do throws(S3Error) {
      var parts = ""
      for (index, start) in stride(from: 0, to: bytes.count, by: Self.partBytes).enumerated() {
        let part = try connection.request(
          "PUT", key, query: ["partNumber": "\(index + 1)", "uploadId": upload],
          body: Array(bytes[start...].prefix(Self.partBytes)))
        parts += "<Part><PartNumber>\(index + 1)</PartNumber><ETag>\(part.headers["etag"] ?? "")</ETag></Part>"
      }
      let list = "<CompleteMultipartUpload>\(parts)</CompleteMultipartUpload>"
      let answer = try connection.request("POST", key, query: ["uploadId": upload], body: Array(list.utf8))
      guard !answer.values("CompleteMultipartUploadResult").isEmpty else {
        throw S3Error(code: "", description: "the store has not confirmed the upload of \(key)")
      }
    } catch {
      // The answer to the completion was lost.
      if error.code == "NoSuchUpload", try get(key) == bytes { return }
      _ = try? connection.request("DELETE", key, query: ["uploadId": upload])
      throw error
    }
  }

  package func delete(_ key: String) throws(S3Error) { _ = try connection.request("DELETE", key) }

  /// All keys with a prefix.
  package func keys(from prefix: String) throws(S3Error) -> [String] {
    var (keys, query): ([String], [String: String]) = ([], ["list-type": "2", "prefix": prefix])
    while true {
      let page = try connection.request("GET", "", query: query)
      guard let isTruncated = page.values("IsTruncated").first else {
        throw S3Error(code: "", description: "what the endpoint answers is no listing of S3")
      }
      keys += page.values("Key")
      guard isTruncated == "true" else { return keys }
      guard let token = page.values("NextContinuationToken").first, token != query["continuation-token"] else {
        throw S3Error(code: "", description: "the store does not say where its listing goes on")
      }
      query["continuation-token"] = token
    }
  }
}
