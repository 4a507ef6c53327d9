import Values

extension SearchSettings {
  static let definitions: [SettingDefinition] =
    [
      SettingDefinition(
        name: "default_text_search_config", kind: .string, initial: "pg_catalog.english",
        category: "Client Connection Defaults / Locale and Formatting",
        summary: "Sets default text search configuration.")
    ]
    + [("similarity", "0.3", "%"), ("word_similarity", "0.6", "<%"), ("strict_word_similarity", "0.5", "<<%")].map {
      SettingDefinition(
        name: "pg_trgm.\($0.0)_threshold", kind: .real(0...1), initial: $0.1, category: "Customized Options",
        summary: "Sets the threshold used by the \($0.2) operator.")
    }

  /// - Parameter current: the value of a setting.
  init(_ current: (String) -> String) {
    self.init()
    let language = try? SearchLanguage.named(current("default_text_search_config"), as: .regconfig)
    configurationOID = language?.configurationOID ?? configurationOID
    similarity = Double(current("pg_trgm.similarity_threshold")) ?? similarity
    wordSimilarity = Double(current("pg_trgm.word_similarity_threshold")) ?? wordSimilarity
    strictWordSimilarity = Double(current("pg_trgm.strict_word_similarity_threshold")) ?? strictWordSimilarity
  }
}
