#ifndef APUS_FILE_CIPHER_H
#define APUS_FILE_CIPHER_H

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace apus {

using Secret = std::array<unsigned char, 32>;

/// The start of an encrypted file. The page of the module `Encryption` gives its bytes.
struct FileHeader {
  /// A whole page, so that the content stays aligned for direct reads.
  static constexpr size_t byteCount = 4096;
  /// The bytes that are used. Zeros follow them.
  std::array<unsigned char, 56> bytes{};

  /// With a new random salt. Returns nothing where OpenSSL fails.
  static std::optional<FileHeader> make(uint64_t key);

  [[nodiscard]] bool hasMagic() const;
  [[nodiscard]] bool isIntact() const;
  /// The id of the ring's key.
  [[nodiscard]] uint64_t key() const;
};

/// AES-256-CTR under the key of one file.
class FileCipher {
 public:
  /// Returns nothing where OpenSSL fails.
  static std::optional<FileCipher> derive(const Secret &ringKey, const FileHeader &header);

  /// Encrypts or decrypts the bytes at an offset of the content. `to` may be `from`. Returns false where OpenSSL fails.
  [[nodiscard]] bool apply(uint64_t offset, const char *from, char *to, size_t count) const;

 private:
  Secret key{};
};

}  // namespace apus

#endif
