import Expressions
import Spatial

/// All routines of this module. `FunctionCatalog` calls this once, by its name in the program (`linkedFunctions` in `Expressions`).
@_silgen_name("apus_linked_functions")
package func makeLibrary() -> FunctionLibrary {
  var library = FunctionLibrary()
  library.signatures = [
    BuiltinFunction.ofExtensions, BuiltinFunction.ofJSONRecords, BuiltinFunction.ofPasswords,
    SearchExtensions.functions,
    BuiltinFunction.ofFuzzyMatching, BuiltinFunction.ofSQLJSON,
    CipherFunction.all.map(\.signature),
    CaselessBytes.functions, Distances.functions,
  ].flatMap { $0 }
  library.operators = SearchExtensions.operators + CaselessBytes.operators + Distances.operators
  library.defineIntegerArithmetic()
  library.defineFloatArithmetic()
  library.defineNumericFunctions()
  library.defineTextFunctions()
  library.defineTextSearch()
  library.defineByteaFunctions()
  library.defineFormatting()
  library.defineRowFunctions()
  library.defineIdentifierFunctions()
  library.defineDateTimeOperators()
  library.defineDateTimeFunctions()
  library.defineJSONFunctions()
  library.defineSQLJSON()
  library.defineNetworkFunctions()
  library.defineAddressArithmetic()
  library.defineZonedTimeFunctions()
  library.defineRangeFunctions()
  library.defineExtensionFunctions()
  library.definePasswordHashes()
  library.defineCipherFunctions()
  library.defineHashFunctions()
  library.defineNormalForms()
  library.defineFuzzyMatching()
  library.defineCaselessFunctions()
  library.defineCaselessBytes()
  library.defineDistances()
  library.defineKeyValueFunctions()
  library.defineLabelPathFunctions()
  library.defineFloatVectorFunctions()
  library.defineBitFunctions()
  library.defineMoneyFunctions()
  library.defineLogPositions()
  library.defineRecordFunctions()
  library.defineCollatedFunctions()
  library.definePointFunctions()
  library.defineBoxFunctions()
  library.defineSpatialFunctions()
  library.defineArrayFunctions()
  library.defineSetFunctions()
  library.defineSearchFunctions()
  library.defineSystemFunctions()
  library.defineServerFunctions()
  library.defineLaterFunctions()
  library.defineFunctionsOf18()
  return library
}
