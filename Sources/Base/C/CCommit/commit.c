#include "CCommit.h"

#ifndef APUS_COMMIT
#define APUS_COMMIT ""
#endif

const char *apus_commit(void) { return APUS_COMMIT; }
