extension Call {
  /// Whether a leader of the release with cluster version 13 can run it in a batch.
  /// A value that looks like a later option only costs a transaction.
  var isInBatchesOfVersion13: Bool {
    if Self.laterNames.contains(command.name[...]) { return false }
    // Such a leader cannot decode a batch in which a call has more arguments than it knows.
    if command.name == "zrank" || command.name == "zrevrank" { return arguments.count == 3 }
    guard let options = Self.laterOptions[command.name] else { return true }
    return !arguments.contains { options.contains($0.keyword) }
  }

  private static let laterNames = Set(
    """
    delex delifeq digest hexpire hexpireat hexpiretime hgetdel hgetex hpersist hpexpire hpexpireat hpexpiretime hpttl
    hsetex httl increx msetex xackdel xdelex
    """.split(whereSeparator: \.isWhitespace))

  private static let laterOptions = [
    "bitop": ["diff", "diff1", "andor", "one"], "hscan": ["novalues"], "set": ["ifeq", "ifne", "ifdeq", "ifdne"],
    "xadd": ["keepref", "delref", "acked"], "xread": ["+"], "xtrim": ["keepref", "delref", "acked"],
    "zinter": ["count"], "zinterstore": ["count"], "zscan": ["noscores"], "zunion": ["count"], "zunionstore": ["count"],
  ]
}
