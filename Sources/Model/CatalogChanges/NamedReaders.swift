import Coding

extension ByteReader {
  package mutating func readCatalogChange() throws(CodingError) -> CatalogChange { try read() }
  package mutating func readCatalogChangeResult() throws(CodingError) -> CatalogChangeResult { try read() }
}
