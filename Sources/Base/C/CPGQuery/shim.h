#include <pg_query.h>

#if PG_VERSION_NUM < 150000 || PG_VERSION_NUM >= 180000
#error "Apus reads the trees of libpg_query 15, 16 and 17. Install one of these versions."
#endif
