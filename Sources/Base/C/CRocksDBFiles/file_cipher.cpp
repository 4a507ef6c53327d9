#include "file_cipher.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <cstring>
#include <memory>

namespace apus {
namespace {

/// No plain file begins so. A table file has a zero as its first byte, or as the first literal of a compressed block. A
/// manifest has a record type of 1 to 4 as its seventh byte.
constexpr char magic[] = "APUSENC1";
constexpr size_t keyOffset = 8, saltOffset = 16, checksumOffset = 48, checksumBytes = 8;

bool computeChecksum(const FileHeader &header, unsigned char *checksum) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  if (EVP_Digest(header.bytes.data(), checksumOffset, digest, nullptr, EVP_sha256(), nullptr) != 1) return false;
  std::memcpy(checksum, digest, checksumBytes);
  return true;
}

}  // namespace

std::optional<FileHeader> FileHeader::make(uint64_t key) {
  FileHeader header;
  std::copy_n(magic, keyOffset, header.bytes.begin());
  for (size_t place = 0; place < 8; place++) header.bytes[keyOffset + place] = key >> (8 * place);
  if (RAND_bytes(&header.bytes[saltOffset], checksumOffset - saltOffset) != 1) return std::nullopt;
  if (!computeChecksum(header, &header.bytes[checksumOffset])) return std::nullopt;
  return header;
}

bool FileHeader::hasMagic() const { return std::memcmp(bytes.data(), magic, keyOffset) == 0; }

bool FileHeader::isIntact() const {
  unsigned char checksum[checksumBytes];
  return computeChecksum(*this, checksum) && std::memcmp(checksum, &bytes[checksumOffset], checksumBytes) == 0;
}

uint64_t FileHeader::key() const {
  uint64_t key = 0;
  for (size_t place = 0; place < 8; place++) key |= uint64_t{bytes[keyOffset + place]} << (8 * place);
  return key;
}

std::optional<FileCipher> FileCipher::derive(const Secret &ringKey, const FileHeader &header) {
  FileCipher cipher;
  const bool isMade = EVP_Q_mac(nullptr, "HMAC", nullptr, "SHA256", nullptr, ringKey.data(), ringKey.size(), header.bytes.data(),
                                checksumOffset, cipher.key.data(), cipher.key.size(), nullptr) != nullptr;
  return isMade ? std::optional(cipher) : std::nullopt;
}

bool FileCipher::apply(uint64_t offset, const char *from, char *to, size_t count) const {
  // Looked up once: the lookup takes longer than a small block does.
  static const EVP_CIPHER *const algorithm = EVP_CIPHER_fetch(nullptr, "AES-256-CTR", nullptr);
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  unsigned char counter[16] = {}, skipped[16] = {};
  for (size_t place = 0; place < 8; place++) counter[15 - place] = (offset / 16) >> (8 * place);
  int written = 0;
  if (!context || EVP_EncryptInit_ex2(context.get(), algorithm, key.data(), counter, nullptr) != 1 ||
      EVP_EncryptUpdate(context.get(), skipped, &written, skipped, static_cast<int>(offset % 16)) != 1) {
    return false;
  }
  for (size_t done = 0; done < count; done += written) {
    const int piece = static_cast<int>(std::min(count - done, size_t{1} << 30));
    if (EVP_EncryptUpdate(context.get(), reinterpret_cast<unsigned char *>(to + done), &written,
                          reinterpret_cast<const unsigned char *>(from + done), piece) != 1) {
      return false;
    }
  }
  return true;
}

}  // namespace apus
