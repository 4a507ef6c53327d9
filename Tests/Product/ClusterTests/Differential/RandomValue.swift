import TestSupport

/// Expressions over texts that are put together at random: input of dates and intervals, templates, regular expressions.
struct RandomValue {
  enum Subject: CaseIterable {
    case dates, intervals, dateTemplates, numberTemplates, regularExpressions, patternSyntax, texts
  }

  private var random: Seed

  init(seed: Seed) { random = seed }

  mutating func expression(_ subject: Subject) -> String {
    switch subject {
    case .dates: "\(one("date|time|timetz|timestamp|timestamptz|timestamptz")) '\(date())'"
    case .intervals: "interval '\(interval())' \(one("|||||year|day|hour|second(1)|day to hour|minute to second"))"
    case .dateTemplates: dateTemplateCall()
    case .numberTemplates: numberTemplateCall()
    case .regularExpressions:
      "regexp_matches('\(some("a|a|b|b|c| |\n", 0...7))', '\(pattern(depth: 0))', '\(one("|||g|i|n|x"))')"
    case .patternSyntax:
      "regexp_match('\(some("a|b|1| |-|]|{|(|*|^|$|.|<", 0...8))', '\(some(Self.patternSigns, 1...5))', '\(one("|||b|e|x|q"))')"
    case .texts: textCall()
    }
  }

  /// Settings that change how dates and intervals are read and written.
  mutating func settings() -> [String] {
    [
      "SET DateStyle = '\(one("ISO|SQL|Postgres|German")), \(one("MDY|DMY|YMD"))'",
      "SET IntervalStyle = \(one("postgres|postgres_verbose|sql_standard|iso_8601"))",
      "SET TimeZone = '\(one("UTC|America/New_York|CET|-1.5|Australia/Lord_Howe"))'",
    ]
  }

  // MARK: Choices

  /// One of the texts between the bars.
  private mutating func one(_ choices: String) -> String {
    let parts = choices.utf8.split(separator: UInt8(ascii: "|"), omittingEmptySubsequences: false)
    return String(decoding: parts[Int.random(in: parts.indices, using: &random)], as: UTF8.self)
  }

  private mutating func some(_ choices: String, _ count: ClosedRange<Int>, separator: String = "") -> String {
    (0..<Int.random(in: count, using: &random)).map { _ in one(choices) }.joined(separator: separator)
  }

  private mutating func happens(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &random) < percent }

  // MARK: Dates and intervals

  private mutating func date() -> String {
    let days = """
      1999-01-08|1/8/1999|08-Jan-99|Jan-08-1999|99-Jan-08|19990108|990108|1999.008|J2451187|J2451187.5|Jan 8 1999|\
      8 January, 99|2021-11-07|2021-03-14|8.1.1999|y2001m2d4|epoch|2012-06-01|294276-12-31|1999-02-30|13 1 2|
      """
    let times = """
      04:05|04:05:06.789|040506|0405|040506.5|T040506|T04:05:06|T040506-08|24:00|23:59:60|12:00 am|1:30 pm|01:30|02:30|\
      5:6.7|allballs|h4mm5s6.5|25:00|1:2:3.0000005||
      """
    let others =
      "+2|-08:00|-0530|+16|Z|EDT|MSK|CET|us/eastern|UTC+3|est5edt|Japan|MET DST|BC|Fri|at|foo|a/b|- 3|12|||||"
    var parts = [one(days), one(times), one(others)]
    if happens(20) { parts = (parts + [one(others)]).shuffled(using: &random) }
    return parts.joined(separator: " ")
  }

  private mutating func interval() -> String {
    if happens(30) {
      return "P" + some("1Y|2M|-3D|1.5W|T|T|4H|5.5S|0001-02-03|00010203|040506|04:05:06|1|1e2D|4:5", 1...3)
    }
    let parts = """
      1|-2|+3|1.5|1-2|-1-11|1:2|-1:2:3.5|1:2.5|2147483647|9223372036854775807|- 4|1 day|2 hours|3 mons|1.5 years|\
      -1.75 weeks|5 ms|7 us|1.5 s|2m|3 decades|2 millenniums|ago|@|1h30m
      """
    return some(parts, 1...3, separator: " ")
  }

  // MARK: Templates

  private mutating func dateTemplateCall() -> String {
    let fields = """
      HH|HH24|MI|SS|MS|US|FF1|FF5|SSSS|AM|a.m.|Y,YYY|YYYY|YYYY|YYY|YY|Y|IYYY|IY|BC|a.d.|MONTH|Month|mon|MM|Day|dy|DDD|IDDD|\
      DD|D|ID|W|WW|IW|CC|J|Q|RM|rm|TZH|TZM|TZ|OF|Yyyy
      """
    let template = (0..<Int.random(in: 1...4, using: &random)).map { _ in
      one("|||||||FM|TM|FX") + one(fields) + one("|||||||TH|th") + one("| | |-|:|\"é x\"|  |T")
    }.joined()
    let time = one(
      "timestamptz '2020-02-29 13:04:05.678912'|timestamp '0050-06-01 BC'|date '2021-01-03'|timestamptz '1890-12-31 00:00:59'"
    )
    let span = one("interval '3 months'|interval '-1 year -2 mons -3 days -04:05:06.7'|interval '2 years 100 hours'")
    if happens(50) { return "to_char(\(happens(30) ? span : time), '\(template)')" }
    let damage = "'\(one("||| |-|0|9|x"))' FROM \(Int.random(in: 1...8, using: &random)) FOR \(one("0|0|0|1"))"
    return "\(one("to_date|to_timestamp"))(overlay(to_char(\(time), '\(template)') PLACING \(damage)), '\(template)')"
  }

  private mutating func numberTemplateCall() -> String {
    let template = [
      one("|||FM"), one("||||||S|MI|PL|SG|L|\"x\""), some("9|9|99|0|,|G| ", 0...4), one("|.|D|.|V"),
      some("9|9|0", 0...3),
      one("|||||S|MI|PL|SG|PR|TH|th|L|EEEE|é"),
    ].joined()
    let number =
      "(\(one("0|1|-1|12|-485|0.5|-0.05|148.5|1234.567|-12345.678|0.001|99.995")))::\(one("numeric|float8|float4|int8"))"
    let text = "to_char(\(number), '\(happens(3) ? one("RN|FMrn") : template)')"
    return happens(60) ? text : "to_number(\(text), '\(template)')"
  }

  // MARK: Regular expressions

  private static let patternSigns = #"""
    a|b|1|-|]|[|[^|{|}|{1}|{1,|\{1\}|(|)|\(|\)|*|+|?|^|$|.|\<|\1|\12|\d|\W|\x61|\141|\|[:alpha:]|[.a.]|[=a=]|(?#x)|(?x)|\#
    (?i)|***=|#|[[:<:]]| |a
    """#

  private mutating func pattern(depth: Int) -> String {
    (0..<(happens(25) ? 2 : 1)).map { _ in
      (0..<Int.random(in: 1...3, using: &random)).map { _ in atom(depth: depth) }.joined()
    }.joined(separator: "|")
  }

  private mutating func atom(depth: Int) -> String {
    let quantifier = one("||||||*|*|+|?|*?|+?|??|{2}|{1,2}|{0,2}?|{1,1}?|{1,1}")
    if depth < 2, happens(30) { return one("(|(|(?:") + pattern(depth: depth + 1) + ")" + quantifier }
    if depth < 2, happens(5) { return one("(?=|(?!|(?<=|(?<!") + pattern(depth: depth + 1) + ")" }
    if happens(8) { return one(#"^|$|\y|\m"#) }
    return (depth == 0 && happens(8) ? #"\1"# : one(#"a|a|b|b|c|.|[ab]|[^a]|\w|A"#)) + quantifier
  }

  // MARK: Text

  /// Of pieces that Swift's `Character` would join, or take for each other: marks behind punctuation, CRLF, é in two forms.
  private mutating func textCall() -> String {
    let calls = #"""
      quote_literal(a)|quote_ident(a)|format('%I %L %5s', a, b, a)|format(a, b)|ARRAY[a, b]|ROW(a, b)|a::text[]|\#
      ('{' + a + '}')::text[]|to_json(a)|jsonb_build_object(a, 1, b, 2)|json_build_object(a, 1) -> b|to_jsonb(ARRAY[a]) ? b|\#
      jsonb_build_object(a, 1) - ARRAY[b]|(jsonb_build_object(a, 1))[b]|btrim(a, b)|rtrim(a)|split_part(a, b, 2)|\#
      string_to_array(a, b)|string_to_array(a, NULL, b)|replace(a, b, 'x')|strpos(a, b)|translate(a, b, 'xy')|reverse(a)|\#
      left(a, 2)|lpad(a, 5, b)|length(a)|upper(a)|lower(a)|initcap(a)|a = b|a < b|a LIKE b|a ILIKE b|a SIMILAR TO b|\#
      starts_with(a, b)|a::char(2)|a::varchar(2)|a::char(5) = b::char(3)|a::"char"|a::name|ARRAY[a] @> ARRAY[b]|\#
      regexp_replace(a, 'e', b, 'g')|regexp_replace('e e', 'e', 'x', 'g' + a)|regexp_split_to_array(a, '\s')|\#
      to_char(1, a)|to_char(date '2020-01-02', a)|(SELECT count(DISTINCT x) FROM unnest(ARRAY[a, b]) x)|\#
      (SELECT option_value FROM pg_options_to_table(ARRAY['k=' + a]))|a::bytea|a::boolean|('1' + a)::int
      """#
    let pieces = "e|\u{e9}|e\u{301}|\u{301}|\u{301}|''|\"|\\| |\r\n|\r|\n|,|%|_|\u{212a}|K|\u{130}|\u{200d}|\u{a0}"
    let call = one(calls).replacing(" + ", with: " || ")
    return "\(call) FROM (SELECT '\(some(pieces, 0...4))'::text, '\(some(pieces, 0...2))'::text) t (a, b)"
  }
}
