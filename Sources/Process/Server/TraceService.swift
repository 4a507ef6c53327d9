import Logging
import Runtime
import Tablet
import TraceExport
import Traces
import Transport

/// The tracer of a node that has a collector, and the export of its spans.
struct TraceService: Sendable {
  let tracer: Tracer
  let exporter: TraceExporter

  /// Nil for a node without `trace_endpoint`.
  init?(_ configuration: NodeConfiguration, runtime: Runtime, logger: Logger) throws(ConfigurationError) {
    guard let collector = try configuration.collector() else { return nil }
    tracer = Tracer(
      sampleRate: configuration.traceSampleRate, clock: { [clock = runtime.clock] in clock.monotonicNanoseconds() },
      random: { [random = runtime.random] in random.next() })
    let resource = [
      ("service.name", "apus"), ("service.version", ApusVersion.text),
      ("service.instance.id", "\(configuration.cluster.lowercased())/\(configuration.node)"),
      ("apus.node", "\(configuration.node)"), ("cloud.provider", configuration.cloud),
      ("cloud.region", configuration.region), ("cloud.availability_zone", configuration.zone),
    ]
    exporter = TraceExporter(of: tracer.queue, to: collector, resource: resource, runtime: runtime, logger: logger)
  }

  var calls: CallTracing {
    let names = (0...UInt8.max).map { number in NodeService(rawValue: number).map { "\($0)" } ?? "\(number)" }
    return CallTracing(tracer) { names[Int($0)] }
  }
}

extension NodeConfiguration {
  package func checkTraceSettings() throws(ConfigurationError) { _ = try collector() }

  fileprivate func collector() throws(ConfigurationError) -> Collector? {
    guard !traceEndpoint.isEmpty else {
      guard traceHeadersFile.isEmpty, traceAuthorityFile.isEmpty else {
        throw ConfigurationError("trace_headers_file and trace_ca_file need the setting trace_endpoint")
      }
      return nil
    }
    let files = PosixFileSystem()
    var setting = "trace_endpoint"
    do {
      var collector = try Collector(endpoint: traceEndpoint)
      setting = "trace_headers_file"
      if !traceHeadersFile.isEmpty { try collector.setHeaders(from: try files.read(traceHeadersFile)) }
      setting = "trace_ca_file"
      if !traceAuthorityFile.isEmpty {
        _ = try files.read(traceAuthorityFile)
        collector.authorities = traceAuthorityFile
      }
      return collector
    } catch {
      throw ConfigurationError("\(setting): \(error)")
    }
  }
}
