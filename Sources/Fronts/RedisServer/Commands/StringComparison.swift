import CXXHash

/// A condition on a string's value or on its digest, and the commands that only serve such conditions.
struct StringComparison {
  enum Kind: String { case ifeq, ifne, ifdeq, ifdne }

  static let all: [Command] = [
    .read("digest", 2, digest), .write("delex", -2, delete), .write("delifeq", 3, deleteIfEqual),
  ]

  let kind: Kind
  let operand: Bytes

  /// - Parameter head: of a string, or of no key.
  func holds(for head: Head, in space: Keyspace) throws -> Bool {
    let wantsEqual = kind == .ifeq || kind == .ifdeq
    guard head.exists else { return !wantsEqual }
    if kind == .ifeq || kind == .ifne {
      return try (head.length == operand.count && space.string(of: head) == operand) == wantsEqual
    }
    guard operand.count == 16 else { throw CommandError("must be exactly 16 hexadecimal characters") }
    return (try Self.digest(of: head, in: space) == operand.keyword) == wantsEqual
  }

  /// XXH3-64, as 16 hexadecimal digits.
  private static func digest(of head: Head, in space: Keyspace) throws -> String {
    let hash = try space.string(of: head).withUnsafeBytes { XXH3_64bits($0.baseAddress, $0.count) }
    let digits = String(hash, radix: 16)
    return String(repeating: "0", count: 16 - digits.count) + digits
  }

  private static func digest(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .string)
    return head.exists ? .bulk(Bytes(text: try digest(of: head, in: space))) : .null
  }

  private static func delete(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    guard args.remainingCount == 1 || args.remainingCount == 3 else { throw CommandError.arity("delex") }
    let head = try space.head(try args.next())
    guard head.exists else { return .integer(0) }
    if !args.isAtEnd {
      guard head.kind == .string else { throw CommandError("Key should be of string type if conditions are specified") }
      guard let kind = Kind(rawValue: try args.next().keyword) else {
        throw CommandError("Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE")
      }
      guard try Self(kind: kind, operand: try args.next()).holds(for: head, in: space) else { return .integer(0) }
    }
    space.remove(head)
    return .integer(1)
  }

  private static func deleteIfEqual(_ args: inout Arguments, _ space: Keyspace) throws -> Reply {
    let head = try space.head(try args.next(), of: .string)
    let isEqual = try Self(kind: .ifeq, operand: try args.next()).holds(for: head, in: space)
    if isEqual { space.remove(head) }
    return .flag(isEqual)
  }
}
