import Coding
import Keys
import Schema
import Testing
import Values
import VectorIndex

/// A delete computes the entry of its row again. So these bytes have to be the same on every processor, and in every release.
extension Sample {
  static func vectorModels() throws -> [Sample] {
    func vector(_ number: Int, of dimensions: Int, as kind: TypeKind) throws -> Datum {
      let elements = (1...dimensions).map { Float((number * $0 * $0 + 3 * $0) % 131 - 60) / 7 }
      if kind == .bit { return .bytes(BitString(elements.map { $0 > 0 }).held) }
      return .bytes(try FloatVector(elements, as: kind).held)
    }
    func method(_ name: String, _ dimensions: Int) throws -> (any NearestMethod, TypeKind) {
      let own = try #require(VectorClass.all.first { $0.name == name })
      let key = IndexMethod.Key(operatorClass: own.oid, options: [], terms: .neighbours, exclusionOperator: nil)
      let declared = IndexMethod(name: own.method, keys: [key], options: [])
      return (try #require(makeVectorMethod(declared, SQLType(own.type, .length(Int32(dimensions))))), own.type)
    }
    func entry(_ name: String, _ dimensions: Int, by model: (any IndexModel)? = nil) throws -> Sample {
      let (method, kind) = try method(name, dimensions)
      let postings = try method.postings(of: [try vector(5, of: dimensions, as: kind)], by: model)
      let bytes = postings.flatMap { $0.term + ($0.payload ?? []) }
      return Sample("entry of \(name) \(model == nil ? "without" : "with") a model", bytes: bytes) { $0 }
    }
    func trained(_ name: String, by method: any NearestMethod) throws -> Sample {
      let trainer = method.trainer(memoryBytesMax: 1 << 20)
      for number in 0..<130 { trainer.add(try vector(number, of: 3, as: .vector)) }
      while trainer.step() {}
      return Sample(name, bytes: try #require(trainer.model)) { bytes in
        _ = try method.model(from: bytes)
        return bytes
      }
    }
    let (small, _) = try method("vector_l2_ops", 3)
    let stored = try Sample(old: "model", of: .vectorModel) { _ = try small.model(from: $0) }
    let model = try small.model(from: stored.bytes)
    let (cosine, _) = try method("vector_cosine_ops", 3)
    let keeping = try trained("model that keeps zeros", by: cosine)
    let zeros = try cosine.postings(
      of: [.bytes(try FloatVector([0, 0, 0], as: .vector).held)], by: try cosine.model(from: keeping.bytes))
    let ofZeros = Sample("entry of zeros", bytes: zeros.flatMap { $0.term + ($0.payload ?? []) }) { $0 }
    return [
      stored, keeping, ofZeros, try entry("vector_l2_ops", 3, by: model), try entry("vector_ip_ops", 3, by: model),
    ]
      + (try ["vector_l2_ops", "halfvec_cosine_ops", "bit_hamming_ops"].map { try entry($0, 150) })
  }
}
