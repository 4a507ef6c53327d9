import Expressions
import Values

extension FunctionLibrary {
  mutating func defineIntegerArithmetic() {
    let widths: [(name: String, IntegerWidth)] = [("2", .two), ("4", .four), ("8", .eight)]
    let mixed: [(name: String, IntegerWidth)] = [
      ("24", .four), ("42", .four), ("28", .eight), ("82", .eight), ("48", .eight), ("84", .eight),
    ]
    for (name, operation) in [("pl", IntegerOperation.add), ("mi", .subtract), ("mul", .multiply), ("div", .divide)] {
      for (types, width) in widths + mixed {
        define(Routine(name: "int\(types)\(name)"), .integer(operation, width))
      }
    }
    let own: [(String, IntegerOperation)] = [
      ("mod", .remainder), ("and", .and), ("or", .or), ("xor", .xor), ("shl", .shiftLeft), ("shr", .shiftRight),
    ]
    for (type, width) in widths {
      for (name, operation) in own { define(Routine(name: "int\(type)\(name)"), .integer(operation, width)) }
      integer("int\(type)um", width) { (value) throws(SQLError) -> Int64 in
        try IntegerOperation.subtract.apply(0, value, width: width)
      }
      integer("int\(type)up", width) { $0 }
      integer("int\(type)not", width) { ~$0 }
      integer("int\(type)abs", width) { (value) throws(SQLError) -> Int64 in try absolute(value, width) }
    }
    for (type, width) in widths.dropFirst() {
      binary(Routine(name: "int\(type)gcd")) { (a, b) throws(SQLError) -> Datum in
        width.datum(try greatestCommonDivisor(try a.integer(), try b.integer(), width))
      }
      binary(Routine(name: "int\(type)lcm")) { (a, b) throws(SQLError) -> Datum in
        let (x, y) = (try a.integer(), try b.integer())
        if x == 0 || y == 0 { return width.datum(0) }
        let divisor = try greatestCommonDivisor(x, y, width)
        let product = try IntegerOperation.multiply.apply(x / divisor, y, width: width)
        return width.datum(try absolute(product, width))
      }
    }
  }

  private mutating func integer(
    _ name: String, _ width: IntegerWidth, _ body: @escaping @Sendable (Int64) throws(SQLError) -> Int64
  ) {
    unary(Routine(name: name)) { (value) throws(SQLError) -> Datum in
      width.datum(try width.checked(try body(try value.integer())))
    }
  }
}

private func absolute(_ value: Int64, _ width: IntegerWidth) throws(SQLError) -> Int64 {
  value < 0 ? try IntegerOperation.subtract.apply(0, value, width: width) : value
}

private func greatestCommonDivisor(_ a: Int64, _ b: Int64, _ width: IntegerWidth) throws(SQLError) -> Int64 {
  var (x, y) = (a.magnitude, b.magnitude)
  while y != 0 { (x, y) = (y, x % y) }
  guard let result = Int64(exactly: x) else { throw width.outOfRange }
  return try width.checked(result)
}
