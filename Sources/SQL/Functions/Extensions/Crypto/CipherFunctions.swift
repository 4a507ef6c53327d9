import Expressions
import Values

/// A function of `pgcrypto` for ciphers or PGP.
struct CipherFunction: Sendable {
  typealias Body = @Sendable ([Datum], EvaluationContext) throws(SQLError) -> Datum

  let id: UInt32
  let signature: FunctionSignature
  let body: Body

  /// Stored expressions have these ids.
  static let all: [CipherFunction] = {
    var all: [CipherFunction] = []
    // A function has one form, with the next id, for each further optional text.
    func add(
      _ id: UInt32, _ name: String, _ arguments: [TypeKind], optional: Int = 0, _ result: TypeKind,
      _ volatility: Volatility = .immutable, body: @escaping Body
    ) {
      for count in 0...optional {
        let signature = FunctionSignature(
          id: FunctionID(id + UInt32(count)), name: name, kind: .function,
          argumentTypes: arguments + [TypeKind](repeating: .text, count: count), variadicType: nil, returnType: result,
          isStrict: true, volatility: volatility)
        all.append(CipherFunction(id: id + UInt32(count), signature: signature, body: body))
      }
    }
    for (place, name) in ["encrypt", "decrypt", "encrypt_iv", "decrypt_iv"].enumerated() {
      let types: [TypeKind] = place < 2 ? [.bytea, .bytea, .text] : [.bytea, .bytea, .bytea, .text]
      add(16_300 + UInt32(place), name, types, .bytea) { (arguments, _) throws(SQLError) in
        .bytes(try rawCipher(name, arguments))
      }
    }
    add(16_304, "armor", [.bytea], .text, body: armor)
    add(16_305, "armor", [.bytea, .textArray, .textArray], .text, body: armor)
    add(16_306, "dearmor", [.text], .bytea) { (arguments, _) throws(SQLError) in
      .bytes(try Armor.decode(try arguments.contents(0)))
    }
    add(16_308, "pgp_key_id", [.bytea], .text) { (arguments, _) throws(SQLError) in
      .text(try PGPKey.id(in: try arguments.contents(0)))
    }
    for (id, suffix, type) in [(UInt32(16_310), "", TypeKind.text), (16_320, "_bytea", .bytea)] {
      add(id, "pgp_sym_encrypt" + suffix, [type, .text], optional: 1, .bytea, .volatile) {
        (arguments, context) throws(SQLError) in
        let writer = PGPWriter(options: try PGPOptions(try arguments.contents(2)), isText: type == .text)
        return .bytes(try writer.message(try arguments.contents(0), password: try password(arguments), context))
      }
      add(id + 2, "pgp_pub_encrypt" + suffix, [type, .bytea], optional: 1, .bytea, .volatile) {
        (arguments, context) throws(SQLError) in
        let writer = PGPWriter(options: try PGPOptions(try arguments.contents(2)), isText: type == .text)
        let key = try PGPKey(in: try arguments.contents(1), password: nil, context)
        return .bytes(try writer.message(try arguments.contents(0), for: key, context))
      }
      add(id + 4, "pgp_sym_decrypt" + suffix, [.bytea, .text], optional: 1, type) {
        (arguments, context) throws(SQLError) in
        let options = try PGPOptions(try arguments.contents(2))
        var reader = PGPReader(.password(try password(arguments)), options, isText: type == .text, context)
        return try reader.value(of: try arguments.contents(0))
      }
      add(id + 6, "pgp_pub_decrypt" + suffix, [.bytea, .bytea], optional: 2, type) {
        (arguments, context) throws(SQLError) in
        let options = try PGPOptions(try arguments.contents(3))
        let key = try PGPKey(in: try arguments.contents(1), password: try arguments.contents(2), context)
        var reader = PGPReader(.key(key), options, isText: type == .text, context)
        return try reader.value(of: try arguments.contents(0))
      }
    }
    return all
  }()
}

extension FunctionLibrary {
  mutating func defineCipherFunctions() {
    for function in CipherFunction.all { define(.id(function.id), .general(function.body)) }
  }
}

extension [Datum] {
  /// The bytes of a text or a bytea; none for an optional argument that the call lacks.
  fileprivate func contents(_ place: Int) throws(SQLError) -> [UInt8] {
    place < count ? try self[place].contents() : []
  }
}

private func password(_ arguments: [Datum]) throws(SQLError) -> [UInt8] {
  let password = try arguments.contents(1)
  if password.isEmpty { throw PGPOptions.illegal }
  return password
}

/// The last argument is `algorithm[-mode][/pad:padding]`.
private func rawCipher(_ function: String, _ arguments: [Datum]) throws(SQLError) -> [UInt8] {
  let hasVector = function.hasSuffix("_iv")
  let type = try arguments.argument(hasVector ? 3 : 2).string().asciiLowercased
  func unusable(_ reason: String) -> SQLError { SQLError(.invalidParameterValue, "Cannot use \"\(type)\": \(reason)") }
  let name = type.prefix { $0 != "/" }
  var padding: Substring = "pkcs"
  for option in type.dropFirst(name.count).split(separator: "/") {
    guard option.hasPrefix("pad:") else {
      throw unusable(option.contains(":") ? "Unknown option" : "Badly formatted type")
    }
    padding = option.dropFirst(4)
  }
  let unknown = unusable("No such cipher algorithm")
  guard padding == "pkcs" || padding == "none" else { throw unknown }
  let key = try arguments.contents(1)
  let cipher: BlockCipher
  switch name {
  case "aes", "aes-cbc", "aes-ecb", "rijndael", "rijndael-cbc", "rijndael-ecb":
    cipher = key.count <= 16 ? .aes128 : key.count <= 24 ? .aes192 : .aes256
  case "3des", "3des-cbc", "3des-ecb", "des3-cbc", "des3-ecb": cipher = .tripleDES
  case "bf", "bf-cbc", "bf-ecb", "bf-cfb", "blowfish", "blowfish-cbc", "blowfish-ecb", "blowfish-cfb", "des", "des-cbc",
    "des-ecb", "cast5", "cast5-cbc", "cast5-ecb":
    throw .crypto("\(function) error: Cipher cannot be initialized", hint: BlockCipher.available)
  default: throw unknown
  }
  let encrypts = function.hasPrefix("en")
  let output = cipher.run(
    try arguments.contents(0)[...], encrypts: encrypts, key: key, vector: hasVector ? try arguments.contents(2) : [],
    mode: name.hasSuffix("-ecb") ? .ecb : .cbc, pads: padding == "pkcs")
  guard let output else { throw .crypto("\(function) error: \(encrypts ? "Encryption" : "Decryption") failed") }
  guard output.count <= resultBytesMax else { throw .resultTooLarge }
  return output
}

private func armor(_ arguments: [Datum], _: EvaluationContext) throws(SQLError) -> Datum {
  var headers = ""
  if arguments.count == 3 {
    let keys = try arguments[1].array()
    let values = try arguments[2].array()
    guard keys.dimensions.count <= 1, keys.dimensions.count == values.dimensions.count else {
      throw SQLError(.arraySubscriptError, "wrong number of array subscripts")
    }
    guard keys.elements.count == values.elements.count else {
      throw SQLError(.arraySubscriptError, "mismatched array dimensions")
    }
    for (key, value) in zip(keys.elements, values.elements) {
      headers += "\(try headerPart(key, "key")): \(try headerPart(value, "value"))\n"
    }
  }
  let text = Armor.encode(try arguments.contents(0), headers: headers)
  guard text.utf8.count <= resultBytesMax else { throw .resultTooLarge }
  return .text(text)
}

private func headerPart(_ part: Datum, _ role: String) throws(SQLError) -> String {
  if part.isNull { throw SQLError("22004", "null value not allowed for header \(role)") }
  let text = try part.string()
  func forbidden(_ what: String) -> SQLError {
    SQLError(.invalidParameterValue, "header \(role) must not contain \(what)")
  }
  if text.utf8.contains(where: { $0 >= 0x80 }) { throw forbidden("non-ASCII characters") }
  if role == "key", zip(text, text.dropFirst()).contains(where: { $0 == ":" && $1 == " " }) {
    throw forbidden("\": \"")
  }
  if text.utf8.contains(UInt8(ascii: "\n")) { throw forbidden("newlines") }
  return text
}
