import Values

/// What the server says it is: clients choose their SQL by it.
package enum ServerVersion {
  /// The number of this release of Apus. The program and its packages take it from here.
  package static let release = "0.4.0"

  package static func text(in dialect: Dialect) -> String {
    "PostgreSQL \(dialect.version) (Apus \(release)) on \(platform), 64-bit"
  }

  private static var platform: String {
    #if arch(x86_64)
      let machine = "x86_64"
    #elseif arch(arm64)
      let machine = "aarch64"
    #else
      let machine = "unknown"
    #endif
    return "\(machine)-pc-linux-gnu"
  }
}
