#ifndef APUS_LUA_BOUNDS_H
#define APUS_LUA_BOUNDS_H

#include <lua5.1/lua.h>

// Counts steps that C code has taken, and raises an error once there are none left.
void apus_lua_spend(lua_State *state, long steps);

// Replaces `find`, `match`, `gmatch` and `gsub` in the table at the top of the stack.
void apus_lua_open_patterns(lua_State *state);

// Functions for Lua that return a library.
int apus_lua_open_struct(lua_State *state);
int apus_lua_open_message_pack(lua_State *state);

#endif
