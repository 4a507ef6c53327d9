// Lua keeps each string once, in a hash table. Lua 5.1 hashes at most 32 bytes of a string, so records that differ only in an id
// share one chain, and a script that reads n of them makes n² comparisons. The linker's `--wrap` sends all of Lua's calls of
// `luaS_newlstr` to the function here, which hashes every byte.
#include <limits.h>
#include <lua5.1/lua.h>
#include <stdint.h>
#include <string.h>

#if LUA_VERSION_NUM != 501
#error "The layouts below are those of Lua 5.1."
#endif

// MARK: What Lua does not declare in its installed headers

// `TString`. The bytes follow it, and then a zero.
typedef struct string {
  struct string *next;
  unsigned char type;
  unsigned char marks;
  unsigned char keyword;
  unsigned int hash;
  size_t length;
} string;

_Static_assert(sizeof(string) % _Alignof(LUAI_USER_ALIGNMENT_T) == 0, "Lua would pad a string's header");

// The first fields of `global_State`.
typedef struct {
  string **chains;
  uint32_t string_count;
  int chain_count;
  lua_Alloc allocate;
  void *allocator;
  unsigned char current_white;
} globals;

// The first fields of `lua_State`.
typedef struct {
  void *next;
  unsigned char type;
  unsigned char marks;
  unsigned char status;
  void *top;
  void *base;
  globals *globals;
} thread;

// The collector has two marks for "not reached", and swaps their meanings in each cycle.
enum { white_marks = 3 };

void *luaM_realloc_(lua_State *state, void *block, size_t old_size, size_t new_size);
void *luaM_toobig(lua_State *state);
void luaS_resize(lua_State *state, int chain_count);

// MARK: The table

enum { bytewise_max = 256, lane_count = 4 };

static uint64_t mix(uint64_t number) {
  number *= 0x9E3779B97F4A7C15U;
  return number ^ (number >> 32U);
}

// A short string has the hash that Redis gives it, so `pairs` and `cjson.encode` list a table's keys in Redis's order.
// Each `..` hashes its whole result, so all but the end of a long string is hashed by words, several side by side.
static unsigned int hash_of(const char *bytes, size_t length) {
  uint64_t lanes[lane_count] = {0};
  size_t start = 0;
  while (length - start > bytewise_max) {
    for (int lane = 0; lane < lane_count; lane++) {
      uint64_t word = 0;
      memcpy(&word, bytes + start, sizeof word);
      lanes[lane] = mix(lanes[lane] ^ word);
      start += sizeof word;
    }
  }
  uint64_t words = 0;
  for (int lane = 0; start > 0 && lane < lane_count; lane++) words = mix(words ^ lanes[lane]);
  unsigned int hash = (unsigned int)length;
  for (size_t end = length; end > start; end--) hash ^= (hash << 5U) + (hash >> 2U) + (unsigned char)bytes[end - 1];
  return hash ^ (unsigned int)words;
}

static string **chain_of(const globals *all, unsigned int hash) {
  return &all->chains[hash & (unsigned int)(all->chain_count - 1)];
}

// NOLINTNEXTLINE(bugprone-reserved-identifier, cert-dcl37-c, cert-dcl51-cpp): the linker defines the name.
string *__wrap_luaS_newlstr(lua_State *state, const char *bytes, size_t length) {
  globals *all = ((thread *)state)->globals;
  unsigned int hash = hash_of(bytes, length);
  for (string *known = *chain_of(all, hash); known != NULL; known = known->next) {
    if (known->hash != hash || known->length != length) continue;
    if (length > 0 && memcmp(known + 1, bytes, length) != 0) continue;
    // The collector may have found it unreachable, and not freed it yet.
    if (known->marks & ~all->current_white & white_marks) known->marks ^= white_marks;
    return known;
  }
  if (length > SIZE_MAX / 2) luaM_toobig(state);
  string *made = luaM_realloc_(state, NULL, 0, sizeof(string) + length + 1);
  string **chain = chain_of(all, hash);
  *made =
      (string){.next = *chain, .type = LUA_TSTRING, .marks = all->current_white & white_marks, .hash = hash, .length = length};
  char *text = (char *)(made + 1);
  if (length > 0) memcpy(text, bytes, length);
  text[length] = 0;
  *chain = made;
  all->string_count++;
  if (all->string_count > (uint32_t)all->chain_count && all->chain_count < INT_MAX / 2) luaS_resize(state, 2 * all->chain_count);
  return made;
}
