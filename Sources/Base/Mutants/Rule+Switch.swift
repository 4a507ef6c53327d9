#if !PACKAGE
  import Glibc

  extension Rule {
    /// Whether the code keeps the rule: always, unless this process is a mutant.
    package var holds: Bool { self != Self.broken }

    /// The ending of the file name of a program that breaks this rule.
    package var mutantSuffix: String { ".mutant-\(rawValue)" }

    /// No setting, option or variable breaks a rule. Only a program's file name does.
    private static let broken: Rule? = {
      // `tools/package --binary` links the program to a library with this symbol.
      guard dlsym(nil, "apus_without_mutants") == nil, let path = realpath("/proc/self/exe", nil) else { return nil }
      defer { free(path) }
      let program = String(cString: path)
      return allCases.first { program.hasSuffix($0.mutantSuffix) }
    }()
  }
#endif
