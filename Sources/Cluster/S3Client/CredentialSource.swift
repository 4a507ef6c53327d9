import Foundation
import HTTPClient

/// The credentials of this process, from the variables and files of AWS's own tools. Each call reads them anew.
package struct CredentialSource {
  private let environment: [String: String]
  private let read: (String) -> String?

  /// - Parameter read: the text of a file; nil where there is none.
  package init(environment: [String: String], read: @escaping (String) -> String?) {
    (self.environment, self.read) = (environment, read)
  }

  /// - Returns: nil where none are configured.
  func fetch(through client: HTTPClient) throws(S3Error) -> S3Settings.Credentials? {
    let profile = Profile(environment: environment, read: read)
    if let keys = profile.keys { return keys }
    if let file = profile.value("web_identity_token_file", or: "AWS_WEB_IDENTITY_TOKEN_FILE"),
      let role = profile.value("role_arn", or: "AWS_ROLE_ARN")
    {
      return try assume(role, withTokenIn: file, profile, client)
    }
    guard let command = profile.value("credential_process") else { return nil }
    return try Self.run(command)
  }

  /// `AssumeRoleWithWebIdentity` of the Security Token Service.
  private func assume(
    _ role: String, withTokenIn file: String, _ profile: Profile, _ client: HTTPClient
  ) throws(S3Error) -> S3Settings.Credentials {
    guard let token = read(file)?.trimmingCharacters(in: .whitespacesAndNewlines) else {
      throw S3Error(code: "", description: "the web identity token in \(file) cannot be read")
    }
    let endpoint =
      profile.value("endpoint_url", or: "AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL")
      ?? "https://" + BucketAddress.host(of: "sts", in: profile.region ?? "us-east-1")
    let form = [
      ("Action", "AssumeRoleWithWebIdentity"), ("Version", "2011-06-15"), ("RoleArn", role),
      ("RoleSessionName", profile.value("role_session_name", or: "AWS_ROLE_SESSION_NAME") ?? "apus"),
      ("WebIdentityToken", token),
    ].map { "\($0)=\($1.percentEncoded)" }.joined(separator: "&")
    let answer = client.send(
      "POST", endpoint, headers: ["content-type: application/x-www-form-urlencoded"], body: Array(form.utf8))
    guard let keyID = answer.values("AccessKeyId").first, let secret = answer.values("SecretAccessKey").first else {
      throw S3Error(code: "", description: "role \(role) cannot be assumed: \(answer.cause)")
    }
    return S3Settings.Credentials(keyID: keyID, secret: secret, token: answer.values("SessionToken").first)
  }

  /// What the command prints is never shown, as it may be secret.
  private static func run(_ command: String) throws(S3Error) -> S3Settings.Credentials {
    let (process, pipe) = (Process(), Pipe())
    process.executableURL = URL(fileURLWithPath: "/usr/bin/timeout")
    process.arguments = ["--signal=KILL", "60", "/bin/sh", "-c", command]
    (process.standardInput, process.standardError) = (FileHandle.nullDevice, FileHandle.nullDevice)
    process.standardOutput = pipe
    do { try process.run() } catch {
      throw S3Error(code: "", description: "credential_process cannot start: \(error)")
    }
    let output = (try? pipe.fileHandleForReading.readToEnd()) ?? Data()
    process.waitUntilExit()
    guard process.terminationStatus == 0 else {
      throw S3Error(code: "", description: "credential_process has ended with status \(process.terminationStatus)")
    }
    guard let fields = (try? JSONSerialization.jsonObject(with: output)) as? [String: Any],
      let keyID = fields["AccessKeyId"] as? String, let secret = fields["SecretAccessKey"] as? String
    else { throw S3Error(code: "", description: "credential_process has printed no credentials") }
    return S3Settings.Credentials(keyID: keyID, secret: secret, token: fields["SessionToken"] as? String)
  }
}
