import CVectors
import Schema
import Values

/// `IndexDescriptor.nearest` calls this by its name in the program (`linkedVectorMethod` in `Schema`).
@_silgen_name("apus_linked_vector_method")
package func makeVectorMethod(_ method: IndexMethod, _ type: SQLType) -> (any NearestMethod)? {
  guard let own = VectorClass.all.first(where: { $0.oid == method.keys.first?.operatorClass }),
    case .length(let dimensions) = type.modifier
  else { return nil }
  return VectorMethod(space: Space(kind: own.type, dimensions: Int(dimensions), metric: own.metric), declared: method)
}

/// The method of `hnsw` and `ivfflat`. The term of an entry is the list with the nearest center, and its payload a code of the rest.
struct VectorMethod: NearestMethod {
  let space: Space
  let declared: IndexMethod

  var hasPayloads: Bool { true }
  var orderingOperator: String { space.metric.rawValue }

  func postings(of keys: Row, by model: (any IndexModel)?) throws(SQLError) -> [Posting] {
    guard let value = keys.last, !value.isNull else { return [] }
    let model = own(model)
    var code = [UInt8](repeating: 0, count: vectors_code_size(space.width))
    guard var point = space.point(of: value) else {
      return model.keepsZeros ? [Posting(term: Model.termOfZeros, payload: code)] : []
    }
    point.add(model.mean, times: -1)
    let list = model.nearestList(to: point)
    let center = model.centers[list]
    point.add(center, times: -1)
    if space.metric == .innerProduct {
      vectors_encode(point, nil, space.width, UInt16(list), &code)
    } else {
      vectors_encode(point, center, space.width, UInt16(list), &code)
    }
    return [Posting(term: Model.term(ofList: list), payload: code)]
  }

  func operators(ofKey number: Int) -> [String] { [] }

  func query(ofKey number: Int, _ name: String, _ value: Datum, as type: SQLType, _ settings: SearchSettings)
    throws(SQLError) -> TermQuery
  { .all }

  func ranking(near value: Datum, by model: (any IndexModel)?, setting: (String) -> String?) -> (any Ranking)? {
    guard let point = space.point(of: value) else { return nil }
    var effort = Effort()
    if declared.name == .hnsw {
      effort.factor = (setting("hnsw.ef_search").flatMap(Double.init) ?? 40) / 40
    } else {
      let lists = declared.options.first { $0.hasPrefix("lists=") }.flatMap { Double($0.dropFirst("lists=".count)) }
      effort.shareMin = (setting("ivfflat.probes").flatMap(Double.init) ?? 1) / (lists ?? 100)
    }
    return ListRanking(near: point, in: space, by: own(model), effort)
  }

  func trainer(memoryBytesMax: Int) -> any ModelTrainer {
    Trainer(space, memoryBytesMax: memoryBytesMax)
  }

  func model(from bytes: [UInt8]) throws(SQLError) -> any IndexModel {
    guard let model = try? Model(bytes), model.mean.count == space.width else {
      throw SQLError(.dataCorrupted, "the model of a vector index cannot be read", hint: "REINDEX the index.")
    }
    return model
  }

  func isOutdated(_ model: (any IndexModel)?, entryCount: Int, payloads: [[UInt8]]) -> Bool {
    let model = own(model)
    // The nearest of the remaining rows lie in more lists than a search reads.
    if 3 * entryCount < model.rowCount { return true }
    guard entryCount >= 1_000 else { return false }
    if entryCount >= 4 * model.rowCount { return true }
    guard let radiusSquare = model.radiusSquare else { return false }
    let farCount = payloads.count {
      $0.count == vectors_code_size(space.width) && vectors_residual_square($0, space.width) > radiusSquare
    }
    return 10 * farCount > payloads.count
  }

  private func own(_ model: (any IndexModel)?) -> Model { model as? Model ?? Model(untrained: space.width) }
}
