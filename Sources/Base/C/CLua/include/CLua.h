// A Lua 5.1 state with bounds on its memory, steps and time. Lua raises errors by `longjmp`, so all that raises one is C.
#ifndef APUS_CLUA_H
#define APUS_CLUA_H

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <stdbool.h>

typedef struct {
  size_t bytes;
  // Beyond so many bytes the state is out of steps. A script cannot catch that, as it can a refused allocation.
  size_t ending_bytes;
  long steps;
  long milliseconds;
} apus_lua_limits;

// Opens the libraries that need no file, and `debug`, with `debug.spend(steps)`. Returns NULL where the system has no memory.
lua_State *apus_lua_open(apus_lua_limits limits, void *context);
void apus_lua_close(lua_State *state);

// Copies the memory of a state that has run no code yet. Returns false where it is too large.
bool apus_lua_save(lua_State *state);
// Ends all that a state has done since then, and puts that copy in its place.
void apus_lua_restore(lua_State *state);
void apus_lua_limit(lua_State *state, apus_lua_limits limits);

void *apus_lua_context(lua_State *state);

// The bound on memory holds only while it is enforced. Swift code turns it off, so that no error passes through its frames.
void apus_lua_enforce(lua_State *state, bool is_enforced);

// A function for Lua: it calls its upvalue, and raises the result if that is a table with `err`. A function in Lua would do the
// same, but a script's tail call to it would leave no line for the error's message.
int apus_lua_call_or_raise(lua_State *state);

// Takes the state's remaining steps away.
void apus_lua_stop(lua_State *state);

// Also once its time is over.
bool apus_lua_is_out_of_steps(lua_State *state);

#endif
