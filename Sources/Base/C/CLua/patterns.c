// Lua 5.1's patterns, with each step counted. The library's own matcher can backtrack for ever, and overflow the stack.
#include <ctype.h>
#include <lua5.1/lauxlib.h>
#include <stdbool.h>
#include <string.h>

#include "bounds.h"

enum { captures_max = 32, depth_max = 2000, steps_per_report = 4096, is_open = -1, is_position = -2 };

typedef struct {
  lua_State *state;
  const char *start;
  const char *end;
  long steps;
  int depth;
  int count;
  struct {
    const char *start;
    ptrdiff_t length;
  } captures[captures_max];
} matcher;

static void step(matcher *m, long count) {
  m->steps += count;
  if (m->steps < steps_per_report) return;
  apus_lua_spend(m->state, m->steps);
  m->steps = 0;
}

static bool is_of_class(int byte, int letter) {
  static const char letters[] = "acdlpsuwx";
  static int (*const tests[])(int) = {isalpha, iscntrl, isdigit, islower, ispunct, isspace, isupper, isalnum, isxdigit};
  if (tolower(letter) == 'z') return (byte == 0) == (letter == 'z');
  const char *found = letter == 0 ? NULL : strchr(letters, tolower(letter));
  if (found == NULL) return byte == letter;
  return (tests[found - letters](byte) != 0) == (islower(letter) != 0);
}

// The end of the item that stands for one byte: a plain byte, `.`, `%a` or a set.
static const char *end_of_item(matcher *m, const char *item) {
  if (*item == '%' && item[1] == 0) luaL_error(m->state, "malformed pattern (ends with '%%')");
  if (*item != '[') return item + (*item == '%' ? 2 : 1);
  const char *place = item + (item[1] == '^' ? 2 : 1);
  do {
    if (*place == 0) luaL_error(m->state, "malformed pattern (missing ']')");
    place += *place == '%' && place[1] != 0 ? 2 : 1;
  } while (*place != ']');
  step(m, place - item);
  return place + 1;
}

static bool fits(matcher *m, unsigned char byte, const char *item, const char *end) {
  step(m, end - item);
  if (*item == '%') return is_of_class(byte, (unsigned char)item[1]);
  if (*item != '[') return *item == '.' || (unsigned char)*item == byte;
  bool is_negated = item[1] == '^';
  for (const char *place = item + (is_negated ? 2 : 1); place < end - 1; place++) {
    unsigned char low = *place;
    if (low == '%') {
      if (is_of_class(byte, (unsigned char)*++place)) return !is_negated;
      continue;
    }
    if (place[1] == '-' && place + 2 < end - 1) place += 2;
    if (low <= byte && byte <= (unsigned char)*place) return !is_negated;
  }
  return is_negated;
}

static const char *match(matcher *m, const char *text, const char *pattern);

// NOLINTBEGIN(misc-no-recursion,bugprone-easily-swappable-parameters): `depth_max` bounds the recursion.
static const char *match_capture(matcher *m, const char *text, const char *pattern) {
  const char *end = NULL;
  if (*pattern == '(') {
    if (m->count == captures_max) luaL_error(m->state, "too many captures");
    m->captures[m->count].start = text;
    m->captures[m->count++].length = pattern[1] == ')' ? is_position : is_open;
    end = match(m, text, pattern + (pattern[1] == ')' ? 2 : 1));
    if (end == NULL) m->count--;
    return end;
  }
  int open = m->count - 1;
  while (open >= 0 && m->captures[open].length != is_open) open--;
  if (open < 0) return luaL_error(m->state, "invalid pattern capture"), NULL;
  m->captures[open].length = text - m->captures[open].start;
  end = match(m, text, pattern + 1);
  if (end == NULL) m->captures[open].length = is_open;
  return end;
}

// `%b()`, `%f[set]` or `%1`. Moves `pattern` behind it, and returns where the text goes on.
static const char *match_special(matcher *m, const char *text, const char **pattern) {
  const char *rest = *pattern + 2;
  if (rest[-1] == 'f') {
    if (*rest != '[') luaL_error(m->state, "missing '[' after '%%f' in pattern");
    *pattern = end_of_item(m, rest);
    return !fits(m, text == m->start ? 0 : text[-1], rest, *pattern) && fits(m, *text, rest, *pattern) ? text : NULL;
  }
  if (rest[-1] == 'b') {
    if (rest[0] == 0 || rest[1] == 0) luaL_error(m->state, "unbalanced pattern");
    *pattern = rest + 2;
    if (text == m->end || *text != rest[0]) return NULL;
    for (long level = 1; ++text < m->end; step(m, 1)) {
      level += *text == rest[1] ? -1 : *text == rest[0];
      if (level == 0) return text + 1;
    }
    return NULL;
  }
  int number = rest[-1] - '1';
  if (number < 0 || number >= m->count || m->captures[number].length == is_open) {
    return luaL_error(m->state, "invalid capture index"), NULL;
  }
  ptrdiff_t length = m->captures[number].length;
  *pattern = rest;
  if (length < 0 || length > m->end - text) return NULL;
  step(m, length);
  return memcmp(m->captures[number].start, text, length) == 0 ? text + length : NULL;
}

// An item with `?`, `*`, `+` or `-` behind it, and the rest of the pattern.
static const char *match_repeated(matcher *m, const char *text, const char *item, const char *mark) {
  const char *end = NULL;
  if (*mark == '-') {
    while ((end = match(m, text, mark + 1)) == NULL && text < m->end && fits(m, *text, item, mark)) text++;
    return end;
  }
  ptrdiff_t count = 0;
  while (text + count < m->end && (*mark != '?' || count == 0) && fits(m, text[count], item, mark)) count++;
  for (; end == NULL && count >= (*mark == '+'); count--) end = match(m, text + count, mark + 1);
  return end;
}

static const char *match_items(matcher *m, const char *text, const char *pattern) {
  while (text != NULL && *pattern != 0) {
    if (*pattern == '(' || *pattern == ')') return match_capture(m, text, pattern);
    if (*pattern == '$' && pattern[1] == 0) return text == m->end ? text : NULL;
    if (*pattern == '%' && (pattern[1] == 'b' || pattern[1] == 'f' || isdigit((unsigned char)pattern[1]))) {
      step(m, 1);
      text = match_special(m, text, &pattern);
      continue;
    }
    const char *end = end_of_item(m, pattern);
    if (*end != 0 && strchr("?*+-", *end) != NULL) return match_repeated(m, text, pattern, end);
    text = text < m->end && fits(m, *text, pattern, end) ? text + 1 : NULL;
    pattern = end;
  }
  return text;
}

// The end of a match that begins at `text`, or NULL.
static const char *match(matcher *m, const char *text, const char *pattern) {
  if (++m->depth > depth_max) luaL_error(m->state, "pattern too complex");
  step(m, 1);
  const char *end = match_items(m, text, pattern);
  m->depth--;
  return end;
}

static void push_capture(matcher *m, int number, const char *start, const char *end) {
  if (number == 0 && m->count == 0) return lua_pushlstring(m->state, start, end - start);
  if (number >= m->count) luaL_error(m->state, "invalid capture index");
  ptrdiff_t length = m->captures[number].length;
  if (length == is_open) luaL_error(m->state, "unfinished capture");
  if (length == is_position) return lua_pushinteger(m->state, m->captures[number].start - m->start + 1);
  lua_pushlstring(m->state, m->captures[number].start, length);
}

// Without captures it pushes the whole match, unless `start` is NULL.
static int push_captures(matcher *m, const char *start, const char *end) {
  int count = m->count == 0 && start != NULL ? 1 : m->count;
  luaL_checkstack(m->state, count, "too many captures");
  for (int number = 0; number < count; number++) push_capture(m, number, start, end);
  return count;
}

static void begin(matcher *m, lua_State *state, int index) {
  size_t length = 0;
  const char *text = luaL_checklstring(state, index, &length);
  *m = (matcher){.state = state, .start = text, .end = text + length};
}

// Looks from `*start` on, and moves it to where the match begins.
static const char *search(matcher *m, const char **start, const char *pattern, bool is_anchored) {
  for (; *start <= m->end; ++*start) {
    m->count = 0;
    const char *end = match(m, *start, pattern);
    if (end != NULL || is_anchored) return end;
  }
  return NULL;
}

// Its upvalue says whether it is `find`, or `match`.
static int find(lua_State *state) {
  matcher m;
  begin(&m, state, 1);
  size_t length = 0;
  const char *pattern = luaL_checklstring(state, 2, &length);
  ptrdiff_t size = m.end - m.start;
  ptrdiff_t first = luaL_optinteger(state, 3, 1);
  if (first < 0) first += size + 1;
  const char *start = m.start + (first < 1 ? 0 : first > size ? size : first - 1);
  const char *end = NULL;
  bool tells_place = lua_toboolean(state, lua_upvalueindex(1));
  if (tells_place && (lua_toboolean(state, 4) || strpbrk(pattern, "^$*+?.([%-") == NULL)) {
    for (; end == NULL && (size_t)(m.end - start) >= length; start += end == NULL) {
      step(&m, *start == *pattern ? 1 + (long)length / 16 : 1);
      if (memcmp(start, pattern, length) == 0) end = start + length;
    }
  } else {
    end = search(&m, &start, pattern + (*pattern == '^'), *pattern == '^');
  }
  if (end == NULL) return lua_pushnil(state), 1;
  if (!tells_place) return push_captures(&m, start, end);
  lua_pushinteger(state, start - m.start + 1);
  lua_pushinteger(state, end - m.start);
  return 2 + push_captures(&m, NULL, NULL);
}

// Its upvalues are the text, the pattern, and the offset to go on at.
static int next_match(lua_State *state) {
  matcher m;
  begin(&m, state, lua_upvalueindex(1));
  const char *start = m.start + lua_tointeger(state, lua_upvalueindex(3));
  const char *end = search(&m, &start, lua_tostring(state, lua_upvalueindex(2)), false);
  if (end == NULL) return 0;
  lua_pushinteger(state, end - m.start + (end == start));
  lua_replace(state, lua_upvalueindex(3));
  return push_captures(&m, start, end);
}

static int all_matches(lua_State *state) {
  luaL_checkstring(state, 1);
  luaL_checkstring(state, 2);
  lua_settop(state, 2);
  lua_pushinteger(state, 0);
  lua_pushcclosure(state, next_match, 3);
  return 1;
}

// A replacement that is a text, where `%1` stands for a capture.
static void add_text(matcher *m, luaL_Buffer *result, const char *start, const char *end) {
  size_t length = 0;
  const char *text = lua_tolstring(m->state, 3, &length);
  step(m, (long)length);
  for (size_t place = 0; place < length; place++) {
    if (text[place] != '%' || !isdigit((unsigned char)text[++place])) {
      luaL_addchar(result, text[place]);
    } else if (text[place] == '0') {
      luaL_addlstring(result, start, end - start);
    } else {
      push_capture(m, text[place] - '1', start, end);
      luaL_addvalue(result);
    }
  }
}

static void add_replacement(matcher *m, luaL_Buffer *result, const char *start, const char *end) {
  lua_State *state = m->state;
  if (lua_isstring(state, 3)) return add_text(m, result, start, end);
  if (lua_istable(state, 3)) {
    push_capture(m, 0, start, end);
    lua_gettable(state, 3);
  } else {
    lua_pushvalue(state, 3);
    lua_call(state, push_captures(m, start, end), 1);
  }
  if (!lua_toboolean(state, -1)) {
    lua_pop(state, 1);
    lua_pushlstring(state, start, end - start);
  }
  if (!lua_isstring(state, -1)) luaL_error(state, "invalid replacement value (a %s)", luaL_typename(state, -1));
  luaL_addvalue(result);
}
// NOLINTEND(misc-no-recursion,bugprone-easily-swappable-parameters)

static int replace(lua_State *state) {
  matcher m;
  begin(&m, state, 1);
  const char *pattern = luaL_checkstring(state, 2);
  lua_Integer most = luaL_optinteger(state, 4, m.end - m.start + 1);
  luaL_argcheck(state, lua_isstring(state, 3) || lua_istable(state, 3) || lua_isfunction(state, 3), 3,
                "string/function/table expected");
  luaL_Buffer result;
  luaL_buffinit(state, &result);
  const char *text = m.start;
  lua_Integer count = 0;
  while (count < most) {
    const char *start = text;
    const char *end = search(&m, &start, pattern + (*pattern == '^'), *pattern == '^');
    if (end == NULL) break;
    luaL_addlstring(&result, text, start - text);
    add_replacement(&m, &result, start, end);
    count++;
    text = end;
    if (*pattern == '^' || start == m.end) break;
    if (end == start) luaL_addchar(&result, *text++);
  }
  luaL_addlstring(&result, text, m.end - text);
  luaL_pushresult(&result);
  lua_pushinteger(state, count);
  return 2;
}

void apus_lua_open_patterns(lua_State *state) {
  for (int tells_place = 0; tells_place < 2; tells_place++) {
    lua_pushboolean(state, tells_place);
    lua_pushcclosure(state, find, 1);
    lua_setfield(state, -2, tells_place ? "find" : "match");
  }
  lua_pushcfunction(state, all_matches);
  lua_setfield(state, -2, "gmatch");
  lua_pushcfunction(state, replace);
  lua_setfield(state, -2, "gsub");
}
