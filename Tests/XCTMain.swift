import Testing
import XCTest

/// The tests' entry point. Without one SwiftPM searches for XCTest cases, for which every compilation has to write an index.
@main struct Runner {
  static func main() async {
    if CommandLine.arguments.contains("swift-testing") { await Testing.__swiftPMEntryPoint() as Never }
    // `swift test` also asks for the XCTest cases, of which there are none.
    exit(XCTMain([]) as CInt)
  }
}
