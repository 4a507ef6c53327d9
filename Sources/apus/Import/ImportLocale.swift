import PostgresClient
import Values

/// How a database orders text, and which letters it knows.
struct ImportLocale {
  /// Those of `CREATE DATABASE`, the most faithful first.
  let options: [String]
  /// The same for locales that act alike.
  let behavior: String

  init(of server: PostgresConnection) throws(PostgresError) {
    // Each release has other columns.
    let row = try server.execute(
      """
      SELECT datcollate, datctype, j ->> 'datlocprovider', coalesce(j ->> 'datlocale', j ->> 'daticulocale'), j ->> 'daticurules'
      FROM (SELECT datcollate, datctype, to_jsonb(d) j FROM pg_database d WHERE datname = current_database()) own
      """
    ).rows[0].map { $0 ?? "" }
    let locale = row[3]
    let isBuiltIn = row[2] == "b"
    let collate = isBuiltIn ? "C" : row[0]
    let ctype = !isBuiltIn ? row[1] : locale == "C" ? "C" : "C.UTF-8"
    let names = "LC_COLLATE \(SQLText.literal(collate)) LC_CTYPE \(SQLText.literal(ctype))"
    if row[2] == "i" {
      let provider = "LOCALE_PROVIDER icu ICU_LOCALE \(SQLText.literal(locale))"
      options = ["\(provider) \(names)", provider]
      behavior = "sorts text by ICU's locale \(locale)" + (row[4].isEmpty ? "" : " with the rules \(row[4])")
      return
    }
    options = [names]
    let order = ["C", "POSIX"].contains(collate) || collate.hasPrefix("C.") ? "its bytes" : "the locale \(collate)"
    let letters = ["C", "POSIX"].contains(ctype) ? "the letters of ASCII" : "all letters"
    behavior =
      "sorts text by \(order) and changes the case of \(letters)"
      + (locale == "PG_UNICODE_FAST" ? " as \(locale) does" : "")
  }
}
