import Foundation
import Operator
import Testing

@Suite struct StatusTests {
  private let start = Date(timeIntervalSince1970: 1_800_000_000)

  @Test("an unchanged status gets a new time twice a minute")
  func heartbeat() throws {
    let status = try #require(StatusReport().update(of: [:], now: start))
    #expect(status.observedAt == "2027-01-15T08:00:00Z")
    #expect(StatusReport().update(of: ["status": status], now: start + 29) == nil)
    #expect(StatusReport().update(of: ["status": status], now: start + 30)?.observedAt == "2027-01-15T08:00:30Z")
  }

  @Test("an operator that ends leaves no claim of health")
  func farewell() {
    let conditions: JSON = [
      ["type": "Accepted", "status": "True"], ["type": "Healthy", "status": "True"],
      ["type": "Ready", "status": "True"],
    ]
    let status = StatusReport.farewell(after: ["health": "Healthy", "size": 3, "conditions": conditions], now: start)
    #expect(status.health == "Unknown")
    #expect(status.size == 3)
    #expect(status.conditions.elements.map { $0.status.text } == ["True", "Unknown", "Unknown"])
  }
}
