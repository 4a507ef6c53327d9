private import CConsoleFiles
import Foundation
import Keys
import Runtime
import Schema
import Sessions
import Synchronization
import Values

/// A client of the HTTP port that has logged in.
package struct Visitor: Sendable {
  let role: String
  let obstacle: @Sendable (_ database: String) -> String?

  /// - Parameter obstacle: why the SQL port would not let this client into a database; nil where it would.
  package init(role: String, obstacle: @escaping @Sendable (_ database: String) -> String?) {
    (self.role, self.obstacle) = (role, obstacle)
  }
}

/// The web console: its files, and the rows that they show.
package final class Console: Sendable {
  package struct Page: Sendable {
    package var status = 200
    package var contentType: String
    package var body: String
  }

  /// Nothing comes from other hosts, nothing inline runs, and no script can turn a text into markup.
  package static let securityPolicy = """
    default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; \
    form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'
    """

  private static let contentTypes = [
    "html": "text/html", "css": "text/css", "js": "text/javascript", "svg": "image/svg+xml",
  ]
  /// Further requests are refused, so that browsers cannot crowd out the node's clients.
  private static let runningMax = 32

  private let sessions: VisitorSessions
  private let runningCount = Atomic(0)

  /// - Parameter databases: the names of all databases.
  package init(sessions: SQLSessionFactory, node: NodeID, loop: any Loop, databases: @escaping @Sendable () -> [String])
  {
    self.sessions = VisitorSessions(sessions, node: node, loop: loop, databases: databases)
  }

  /// - Returns: nil for a path that is not the console's.
  package func page(at path: String, _ arguments: [String: String], for visitor: Visitor) async -> Page? {
    let parts = path.split(separator: "/").map(String.init)
    if parts.isEmpty { return Self.file("index.html") }
    guard parts[0] == "console" else { return nil }
    guard parts.count == 3, parts[1] == "data" else { return Self.file(parts.dropFirst().joined(separator: "/")) }
    let listing = ConsoleListing.named[parts[2]]
    guard listing != nil || parts[2] == "plan" else { return nil }
    defer { runningCount.subtract(1, ordering: .relaxed) }
    do throws(SQLError) {
      guard runningCount.add(1, ordering: .relaxed).newValue <= Self.runningMax else {
        throw SQLError(.insufficientResources, "this node's console is busy")
      }
      guard let listing else { return Self.json(try await GenericPlan(arguments, for: visitor, in: sessions)) }
      return Self.json(try await listing.answer(arguments, for: visitor, in: sessions))
    } catch {
      let failure = ["code": error.state.code, "message": error.message, "detail": error.detail, "hint": error.hint]
      return Self.json(failure, status: Self.status(of: error))
    }
  }

  private static func file(_ path: String) -> Page? {
    guard let text = console_file(path),
      let type = path.split(separator: ".").last.flatMap({ contentTypes[String($0)] })
    else { return nil }
    return Page(contentType: "\(type); charset=utf-8", body: String(cString: text))
  }

  private static func json(_ answer: some Encodable, status: Int = 200) -> Page {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    guard let bytes = try? encoder.encode(answer) else {
      return Page(status: 500, contentType: "text/plain", body: "the answer cannot be written\n")
    }
    return Page(status: status, contentType: "application/json", body: String(decoding: bytes, as: UTF8.self) + "\n")
  }

  private static func status(of error: SQLError) -> Int {
    if error.state == .insufficientPrivilege { return 403 }
    return switch error.state.code.prefix(2) {
    case "28": 403
    case "08", "40", "53", "57": 503
    case "XX": 500
    default: 400
    }
  }
}
