// Redis's library `cmsgpack`. Each value counts as a step, and all memory is Lua's.
#include <limits.h>
#include <lua5.1/lauxlib.h>
#include <stdbool.h>
#include <stdint.h>

#include "bounds.h"
#include "number_bits.h"

// As in Redis, a deeper table is packed as nil.
enum { packed_depth_max = 16, unpacked_depth_max = 1000 };

typedef struct {
  lua_State *state;
  // A userdata, which the first place of the stack keeps alive.
  unsigned char *bytes;
  size_t count;
  size_t capacity;
  int depth;
} packer;

static void copy(unsigned char *target, const unsigned char *source, size_t count) {
  for (size_t place = 0; place < count; place++) target[place] = source[place];
}

static unsigned char *extend(packer *own, size_t count) {
  if (count > own->capacity - own->count) {
    own->capacity = (2 * own->count) + count + 128;
    unsigned char *larger = lua_newuserdata(own->state, own->capacity);
    copy(larger, own->bytes, own->count);
    own->bytes = larger;
    lua_replace(own->state, 1);
  }
  own->count += count;
  return own->bytes + own->count - count;
}

// NOLINTNEXTLINE(bugprone-easily-swappable-parameters): they stand in the order of the bytes.
static void put(packer *own, size_t mark, uint64_t number, int size) {
  unsigned char *bytes = extend(own, 1 + size);
  bytes[0] = mark;
  for (int place = 1; place <= size; place++) bytes[place] = number >> (8 * (size - place));
}

// The mark for 4 bytes follows that for 2.
static void put_long_count(packer *own, size_t mark, size_t count) {
  put(own, mark + (count > 0xffff), count, count > 0xffff ? 4 : 2);
}

static void put_number(packer *own, double number) {
  if (number >= -0x1p63 && number < 0x1p63 && (double)(int64_t)number == number) {
    int64_t whole = (int64_t)number;
    uint64_t span = whole < 0 ? ~(uint64_t)whole << 1 : (uint64_t)whole;
    int form = (span > 0xff) + (span > 0xffff) + (span > 0xffffffff);
    int mark = (whole < 0 ? 0xd0 : 0xcc) + form;
    bool is_short = whole >= -32 && whole < 128;
    put(own, is_short ? whole : mark, whole, is_short ? 0 : 1 << form);
  } else if ((float)number == number) {
    put(own, 0xca, (float_bits){.number = (float)number}.bits, 4);
  } else {
    put(own, 0xcb, (double_bits){.number = number}.bits, 8);
  }
}

static void put_value(packer *own);

// NOLINTNEXTLINE(misc-no-recursion): `packed_depth_max` bounds it.
static void put_table(packer *own) {
  lua_State *state = own->state;
  int count = 0;
  int last = 0;
  for (lua_pushnil(state); lua_next(state, -2) != 0; lua_pop(state, 1)) {
    double key = lua_type(state, -2) == LUA_TNUMBER ? lua_tonumber(state, -2) : 0;
    int place = key >= 1 && key < INT_MAX && (int)key == key ? (int)key : INT_MAX;
    if (place > last) last = place;
    count++;
  }
  if (count < 16) put(own, (last == count ? 0x90 : 0x80) + count, 0, 0);
  if (count >= 16) put_long_count(own, last == count ? 0xdc : 0xde, count);
  if (last == count) {
    for (int place = 1; place <= count; place++) {
      lua_rawgeti(state, -1, place);
      put_value(own);
    }
    return;
  }
  for (lua_pushnil(state); lua_next(state, -2) != 0;) {
    lua_pushvalue(state, -2);
    put_value(own);
    put_value(own);
  }
}

// Packs the value at the top of the stack, and pops it.
// NOLINTNEXTLINE(misc-no-recursion): `packed_depth_max` bounds it.
static void put_value(packer *own) {
  lua_State *state = own->state;
  luaL_checkstack(state, 6, "too many values for MessagePack");
  apus_lua_spend(state, 1);
  int type = lua_type(state, -1);
  if (type == LUA_TNUMBER) {
    put_number(own, lua_tonumber(state, -1));
  } else if (type == LUA_TSTRING) {
    size_t count = 0;
    const char *text = lua_tolstring(state, -1, &count);
    if (count < 256) put(own, count < 32 ? 0xa0 + count : 0xd9, count, count >= 32);
    if (count >= 256) put_long_count(own, 0xda, count);
    copy(extend(own, count), (const unsigned char *)text, count);
  } else if (type == LUA_TTABLE && own->depth < packed_depth_max) {
    own->depth++;
    put_table(own);
    own->depth--;
  } else {
    put(own, type == LUA_TBOOLEAN ? 0xc2 + lua_toboolean(state, -1) : 0xc0, 0, 0);
  }
  lua_pop(state, 1);
}

static int pack(lua_State *state) {
  int count = lua_gettop(state);
  if (count == 0) luaL_error(state, "MessagePack pack needs input.");
  lua_pushnil(state);
  lua_insert(state, 1);
  packer own = {.state = state};
  for (int place = 2; place <= count + 1; place++) {
    lua_pushvalue(state, place);
    put_value(&own);
  }
  lua_pushlstring(state, (const char *)own.bytes, own.count);
  return 1;
}

typedef struct {
  lua_State *state;
  const char *bytes;
  size_t count;
  size_t offset;
  int depth;
} unpacker;

static const char *take(unpacker *own, size_t count) {
  if (count > own->count - own->offset) luaL_error(own->state, "Missing bytes in input.");
  own->offset += count;
  return own->bytes + own->offset - count;
}

static uint64_t take_number(unpacker *own, int size) {
  const char *bytes = take(own, size);
  uint64_t number = 0;
  for (int place = 0; place < size; place++) number = number << 8 | (unsigned char)bytes[place];
  return number;
}

static double number_after(unpacker *own, int mark) {
  if (mark < 0x80 || mark >= 0xe0) return signed_number(mark, 1);
  if (mark < 0xca || mark > 0xd3) luaL_error(own->state, "Bad data format in input.");
  int size = 1 << (mark & 3);
  uint64_t bits = take_number(own, size);
  if (mark == 0xca) return (float_bits){.bits = bits}.number;
  if (mark == 0xcb) return (double_bits){.bits = bits}.number;
  return mark < 0xd0 ? (double)bits : signed_number(bits, size);
}

// NOLINTNEXTLINE(misc-no-recursion): `unpacked_depth_max` bounds it.
static void push_value(unpacker *own) {
  lua_State *state = own->state;
  luaL_checkstack(state, 4, "too many return values at once; use unpack_one or unpack_limit instead.");
  apus_lua_spend(state, 1);
  int mark = (int)take_number(own, 1);
  if ((mark & 0xe0) == 0x80 || (mark & 0xfc) == 0xdc) {
    bool is_map = mark < 0x90 || mark >= 0xde;
    uint64_t count = mark < 0xa0 ? (uint64_t)mark & 15 : take_number(own, 2 << (mark & 1));
    if (++own->depth > unpacked_depth_max) luaL_error(state, "The input is nested too deeply.");
    lua_newtable(state);
    for (uint64_t place = 1; place <= count; place++) {
      is_map ? push_value(own) : lua_pushnumber(state, (double)place);
      push_value(own);
      lua_rawset(state, -3);
    }
    own->depth--;
  } else if ((mark & 0xe0) == 0xa0 || (mark >= 0xd9 && mark <= 0xdb)) {
    size_t count = mark < 0xc0 ? (size_t)mark & 31 : take_number(own, 1 << (mark - 0xd9));
    lua_pushlstring(state, take(own, count), count);
  } else if (mark == 0xc0) {
    lua_pushnil(state);
  } else if (mark == 0xc2 || mark == 0xc3) {
    lua_pushboolean(state, mark & 1);
  } else {
    lua_pushnumber(state, number_after(own, mark));
  }
}

// Returns the offset behind the values, or -1 at the end, and the values.
static int unpack_some(lua_State *state, lua_Integer limit, lua_Integer offset) {
  unpacker own = {.state = state, .offset = offset};
  own.bytes = luaL_checklstring(state, 1, &own.count);
  if (limit < 0 || offset < 0 || own.offset > own.count) luaL_error(state, "Invalid offset or limit.");
  lua_settop(state, 1);
  while (own.offset < own.count && limit-- > 0) push_value(&own);
  lua_pushnumber(state, own.offset == own.count ? -1 : (double)own.offset);
  lua_replace(state, 1);
  return lua_gettop(state);
}

static int unpack(lua_State *state) { return unpack_some(state, INT_MAX, 0) - 1; }

static int unpack_one(lua_State *state) { return unpack_some(state, 1, luaL_optinteger(state, 2, 0)); }

static int unpack_limit(lua_State *state) {
  return unpack_some(state, luaL_checkinteger(state, 2), luaL_optinteger(state, 3, 0));
}

int apus_lua_open_message_pack(lua_State *state) {
  static const luaL_Reg functions[] = {
      {"pack", pack}, {"unpack", unpack}, {"unpack_one", unpack_one}, {"unpack_limit", unpack_limit}, {NULL, NULL}};
  lua_createtable(state, 0, 4);
  luaL_register(state, NULL, functions);
  return 1;
}
