// Redis's library `struct`, which converts between values and the bytes of C's types.
#include <ctype.h>
#include <limits.h>
#include <lua5.1/lauxlib.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "bounds.h"
#include "number_bits.h"

enum { integer_bytes_max = 32 };

typedef struct {
  const char *rest;
  bool is_big_endian;
  size_t alignment;
  // Of the present option.
  char letter;
  size_t size;
  size_t padding;
} format;

static format format_of(lua_State *state) { return (format){.rest = luaL_checkstring(state, 1), .alignment = 1}; }

static size_t read_size(lua_State *state, format *own, size_t standard) {
  if (!isdigit((unsigned char)*own->rest)) return standard;
  size_t size = 0;
  while (isdigit((unsigned char)*own->rest)) {
    size = (size * 10) + (*own->rest++ - '0');
    if (size > INT_MAX) luaL_error(state, "integral size overflow");
  }
  return size;
}

// Goes to the next option that stands for bytes, which begin at or behind `offset`.
static bool next_option(lua_State *state, format *own, size_t offset) {
  static const char letters[] = "bBxschHiIflLTd";
  static const unsigned char sizes[] = {1, 1, 1, 0, 1, 2, 2, 4, 4, 4, 8, 8, 8, 8};
  while ((own->letter = *own->rest++) != 0) {
    apus_lua_spend(state, 1);
    const char *known = strchr(letters, own->letter);
    if (known != NULL) {
      own->size = sizes[known - letters];
      if (strchr("ciI", own->letter) != NULL) own->size = read_size(state, own, own->size);
      if (own->letter != 'c' && own->size > integer_bytes_max) {
        luaL_error(state, "integral size %d is larger than limit of %d", (int)own->size, integer_bytes_max);
      }
      size_t unit = own->size < own->alignment ? own->size : own->alignment;
      own->padding = unit == 0 || own->letter == 'c' ? 0 : (unit - (offset & (unit - 1))) & (unit - 1);
      return true;
    }
    if (own->letter == '<' || own->letter == '>') {
      own->is_big_endian = own->letter == '>';
    } else if (own->letter == '!') {
      own->alignment = read_size(state, own, sizeof(double));
      if (__builtin_popcountl(own->alignment) != 1) {
        luaL_error(state, "alignment %d is not a power of 2", (int)own->alignment);
      }
    } else if (own->letter != ' ') {
      luaL_argerror(state, 1, lua_pushfstring(state, "invalid format option '%c'", own->letter));
    }
  }
  return false;
}

static size_t shift_at(const format *own, size_t place) { return 8 * (own->is_big_endian ? own->size - 1 - place : place); }

static void put_number(luaL_Buffer *output, const format *own, double number) {
  uint64_t bits = number >= 0x1p64 ? 0 : 1ULL << 63;
  if (number >= -0x1p63 && number < 0x1p64) bits = number < 0 ? (uint64_t)(int64_t)number : (uint64_t)number;
  if (own->letter == 'f') bits = (float_bits){.number = (float)number}.bits;
  if (own->letter == 'd') bits = (double_bits){.number = number}.bits;
  for (size_t place = 0; place < own->size; place++) {
    size_t shift = shift_at(own, place);
    luaL_addchar(output, shift < 64 ? bits >> shift : 0);
  }
}

static double number_at(const char *bytes, const format *own) {
  uint64_t bits = 0;
  for (size_t place = 0; place < own->size; place++) {
    size_t shift = shift_at(own, place);
    if (shift < 64) bits |= (uint64_t)(unsigned char)bytes[place] << shift;
  }
  if (own->letter == 'f') return (float_bits){.bits = bits}.number;
  if (own->letter == 'd') return (double_bits){.bits = bits}.number;
  return isupper(own->letter) ? (double)bits : signed_number(bits, own->size);
}

static int pack(lua_State *state) {
  format own = format_of(state);
  int argument = 1;
  // The buffer lies on the stack, where a missing argument must not find it.
  lua_pushnil(state);
  luaL_Buffer output;
  luaL_buffinit(state, &output);
  for (size_t offset = 0; next_option(state, &own, offset); offset += own.padding + own.size) {
    for (size_t place = 0; place < own.padding; place++) luaL_addchar(&output, 0);
    if (own.letter != 'c' && own.letter != 's') {
      put_number(&output, &own, own.letter == 'x' ? 0 : luaL_checknumber(state, ++argument));
      continue;
    }
    size_t length = 0;
    const char *text = luaL_checklstring(state, ++argument, &length);
    luaL_argcheck(state, length >= own.size, argument, "string too short");
    // Lua keeps a zero behind each string.
    if (own.size == 0) own.size = length + (own.letter == 's');
    luaL_addlstring(&output, text, own.size);
  }
  luaL_pushresult(&output);
  return 1;
}

static int unpack(lua_State *state) {
  format own = format_of(state);
  size_t length = 0;
  const char *bytes = luaL_checklstring(state, 2, &length);
  lua_Integer start = luaL_optinteger(state, 3, 1);
  luaL_argcheck(state, start > 0, 3, "offset must be 1 or greater");
  lua_settop(state, 2);
  size_t offset = start - 1;
  for (; next_option(state, &own, offset); offset += own.size) {
    luaL_checkstack(state, 2, "too many results");
    offset += own.padding;
    if (own.letter == 'c' && own.size == 0) {
      if (lua_gettop(state) == 2 || !lua_isnumber(state, -1)) luaL_error(state, "format 'c0' needs a previous size");
      own.size = lua_tointeger(state, -1);
      lua_pop(state, 1);
    }
    luaL_argcheck(state, offset <= length && own.size <= length - offset, 2, "data string too short");
    if (own.letter == 's') {
      own.size = strlen(bytes + offset) + 1;
      if (own.size > length - offset) luaL_error(state, "unfinished string in data");
    }
    if (own.letter == 'c' || own.letter == 's') {
      lua_pushlstring(state, bytes + offset, own.size - (own.letter == 's'));
    } else if (own.letter != 'x') {
      lua_pushnumber(state, number_at(bytes + offset, &own));
    }
  }
  lua_pushnumber(state, (double)offset + 1);
  return lua_gettop(state) - 2;
}

static int size(lua_State *state) {
  format own = format_of(state);
  size_t offset = 0;
  for (; next_option(state, &own, offset); offset += own.padding + own.size) {
    luaL_argcheck(state, own.letter != 's', 1, "option 's' has no fixed size");
    luaL_argcheck(state, own.letter != 'c' || own.size > 0, 1, "option 'c0' has no fixed size");
  }
  lua_pushnumber(state, (double)offset);
  return 1;
}

int apus_lua_open_struct(lua_State *state) {
  static const luaL_Reg functions[] = {{"pack", pack}, {"unpack", unpack}, {"size", size}, {NULL, NULL}};
  lua_newtable(state);
  luaL_register(state, NULL, functions);
  return 1;
}
