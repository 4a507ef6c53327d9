extension Collection<UInt8> {
  /// The bytes without the mark with which editors on Windows begin a file in UTF-8.
  package var droppingByteOrderMark: SubSequence { dropFirst(starts(with: [0xef, 0xbb, 0xbf]) ? 3 : 0) }
}
