import PostgresClient
import Testing

extension ClusterTests {
  /// Both servers read the system's time zone database; PostgreSQL says which zones and abbreviations there are.
  @Suite("Time zones")
  struct TimeZoneTests {
    private let servers: Comparison

    init() throws {
      servers = try Comparison()
      try servers.prepare(["SET TimeZone = 'UTC'"])
    }

    private func names(_ query: String) throws -> [String] {
      try servers.reference.execute(query).rows.compactMap { $0[0] }
    }

    private func expectSameRows(_ query: String, _ subject: String) throws {
      let (ours, reference) = try servers.ask(query)
      let lines = [ours, reference].map { $0.description.split(separator: "\n") }
      let difference = zip(lines[0], lines[1]).first { $0 != $1 }
      #expect(difference == nil && reference.error == nil, "\(subject): \(difference ?? (lines[0][0], lines[1][0]))")
    }

    @Test("have PostgreSQL's offsets and abbreviations through their history, and beyond their files")
    func allZones() throws {
      let zones = try names("SELECT name FROM pg_timezone_names WHERE name NOT LIKE 'posix/%'")
      #expect(zones.count > 500)
      for zone in zones {
        try servers.prepare(["SET TimeZone = '\(zone.lowercased())'"])
        try expectSameRows(
          """
          SELECT current_setting('TimeZone'), t::timestamptz, to_char(t AT TIME ZONE 'UTC', 'HH24:MI:SS TZ')
          FROM generate_series(timestamp '1880-01-01', '2060-01-01', '911 days 7 hours') t
          """, zone)
      }
    }

    @Test(
      "read the hours that the clock skips and repeats as PostgreSQL does",
      arguments: [
        "CET", "US/Eastern", "Australia/Lord_Howe", "Europe/Dublin", "America/Nuuk", "Africa/Casablanca", "AAA5BBB",
        "<+0330>-3:30<+0430>,J79/24,263/24", "AAA-10BBB-11:30,M10.5.0,M3.5.0/-1", "UTC+3", "-05:30",
      ])
    func changes(zone: String) throws {
      try servers.prepare(["SET TimeZone = '\(zone)'"])
      for year in [2024, 2100] {
        try expectSameRows(
          """
          SELECT t::timestamptz, to_char(t AT TIME ZONE 'UTC', 'HH24:MI TZ')
          FROM generate_series(timestamp '\(year)-01-01', '\(year)-12-31', '1 day') d,
            generate_series(d - interval '3 hours', d + interval '8 hours', '30 minutes') t
          WHERE (d + interval '1 day')::timestamptz - (d - interval '1 day')::timestamptz <> '2 days' OR extract(doy FROM d) = 9
          ORDER BY 1, 2
          """, zone)
      }
    }

    @Test("have abbreviations that mean what they meant at the time")
    func abbreviations() throws {
      let abbreviations = try names("SELECT abbrev FROM pg_timezone_abbrevs")
      #expect(abbreviations.count > 150)
      for name in abbreviations {
        try expectSameRows(
          """
          SELECT (t || ' \(name)')::timestamptz, t AT TIME ZONE '\(name)', t::timestamptz AT TIME ZONE '\(name)'
          FROM generate_series(timestamp '1900-01-01', '2040-01-01', '3 years 5 months') t
          """, name)
      }
    }

    @Test("are listed", arguments: ["pg_timezone_names", "pg_timezone_abbrevs"])
    func list(_ view: String) throws { try expectSameRows("SELECT * FROM \(view) ORDER BY 1", view) }
  }
}
