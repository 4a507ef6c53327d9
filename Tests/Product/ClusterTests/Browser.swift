import Foundation
import LiveWorkloads
import Testing

/// Headless Chromium.
enum Browser {
  /// The text that a node's page shows once its script has run.
  /// - Parameter profile: a folder for the browser's files.
  static func text(ofPageAt port: Int, profile: URL) throws -> String {
    let output = try Program.run(
      "/usr/bin/timeout",
      [
        "60", "chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
        "--user-data-dir=\(profile.path)/browser", "--virtual-time-budget=1000", "--dump-dom",
        "http://127.0.0.1:\(port)/",
      ])
    let start = try #require(output.text.range(of: "<body"), "\(output.text)")
    return output.text[start.lowerBound...].replacingOccurrences(of: "<[^>]*>", with: " ", options: .regularExpression)
  }
}
