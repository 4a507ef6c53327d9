#include <crypt.h>

/// The memory that `crypt_rn` works in.
static inline int crypt_data_size(void) { return (int)sizeof(struct crypt_data); }
