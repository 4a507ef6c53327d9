import ArgumentParser
import Foundation
import Operator
import Runtime
import Server

/// `apus operator`: runs until SIGTERM or SIGINT.
struct OperatorCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "operator", abstract: "Look after the clusters of a Kubernetes.",
    discussion: "It runs in a pod, under that pod's service account. The Helm chart in cluster/chart installs it.")

  @Option(help: "The image of clusters that name none, without a tag.") var image: String
  @Option(help: "Look only at this namespace. (default: all)") var namespace: String?
  @Option(help: "The DNS domain of the Kubernetes.") var clusterDomain = "cluster.local"
  @Option(help: "Between two looks at a cluster.") var interval = TimeSpan(seconds: 5)

  func run() async throws {
    guard interval.seconds > 0 else { throw ValidationError("--interval must be 1s or more") }
    let environment = ProcessInfo.processInfo.environment
    guard let host = environment["KUBERNETES_SERVICE_HOST"],
      let port = Int(environment["KUBERNETES_SERVICE_PORT"] ?? "")
    else {
      throw CleanExit.failure("error: this is no pod of a Kubernetes\nhint: install the Helm chart in cluster/chart")
    }
    let clusters = ClusterOperator(
      server: "https://\(Address(host: host, port: port))", image: image, domain: clusterDomain,
      intervalSeconds: Double(interval.seconds), pages: StatusDocument.self)
    signal(SIGPIPE, SIG_IGN)
    Thread.detachNewThread { [namespace] in clusters.run(in: namespace) }
    await TerminationSignal.wait()
    clusters.resign(in: namespace)
    // `exit` would take OpenSSL away under the other threads.
    _exit(0)
  }
}
