import Operator
import Testing

@Suite struct SpecCheckTests {
  @Test("settings that would take a node down are faults, unless the nodes already run with them")
  func settings() throws {
    let faults: [(JSON, String)] = [
      (["host_rules": "hostssl all all all cert"], "hostRules"),
      (["trace_headers_file": "/etc/headers"], "/run/apus/files/ENTRY"),
      (["trace_ca_file": "ca.crt"], "/run/apus/files/ENTRY"),
      (["memory_mib": 4000, "row_cache_mib": 97], "memory_mib 4000 plus row_cache_mib 97 is more than"),
    ]
    var plain = try World().spec
    plain.resources = ["limits": ["memory": "4Gi"]]
    var spec = plain
    for (settings, reason) in faults {
      spec.settings = settings
      #expect(NodeSettings.fault(of: spec, after: plain)?.contains(reason) == true, "\(settings)")
      #expect(NodeSettings.fault(of: spec, after: spec) == nil)
    }
    spec.settings = ["memory_mib": 4096, "column_cache_mib": -1, "trace_ca_file": "/run/apus/files/ca.crt"]
    #expect(NodeSettings.fault(of: spec, after: nil) == nil)
    spec.resources = ["limits": ["memory": "4096m"]]
    #expect(NodeSettings.fault(of: spec, after: nil) == "a node cannot run within a memory limit of 4096m")
  }

  @Test("host rules are read as a node reads them")
  func hostRules() throws {
    var spec = try World().spec
    spec.hostRules = "hostssl shop +web 10.1.0.0/16 scram-sha-256\n"
    #expect(NodeSettings.fault(of: spec, after: nil) == nil)
    spec.hostRules = "# all\nhostssl all all all ldap"
    #expect(NodeSettings.fault(of: spec, after: nil)?.hasPrefix("hostRules, line 2: ") == true)
  }

  @Test("a full quota has room for a pod that replaces one of its size")
  func quota() {
    func pod(_ memory: JSON, priority: JSON = .null) -> JSON {
      ["priorityClassName": priority, "containers": [["name": "apus", "resources": ["limits": ["memory": memory]]]]]
    }
    func limiting(_ spec: JSON) -> Quota {
      let status: JSON = [
        "hard": ["pods": "3", "requests.memory": "14Gi"], "used": ["pods": "3", "requests.memory": "12Gi"],
      ]
      return Quota(["metadata": ["name": "q"], "spec": spec, "status": status])
    }
    let old = [pod("4Gi"), pod("4Gi"), pod("4096Mi")]
    let all = limiting([:])
    #expect(all.obstacle(to: 3, of: pod("4Gi"), replacing: old) == nil)
    #expect(all.obstacle(to: 1, of: pod("6Gi"), replacing: [old[0]]) == nil)
    #expect(
      all.obstacle(to: 3, of: pod("6Gi"), replacing: old)
        == "the pods would exceed the quota q, which allows 14Gi of requests.memory, with 12Gi in use")
    #expect(all.obstacle(to: 4, of: pod("1Gi"), replacing: old)?.contains("3 of pods") == true)

    let scope: JSON = ["scopeName": "PriorityClass", "operator": "In", "values": ["high"]]
    let high = limiting(["scopeSelector": ["matchExpressions": [scope]]])
    #expect(high.obstacle(to: 3, of: pod("6Gi"), replacing: old) == nil)
    #expect(high.obstacle(to: 1, of: pod("4Gi", priority: "high"), replacing: [old[0]]) != nil)
  }
}
