private import CCrypt
import Expressions
import Values

/// `crypt` and `gen_salt` of `pgcrypto`, by the system's libcrypt.
extension BuiltinFunction {
  static let ofPasswords: [FunctionSignature] = [
    FunctionSignature(
      id: .crypt, name: "crypt", kind: .function, argumentTypes: [.text, .text], variadicType: nil, returnType: .text,
      isStrict: true, volatility: .immutable),
    FunctionSignature(
      id: .salt, name: "gen_salt", kind: .function, argumentTypes: [.text], variadicType: nil, returnType: .text,
      isStrict: true, volatility: .volatile),
    FunctionSignature(
      id: .saltWithRounds, name: "gen_salt", kind: .function, argumentTypes: [.text, .int4], variadicType: nil,
      returnType: .text, isStrict: true, volatility: .volatile),
  ]
}

extension FunctionID {
  fileprivate static let crypt = FunctionID(15_915)
  fileprivate static let salt = FunctionID(15_916)
  fileprivate static let saltWithRounds = FunctionID(15_917)
}

extension FunctionLibrary {
  mutating func definePasswordHashes() {
    define(.crypt, .binary { (a, b) throws(SQLError) in .text(try passwordHash(try a.string(), salt: try b.string())) })
    general(.id(FunctionID.salt.rawValue), .id(FunctionID.saltWithRounds.rawValue)) {
      (arguments, context) throws(SQLError) in
      let rounds = arguments.count > 1 ? try arguments[1].int4() : 0
      return .text(try newSalt(for: try arguments.argument(0).string().asciiLowercased, rounds: rounds, context))
    }
  }
}

/// Each step doubles the time, and no cancel request stops libcrypt. This cost takes some seconds.
private let blowfishCostMax = 17

private func passwordHash(_ password: String, salt: String) throws(SQLError) -> String {
  let invalid = SQLError(.invalidParameterValue, "invalid salt")
  let isBlowfish = salt.utf8.starts(with: "$2".utf8)
  guard isBlowfish || salt.utf8.starts(with: "$1$".utf8) || salt.utf8.first != UInt8(ascii: "$") else { throw invalid }
  if isBlowfish, let cost = Int(salt.dropFirst(4).prefix(2)), (blowfishCostMax + 1...31).contains(cost) {
    throw SQLError(.programLimitExceeded, "the cost of a Blowfish salt can be \(blowfishCostMax) at most")
  }
  // Blowfish reads 72 bytes, and libcrypt refuses a password of more than 511.
  let phrase = password.utf8.prefix(isBlowfish ? 72 : .max).map { CChar(truncatingIfNeeded: $0) } + [0]
  guard phrase.count <= 512 else { throw SQLError(.programLimitExceeded, "a password can have 511 bytes at most") }
  var memory = [UInt8](repeating: 0, count: Int(crypt_data_size()))
  let hash = memory.withUnsafeMutableBytes { memory in
    crypt_rn(phrase, salt, memory.baseAddress, crypt_data_size()).map { String(cString: $0) }
  }
  guard let hash else { throw invalid }
  return hash
}

/// - Parameter rounds: 0 for the algorithm's standard.
private func newSalt(for algorithm: String, rounds: Int, _ context: EvaluationContext) throws(SQLError) -> String {
  let digits = Array("./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz")
  func random(_ count: Int, among digits: [Character] = digits) -> String {
    String((0..<count).map { _ in digits[Int(context.random() % UInt64(digits.count))] })
  }
  let wrongRounds = SQLError(.invalidParameterValue, "gen_salt: Incorrect number of rounds")
  switch algorithm {
  case "des": return random(2)
  case "md5": return "$1$" + random(8)
  case "xdes":
    let count = rounds == 0 ? 725 : rounds
    guard (1..<1 << 24).contains(count), count & 1 == 1 else { throw wrongRounds }
    return "_" + String([0, 6, 12, 18].map { (shift: Int) in digits[count >> shift & 63] }) + random(4)
  case "bf":
    let cost = rounds == 0 ? 6 : rounds
    guard (4...31).contains(cost) else { throw wrongRounds }
    // Of 128 bits only two are left for the last digit.
    return "$2a$\(cost < 10 ? "0" : "")\(cost)$" + random(21) + random(1, among: Array(".Oeu"))
  default: throw SQLError(.invalidParameterValue, "gen_salt: Unknown salt algorithm")
  }
}
