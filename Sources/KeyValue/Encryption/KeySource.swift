import Foundation
import Runtime
import Security

/// Where the operator's key comes from: the path of a file, or `exec:` and a shell command that prints it.
package struct KeySource: Sendable {
  private static let commandPrefix = "exec:"
  private static let commandSeconds: UInt64 = 60
  private static let outputBytesMax = 64 << 10

  private let text: String
  private let setting: String

  /// - Parameter setting: names it in messages. They do not quote a command, which may have a password.
  package init(_ text: String, setting: String) {
    self.text = text
    self.setting = setting
  }

  /// Nil for a command.
  package var path: String? { text.hasPrefix(Self.commandPrefix) ? nil : text }

  /// Blocks.
  package func read() throws(EncryptionError) -> OperatorKey {
    guard let path else {
      let output = try run(String(text.dropFirst(Self.commandPrefix.count)))
      return try OperatorKey(parsing: output, from: "the output of the command of \(setting)")
    }
    let bytes: [UInt8]?
    do {
      bytes = try SecretFile.read(path)
    } catch {
      throw EncryptionError("\(setting): \(error)")
    }
    if let bytes { return try OperatorKey(parsing: bytes, from: "\(setting): \(path)") }
    let isKey = (try? OperatorKey(parsing: Array(path.utf8), from: "")) != nil
    throw EncryptionError(
      isKey ? "\(setting) names no file, and looks like the key itself" : "\(setting): there is no file \(path)",
      hint: "Give the path of the key's file, or \(Self.commandPrefix) and a command that prints the key.")
  }

  /// What makes the key easy to get for a thief of the disk, or for another user.
  package func weakness(for dataDirectory: String) -> String? {
    guard let path else { return nil }
    func resolved(_ path: String) -> String { URL(fileURLWithPath: path).resolvingSymlinksInPath().path }
    if resolved(path).hasPrefix(resolved(dataDirectory) + "/") {
      return "\(path), the key, lies in the data directory that it encrypts"
    }
    var status = stat()
    guard stat(path, &status) == 0, status.st_mode & S_IROTH != 0 else { return nil }
    return "other users can read \(path), the key; run chmod o-r on it"
  }

  private func run(_ command: String) throws(EncryptionError) -> [UInt8] {
    func failure(_ cause: String) -> EncryptionError { EncryptionError("the command of \(setting) \(cause)") }
    let (process, pipes) = (Process(), [Pipe(), Pipe()])
    process.executableURL = URL(fileURLWithPath: "/bin/sh")
    process.arguments = ["-c", command]
    (process.standardInput, process.standardOutput, process.standardError) = (FileHandle.nullDevice, pipes[0], pipes[1])
    do {
      try process.run()
    } catch {
      throw failure("cannot be started: \(error)")
    }
    defer {
      if process.isRunning { kill(process.processIdentifier, SIGKILL) }
      for pipe in pipes { try? pipe.fileHandleForReading.close() }
    }
    let clock = RealClock()
    let deadline = clock.monotonicNanoseconds() + Self.commandSeconds * 1_000_000_000
    var requests = pipes.map { pollfd(fd: $0.fileHandleForReading.fileDescriptor, events: Int16(POLLIN), revents: 0) }
    var (outputs, buffer): ([[UInt8]], _) = ([[], []], [UInt8](repeating: 0, count: 4096))
    // The end of the process counts, not that of its pipes: an agent that it has started may keep them open.
    while true {
      let hasEnded = !process.isRunning
      let readyCount = poll(&requests, 2, hasEnded ? 0 : 10)
      if hasEnded, readyCount == 0 { break }
      for place in 0..<2 where readyCount > 0 && requests[place].revents != 0 {
        let count = Glibc.read(requests[place].fd, &buffer, buffer.count)
        if count > 0 { outputs[place] += buffer[..<count] } else if count == 0 { requests[place].fd = -1 }
      }
      outputs[1] = outputs[1].suffix(1024)
      guard outputs[0].count <= Self.outputBytesMax else { throw failure("prints far more than a key") }
      guard clock.monotonicNanoseconds() < deadline else {
        throw failure("has not ended after \(Self.commandSeconds) seconds")
      }
    }
    guard process.terminationStatus != 0 else { return outputs[0] }
    let message = String(decoding: outputs[1], as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
    throw failure("ended with status \(process.terminationStatus)" + (message.isEmpty ? "" : ": \(message)"))
  }
}
