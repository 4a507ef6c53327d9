#include <lua5.1/lualib.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "CLua.h"
#include "bounds.h"

int luaopen_bit(lua_State *state);
int luaopen_cjson(lua_State *state);

enum { steps_per_hook = 100, steps_per_brief_hook = 5, arena_bytes = 1 << 19, alignment = 16 };

typedef struct {
  size_t bytes;
  size_t bytes_max;
  size_t ending_bytes;
  long steps_left;
  long last_millisecond;
  bool is_enforced;
  void *context;
  // A state's first blocks lie in the arena, and are never freed one by one. So a copy of the arena is the whole state.
  // A run uses the rest of the arena, and the heap once that is full.
  char *arena;
  size_t arena_used;
  bool is_arena_closed;
  char *image;
  size_t image_length;
  size_t image_bytes;
} bounds;

static bounds *bounds_of(lua_State *state) {
  void *found = NULL;
  lua_getallocf(state, &found);
  return found;
}

static bool is_in_arena(const bounds *own, const void *block) { return (uintptr_t)block - (uintptr_t)own->arena < arena_bytes; }

static void *resize(bounds *own, void *block, size_t old_size, size_t new_size) {
  if (new_size > arena_bytes - own->arena_used) own->is_arena_closed = true;
  if (own->is_arena_closed && !is_in_arena(own, block)) return realloc(block, new_size);
  if (new_size <= old_size) return block;
  void *moved = own->is_arena_closed ? malloc(new_size) : own->arena + own->arena_used;
  if (!own->is_arena_closed) own->arena_used += (new_size + alignment - 1) / alignment * alignment;
  if (moved != NULL && block != NULL) memcpy(moved, block, old_size);
  return moved;
}

// NOLINTNEXTLINE(bugprone-easily-swappable-parameters): Lua defines the signature.
static void *allocate(void *owner, void *block, size_t old_size, size_t new_size) {
  bounds *own = owner;
  if (new_size == 0) {
    if (!is_in_arena(own, block)) free(block);
    own->bytes -= old_size;
    return NULL;
  }
  // One instruction may take long with a large block, so a state that has an early end does not even get it.
  bool is_large = new_size > old_size && new_size > own->ending_bytes / 8;
  if (is_large || own->bytes - old_size + new_size > own->ending_bytes) own->steps_left = 0;
  if (is_large && own->is_enforced) return NULL;
  if (own->is_enforced && new_size > old_size &&
      (new_size > own->bytes_max || own->bytes - old_size + new_size > own->bytes_max)) {
    return NULL;
  }
  void *moved = resize(own, block, old_size, new_size);
  if (moved != NULL) own->bytes += new_size - old_size;
  return moved;
}

static long milliseconds_now(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return (now.tv_sec * 1000) + (now.tv_nsec / 1000000);
}

static void count_steps(lua_State *state, lua_Debug *place) {
  (void)place;
  apus_lua_spend(state, lua_gethookcount(state));
}

void apus_lua_spend(lua_State *state, long steps) {
  bounds *own = bounds_of(state);
  // One instruction may copy many megabytes.
  own->steps_left = milliseconds_now() > own->last_millisecond ? 0 : own->steps_left - steps;
  if (own->steps_left > 0) return;
  // From here on every instruction fails, so a script that catches the error cannot go on.
  lua_sethook(state, count_steps, LUA_MASKCOUNT, 1);
  lua_pushliteral(state, "out of steps");
  lua_error(state);
}

static int spend(lua_State *state) {
  double steps = lua_tonumber(state, 1);
  if (steps > 0) apus_lua_spend(state, steps < 1e12 ? (long)steps : (long)1e12);
  return 0;
}

static void open_library(lua_State *state, const char *name, lua_CFunction open) {
  lua_pushcfunction(state, open);
  lua_pushstring(state, name);
  lua_call(state, 1, 1);
  if (*name != 0) lua_setglobal(state, name);
  lua_settop(state, 0);
}

lua_State *apus_lua_open(apus_lua_limits limits, void *context) {
  bounds *own = malloc(sizeof(bounds));
  if (own == NULL) return NULL;
  *own = (bounds){.context = context, .arena = malloc(arena_bytes)};
  lua_State *state = own->arena == NULL ? NULL : lua_newstate(allocate, own);
  if (state == NULL) {
    free(own->arena);
    free(own);
    return NULL;
  }
  apus_lua_limit(state, limits);
  open_library(state, "", luaopen_base);
  open_library(state, LUA_TABLIBNAME, luaopen_table);
  open_library(state, LUA_STRLIBNAME, luaopen_string);
  open_library(state, LUA_MATHLIBNAME, luaopen_math);
  open_library(state, LUA_DBLIBNAME, luaopen_debug);
  open_library(state, "bit", luaopen_bit);
  lua_getglobal(state, LUA_STRLIBNAME);
  apus_lua_open_patterns(state);
  lua_getglobal(state, LUA_DBLIBNAME);
  // The last three open a library. Most scripts need none of them.
  static const luaL_Reg additions[] = {{"spend", spend},
                                       {"cjson", luaopen_cjson},
                                       {"cmsgpack", apus_lua_open_message_pack},
                                       {"struct", apus_lua_open_struct},
                                       {NULL, NULL}};
  luaL_register(state, NULL, additions);
  lua_settop(state, 0);
  return state;
}

void apus_lua_close(lua_State *state) {
  bounds *own = bounds_of(state);
  own->is_enforced = false;
  lua_close(state);
  free(own->arena);
  free(own->image);
  free(own);
}

bool apus_lua_save(lua_State *state) {
  bounds *own = bounds_of(state);
  // Else each run would go on with the same collection.
  lua_gc(state, LUA_GCCOLLECT, 0);
  if (own->is_arena_closed) return false;
  own->image_length = own->arena_used;
  own->image_bytes = own->bytes;
  own->image = malloc(own->arena_used);
  if (own->image != NULL) memcpy(own->image, own->arena, own->arena_used);
  return own->image != NULL;
}

void apus_lua_restore(lua_State *state) {
  bounds *own = bounds_of(state);
  own->is_enforced = false;
  lua_close(state);
  memcpy(own->arena, own->image, own->image_length);
  own->arena_used = own->image_length;
  own->is_arena_closed = false;
  own->bytes = own->image_bytes;
}

void apus_lua_limit(lua_State *state, apus_lua_limits limits) {
  bounds *own = bounds_of(state);
  own->bytes_max = limits.bytes;
  own->ending_bytes = limits.ending_bytes;
  own->steps_left = limits.steps;
  own->last_millisecond = milliseconds_now() + limits.milliseconds;
  lua_sethook(state, count_steps, LUA_MASKCOUNT, limits.milliseconds < 1000 ? steps_per_brief_hook : steps_per_hook);
}

void *apus_lua_context(lua_State *state) { return bounds_of(state)->context; }

void apus_lua_enforce(lua_State *state, bool is_enforced) { bounds_of(state)->is_enforced = is_enforced; }

void apus_lua_stop(lua_State *state) { bounds_of(state)->steps_left = 0; }

bool apus_lua_is_out_of_steps(lua_State *state) { return bounds_of(state)->steps_left <= 0; }

int apus_lua_call_or_raise(lua_State *state) {
  lua_pushvalue(state, lua_upvalueindex(1));
  lua_insert(state, 1);
  lua_call(state, lua_gettop(state) - 1, 1);
  if (!lua_istable(state, 1)) return 1;
  lua_getfield(state, 1, "err");
  bool is_error = lua_isstring(state, 2);
  lua_settop(state, 1);
  return is_error ? lua_error(state) : 1;
}
