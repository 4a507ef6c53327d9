#ifndef APUS_CCOMMIT_H
#define APUS_CCOMMIT_H

/// The commit that the program was built from. It is empty unless tools/build has built it in a clone.
const char *_Nonnull apus_commit(void);

#endif
