/// Why a node cannot have or use its keys: what happened, and what to do. It never means that data is damaged.
package struct EncryptionError: Error, Equatable, CustomStringConvertible {
  package var message: String
  package var hint: String?

  package init(_ message: String, hint: String? = nil) {
    self.message = message
    self.hint = hint
  }

  package var description: String { hint.map { "\(message)\nhint: \($0)" } ?? message }

  package static func missingKey(for directory: String) -> EncryptionError {
    EncryptionError(
      "\(directory) is encrypted, and no key is given",
      hint: "The data is unchanged. Set encryption_key to the file or the command that has its key.")
  }

  package static func missingRing(in directory: String) -> EncryptionError {
    EncryptionError("\(directory) is encrypted, and its file \(KeyRing.fileName) is missing", hint: ringHint)
  }

  static let ringHint =
    "The data is unchanged. Put the node's newest \(KeyRing.fileName) back, or start with an empty directory: "
    + "the other nodes rebuild what was in it."
}
