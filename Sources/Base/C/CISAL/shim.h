#include <isa-l/crc.h>

// Continues a CRC32C. ISA-L 2.30's AVX-512 code leaves the upper halves of the vector registers in use. On Intel's processors each
// later change between SSE and AVX instructions then stalls, on this thread and on those that it starts.
static inline unsigned int apus_crc32c(const unsigned char *bytes, int count, unsigned int state) {
  // The library takes a mutable pointer, and does not write through it.
  state = crc32_iscsi((unsigned char *)bytes, count, state);
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx")) __asm__ volatile("vzeroupper");
#endif
  return state;
}
