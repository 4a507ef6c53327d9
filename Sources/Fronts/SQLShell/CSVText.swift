import PostgresClient

/// Lays rows out as psql's "csv" format does: no title and no footers.
struct CSVText {
  let options: TableText

  func text(_ result: PostgresResult) -> String {
    let names = result.columns.map(\.name)
    let rows = result.rows.map { $0.map { $0 ?? options.null } }
    if options.isExpanded { return rows.flatMap { zip(names, $0).map { line([$0, $1]) } }.joined() }
    return (options.showsRowsOnly ? "" : line(names)) + rows.filter { !$0.isEmpty }.map(line).joined()
  }

  private func line(_ fields: [String]) -> String {
    fields.map(field).joined(separator: String(options.csvSeparator)) + "\n"
  }

  private func field(_ text: String) -> String {
    let separator = options.csvSeparator
    // COPY ends at a line `\.`, which these two separators could also make of several fields.
    let mayEndCopy = text == "\\." || separator == "\\" || separator == "."
    let isSpecial = text.unicodeScalars.contains { $0 == separator || $0 == "\"" || $0 == "\n" || $0 == "\r" }
    return mayEndCopy || isSpecial ? Quoting.name(text) : text
  }
}
