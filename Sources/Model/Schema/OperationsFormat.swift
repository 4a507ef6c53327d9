import Coding

/// The first byte of every request and answer of this module. A node that meets another one was not made for it.
package enum OperationsFormat {
  package static let version = Format.operation.version
}
