import Server
import Testing

@Suite("A change of a file of settings")
struct SettingsTextTests {
  @Test(
    "keeps the other settings, however the file is written",
    arguments: [
      "zone: a\r\nsql_port: 7\r\n", "zone: a\rsql_port: 7",
      "  zone: a\n  sql_port: 7\n",
      "sql_port: 7\nzone:\n  a\n", "\"zone\" : a\nsql_port: 7\n", "---\nsql_port: 7\n...\n",
      #"{"zone": "a", "sql_port": 7}"#,
      "{\nzone: a, sql_port: 7\n}",
    ])
  func keepsSettings(text: String) throws {
    let new = try SettingsText.setting([("zone", "b")], in: text, named: "apus.yaml")
    let settings = try NodeConfiguration.load(file: ("apus.yaml", new), environment: [:], flags: [:])
    #expect(settings.zone == "b" && settings.sqlPort == 7, "\(new)")
  }

  @Test("keeps comments")
  func keepsComments() throws {
    let new = try SettingsText.setting(
      [("zone", "1")], in: "zone: a\r\n# Ours\r\n\r\nsql_port: 7\r\n", named: "apus.yaml")
    #expect(new == "# Ours\n\nsql_port: 7\nzone: '1'\n")
  }
}
