#include "CICU.h"

#include <unicode/uchar.h>
#include <unicode/ucol.h>
#include <unicode/uloc.h>
#include <unicode/unorm2.h>
#include <unicode/ustring.h>

void *icu_open(const char *locale) {
  UErrorCode status = U_ZERO_ERROR;
  UCollator *collator = ucol_open(locale, &status);
  return U_FAILURE(status) ? NULL : collator;
}

void icu_close(void *collator) { ucol_close((UCollator *)collator); }

void icu_version(void *collator, char *text) {
  UVersionInfo version;
  ucol_getVersion((UCollator *)collator, version);
  u_versionToString(version, text);
}

int32_t icu_compare(void *collator, const uint8_t *a, int32_t aCount, const uint8_t *b, int32_t bCount) {
  UErrorCode status = U_ZERO_ERROR;
  return ucol_strcollUTF8((UCollator *)collator, (const char *)a, aCount, (const char *)b, bCount, &status);
}

int32_t icu_sort_key(void *collator, const uint16_t *text, int32_t count, uint8_t *key, int32_t room) {
  return ucol_getSortKey((UCollator *)collator, (const UChar *)text, count, key, room);
}

int32_t icu_change_case(int32_t mode, const char *locale, const uint16_t *text, int32_t count, uint16_t *result,
                        int32_t room) {
  UErrorCode status = U_ZERO_ERROR;
  if (mode == 0) return u_strToLower((UChar *)result, room, (const UChar *)text, count, locale, &status);
  if (mode == 1) return u_strToUpper((UChar *)result, room, (const UChar *)text, count, locale, &status);
  return u_strToTitle((UChar *)result, room, (const UChar *)text, count, NULL, locale, &status);
}

int32_t icu_normalize(int32_t form, const uint16_t *text, int32_t count, uint16_t *result, int32_t room) {
  UErrorCode status = U_ZERO_ERROR;
  const UNormalizer2 *normalizer =
      unorm2_getInstance(NULL, form < 2 ? "nfc" : "nfkc", form % 2 == 0 ? UNORM2_COMPOSE : UNORM2_DECOMPOSE, &status);
  int32_t size = unorm2_normalize(normalizer, (const UChar *)text, count, (UChar *)result, room, &status);
  return U_FAILURE(status) && status != U_BUFFER_OVERFLOW_ERROR ? -1 : size;
}

int32_t icu_lower(int32_t character) { return u_tolower(character); }

int32_t icu_locale_count(void) { return uloc_countAvailable(); }

int32_t icu_locale_tag(int32_t index, char *tag, int32_t room) {
  UErrorCode status = U_ZERO_ERROR;
  int32_t count = uloc_toLanguageTag(uloc_getAvailable(index), tag, room, 1, &status);
  return U_FAILURE(status) ? 0 : count;
}
