import Keys
import TestSupport
import Testing

@Suite struct SmallDictionaryTests {
  /// The numbers of keys lie on both sides of the size at which the list becomes a hash table.
  @Test("Random changes leave the entries that a Dictionary has", arguments: Seed.sample(4), [3, 9, 12, 40])
  func agreesWithDictionary(seed: Seed, keyCount: Int) {
    var random = seed
    var small = SmallDictionary<Int, Int>()
    var model: [Int: Int] = [:]
    for step in 0..<2_000 {
      let key = Int.random(in: 0..<keyCount, using: &random)
      switch Int.random(in: 0..<40, using: &random) {
      case 0..<10: #expect(small.updateValue(step, forKey: key) == model.updateValue(step, forKey: key))
      case 10..<20:
        small.change(key, default: -1) { $0 += step }
        model[key, default: -1] += step
      case 20..<28:
        small[key]? += 1
        model[key]? += 1
      case 28..<34: #expect(small.removeValue(forKey: key) == model.removeValue(forKey: key))
      case 34..<39:
        small[key] = key.isMultiple(of: 2) ? step : nil
        model[key] = key.isMultiple(of: 2) ? step : nil
      default:
        small.removeAll { $0.key <= key }
        model = model.filter { $0.key > key }
      }
      #expect(small.count == model.count)
      #expect(small.isEmpty == model.isEmpty)
      #expect(small[key] == model[key])
      #expect(Dictionary(small.map { ($0.key, $0.value) }) { _, _ in .min } == model)
    }
  }

  @Test("A set has each member once", arguments: [0, 1, 8, 9, 30])
  func set(count: Int) {
    var members = SmallSet(Array(0..<count) + Array(0..<count))
    #expect(members.sorted() == Array(0..<count))
    let isNew = [members.insert(count), members.insert(count)]
    #expect(isNew == [true, false])
    let wasThere = [members.remove(0), members.remove(0)]
    #expect(wasThere == [true, false])
    #expect(!members.contains(0))
    #expect(members.count == count)
  }
}
