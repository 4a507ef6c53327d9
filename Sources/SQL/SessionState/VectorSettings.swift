/// The settings of pgvector. A search here always goes on until it has its rows, in order, so only the first two change anything.
enum VectorSettings {
  static let definitions = [
    setting("hnsw.ef_search", .integer(1...1_000, unit: nil), "40", "size of the dynamic candidate list for search"),
    setting("ivfflat.probes", .integer(1...32_768, unit: nil), "1", "number of probes"),
    setting(
      "hnsw.iterative_scan", .choice(["off", "relaxed_order", "strict_order"]), "off", "mode for iterative scans"),
    setting(
      "hnsw.max_scan_tuples", .integer(1...Int(Int32.max), unit: nil), "20000",
      "max number of tuples to visit for iterative scans"),
    setting("hnsw.scan_mem_multiplier", .real(1...1_000), "1", "multiple of work_mem to use for iterative scans"),
    setting("ivfflat.iterative_scan", .choice(["off", "relaxed_order"]), "off", "mode for iterative scans"),
    setting("ivfflat.max_probes", .integer(1...32_768, unit: nil), "32768", "max number of probes for iterative scans"),
  ]

  private static func setting(_ name: String, _ kind: SettingDefinition.Kind, _ initial: String, _ what: String)
    -> SettingDefinition
  {
    SettingDefinition(
      name: name, kind: kind, initial: initial, category: "Customized Options", summary: "Sets the \(what)")
  }
}
