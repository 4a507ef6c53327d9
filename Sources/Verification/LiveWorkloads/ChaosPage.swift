import Foundation

/// One page of HTML, without anything from elsewhere: the faults over time, and above them what clients got.
package struct ChaosPage {
  package var title: String
  /// What runs the same again.
  package var command: String
  package var record: ChaosRecord

  package init(title: String, command: String, record: ChaosRecord) {
    (self.title, self.command, self.record) = (title, command, record)
  }

  private static let width = 1_000.0
  private static let height = 140.0
  private var end: Double {
    max(1, seconds(record.samples.last?.time ?? .zero), seconds(record.events.last?.time ?? .zero))
  }

  private func seconds(_ time: Duration) -> Double { time / .seconds(1) }
  private func x(_ time: Duration) -> String { number(seconds(time) / end * Self.width) }
  private func number(_ value: Double) -> String { String(format: "%.1f", value) }

  package var html: String {
    let verdict =
      record.report.map {
        $0.isGood ? "Every answer was right, and in time." : "\($0.problems.count) promises were broken."
      }
      ?? "The run did not come to its end."
    let problems = (record.report?.problems ?? []).map { "<li>\(Self.escaped($0))</li>" }.joined()
    return """
      <!DOCTYPE html>
      <html lang="en"><meta charset="utf-8"><title>\(Self.escaped(title))</title>
      <style>
      body { font: 15px/1.5 system-ui, sans-serif; max-width: 1040px; margin: 2em auto; padding: 0 1em; color: #222 }
      svg { width: 100%; background: #fafafa; border: 1px solid #ddd } h2 { font-size: 1em; margin: 1.5em 0 .3em }
      polyline { fill: none; stroke: #2563eb; stroke-width: 1.2 } .slow { stroke: #d97706 } line { stroke: #dc2626; opacity: .45 }
      rect { fill: #dc2626; opacity: .15 } text { font-size: 11px; fill: #555 } code { background: #f3f3f3; padding: .2em .4em }
      td { padding: 0 1em 0 0; vertical-align: top } td:first-child { text-align: right; font-variant-numeric: tabular-nums }
      </style>
      <h1>\(Self.escaped(title))</h1>
      <p><b>\(verdict)</b></p><ul>\(problems)</ul>
      <p>Run it again: <code>\(Self.escaped(command))</code></p>
      <h2>Answers per second</h2>
      \(plot([("", record.samples.map { ($0.time, $0.operationsPerSecond) })], unit: "/s"))
      <h2>Time to an answer: median, and slowest</h2>
      \(plot(
        [
          ("", record.samples.compactMap { sample in sample.median.map { (sample.time, $0) } }),
          ("slow", record.samples.compactMap { sample in sample.slowest.map { (sample.time, $0) } }),
        ], unit: " ms"))
      <p>Lines are events; where it is red, nobody had an answer.</p>
      <h2>What happened</h2>
      <table>\(record.events.map { "<tr><td>\(number(seconds($0.time))) s<td>\(Self.escaped($0.text))</tr>" }.joined())</table>
      </html>
      """
  }

  private func plot(_ series: [(style: String, points: [(time: Duration, value: Double)])], unit: String) -> String {
    let top = max(1, series.flatMap(\.points).map(\.value).max() ?? 1)
    func y(_ value: Double) -> String { number(Self.height - value / top * (Self.height - 12)) }
    let lines = series.map { style, points in
      "<polyline class=\"\(style)\" points=\"\(points.map { "\(x($0.time)),\(y($0.value))" }.joined(separator: " "))\"/>"
    }
    let events = record.events.map { event in
      "<line x1=\"\(x(event.time))\" x2=\"\(x(event.time))\" y1=\"0\" y2=\"\(number(Self.height))\"><title>"
        + "\(Self.escaped(event.text))</title></line>"
    }
    return """
      <svg viewBox="0 0 \(number(Self.width)) \(number(Self.height))">\(outages)\(events.joined())\(lines.joined())\
      <text x="4" y="12">\(number(top))\(unit)</text></svg>
      """
  }

  /// Samples without any answer.
  private var outages: String {
    var before = Duration.zero
    var bars: [String] = []
    for sample in record.samples {
      if sample.median == nil {
        let width = number((seconds(sample.time) - seconds(before)) / end * Self.width)
        bars.append("<rect x=\"\(x(before))\" y=\"0\" width=\"\(width)\" height=\"\(number(Self.height))\"/>")
      }
      before = sample.time
    }
    return bars.joined()
  }

  private static func escaped(_ text: String) -> String {
    text.replacingOccurrences(of: "&", with: "&amp;").replacingOccurrences(of: "<", with: "&lt;")
      .replacingOccurrences(of: "\"", with: "&quot;")
  }
}
