import Foundation
import FoundationXML
import HTTPClient

/// The answers of AWS's services, which are XML.
extension HTTPClient.Response {
  /// Why the request has failed, in words.
  var cause: String {
    if let failure { return failure.description }
    return (["status \(status)"] + values("Code").prefix(1) + values("Message").prefix(1)).joined(separator: ": ")
  }

  /// The texts of all elements of a name. There are none in an answer that is no XML, as that of a proxy.
  func values(_ name: String) -> [String] {
    let (parser, texts) = (XMLParser(data: Data(body)), ElementTexts(of: name))
    parser.shouldProcessNamespaces = true
    parser.delegate = texts
    return !body.isEmpty && parser.parse() ? texts.all : []
  }
}

/// Not `XMLDocument`, which ends the process where its input is no XML.
private final class ElementTexts: NSObject, XMLParserDelegate {
  private let name: String
  private var text = ""
  private(set) var all: [String] = []

  init(of name: String) { self.name = name }

  func parser(
    _ parser: XMLParser, didStartElement element: String, namespaceURI: String?, qualifiedName: String?,
    attributes: [String: String]
  ) { text = "" }

  func parser(_ parser: XMLParser, foundCharacters characters: String) { text += characters }

  func parser(_ parser: XMLParser, didEndElement element: String, namespaceURI: String?, qualifiedName: String?) {
    if element == name { all.append(text) }
  }
}
