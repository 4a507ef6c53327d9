import Foundation
import Synchronization

/// A node's `/status`. The program supplies the reader of it, of placement files and of settings, so this module needs no server.
package protocol StatusPage: Sendable {
  init(json: String) throws
  var view: ClusterView { get }
  /// Fills in the rules, whether they are applied, and a fault of the placement file.
  static func demands(of spec: ClusterSpec, on page: (any StatusPage)?) -> Demands
  /// Why `apus start` would fail with these settings. It reads the files that they name for traces.
  static func fault(ofSettings settings: [String: String]) -> String?
}

/// Finds the resources. Each gets a thread, so that a long restore or a silent cluster holds up no other.
package struct ClusterOperator: Sendable {
  /// The URL of the API server.
  let server: String
  let image: String
  let domain: String
  let intervalSeconds: Double
  let pages: any StatusPage.Type

  private static let isEnding = Mutex(false)

  package init(server: String, image: String, domain: String, intervalSeconds: Double, pages: any StatusPage.Type) {
    self.server = server
    self.image = image
    self.domain = domain
    self.intervalSeconds = intervalSeconds
    self.pages = pages
  }

  /// - Parameter namespace: nil for all.
  package func run(in namespace: String?) -> Never {
    let api = Kubernetes(server: server, namespace: namespace)
    var known: Set<String> = []
    while true {
      do {
        for resource in try api.send("GET", .cluster).items.elements {
          guard let name = resource.metadata.name.text, let namespace = resource.metadata.namespace.text,
            let uid = resource.metadata.uid.text, known.insert(uid).inserted
          else { continue }
          Thread.detachNewThread {
            Reconciler(Manifests(name: name, namespace: namespace, uid: uid, options: self)).run()
          }
        }
      } catch {
        Self.log("error: \(error)")
      }
      Thread.sleep(forTimeInterval: intervalSeconds)
    }
  }

  /// Marks the health of each cluster as unknown. No round writes a status afterwards.
  package func resign(in namespace: String?) {
    Self.isEnding.withLock { $0 = true }
    do {
      for resource in try Kubernetes(server: server, namespace: namespace).send("GET", .cluster).items.elements {
        guard let name = resource.metadata.name.text, resource.status != .null else { continue }
        try Kubernetes(server: server, namespace: resource.metadata.namespace.text)
          .setStatus(of: name, to: StatusReport.farewell(after: resource.status, now: Date()))
      }
    } catch {
      Self.log("error: \(error)")
    }
  }

  static func unlessEnding(_ write: () throws -> Void) throws {
    try isEnding.withLock { if !$0 { try write() } }
  }

  static func log(_ text: String) {
    try? FileHandle.standardError.write(contentsOf: Data("\(Date().formatted(.iso8601)) \(text)\n".utf8))
  }
}
