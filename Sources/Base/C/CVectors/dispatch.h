#ifndef APUS_VECTORS_DISPATCH_H
#define APUS_VECTORS_DISPATCH_H

#include "CVectors.h"

#pragma STDC FP_CONTRACT OFF

#define INLINE static inline __attribute__((always_inline))

// The compiler makes a version of such a function for each instruction set.
#ifdef __x86_64__
#define CLONED static __attribute__((target_clones("arch=x86-64-v4", "avx2", "default")))
#else
#define CLONED static
#endif

#endif
