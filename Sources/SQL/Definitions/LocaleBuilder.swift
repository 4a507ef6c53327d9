import Schema
import Syntax
import Values

/// Turns the options of `CREATE DATABASE` into a locale.
struct LocaleBuilder {
  static let optionNames = ["locale", "lc_collate", "lc_ctype", "locale_provider", "icu_locale", "builtin_locale"]

  private var given: [String: String] = [:]

  init(_ options: [OptionSyntax]) {
    for option in options where Self.optionNames.contains(option.name) { given[option.name] = option.text }
  }

  /// - Parameter template: it has what the statement leaves out.
  func locale(like template: DatabaseLocale) throws(SQLError) -> DatabaseLocale {
    let provider = given["locale_provider"]?.asciiLowercased ?? (template.isOfICU ? "icu" : "libc")
    guard ["libc", "icu", "builtin"].contains(provider) else {
      throw SQLError("42P17", "unrecognized locale provider: \(provider)")
    }
    for other in ["icu", "builtin"] where provider != other && given["\(other)_locale"] != nil {
      let name = other == "icu" ? "ICU" : other
      throw SQLError("42P17", "\(name) locale cannot be specified unless locale provider is \(name)")
    }
    var locale = DatabaseLocale()
    if provider == "builtin" {
      // It orders by bytes, and takes the place of both locales of the C library.
      let name = given["builtin_locale"] ?? given["locale"] ?? ""
      guard let plain = Self.plain(name) else { throw .unsupported("the built-in locale \"\(name)\"") }
      locale.characters = plain
      return locale
    }
    let order = try Self.system(given["lc_collate"] ?? given["locale"] ?? template.collate)
    (locale.collate, locale.language) = (order.name, order.language)
    locale.characters = try Self.system(given["lc_ctype"] ?? given["locale"] ?? template.characters).name
    guard provider == "icu" else { return locale }
    guard let language = given["icu_locale"] ?? (template.isOfICU ? template.language : order.language) else {
      throw SQLError(.invalidParameterValue, "ICU locale must be specified")
    }
    _ = try Collation.version(ofLocale: language)
    (locale.language, locale.isOfICU) = (language, true)
    return locale
  }

  /// The usual spelling of a locale without a language.
  private static func plain(_ name: String) -> String? {
    ["c": "C", "posix": "POSIX", "c.utf-8": "C.UTF-8", "c.utf8": "C.utf8"][name.asciiLowercased]
  }

  /// A locale of the C library stands for ICU's of the same language and country.
  private static func system(_ name: String) throws(SQLError) -> (name: String, language: String?) {
    if let plain = plain(name) { return (plain, nil) }
    let parts = name.split(separator: ".", maxSplits: 1).map { String($0) }
    guard let first = parts.first, parts.dropFirst().allSatisfy({ ["utf8", "utf-8"].contains($0.asciiLowercased) }),
      let language = (PredefinedCollation.named(first) ?? PredefinedCollation.named(first + "-x-icu"))?.locale
    else {
      throw SQLError(
        .wrongObjectType, "invalid locale name: \"\(name)\"", hint: "Name a language and a country, as in en_US.UTF-8.")
    }
    return (name, language)
  }
}

extension OptionSyntax {
  /// Nil for `DEFAULT`.
  var text: String? {
    switch value {
    case .text(let text): text
    case .number(let number): String(number)
    default: nil
    }
  }
}
