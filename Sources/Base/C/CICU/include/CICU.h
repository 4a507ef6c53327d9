// What Apus uses of ICU. Swift cannot import ICU's own headers: macros append the version to each name, and Foundation has other
// headers of the same names.
#pragma once
#include <stdint.h>

void *icu_open(const char *locale);

void icu_close(void *collator);

/// The text has U_MAX_VERSION_STRING_LENGTH bytes at most.
void icu_version(void *collator, char *text);

int32_t icu_compare(void *collator, const uint8_t *a, int32_t aCount, const uint8_t *b, int32_t bCount);

/// Returns the size of the whole key, with the zero that ends it.
int32_t icu_sort_key(void *collator, const uint16_t *text, int32_t count, uint8_t *key, int32_t room);

/// Mode 0 is lower case, 1 upper case and 2 title case. Returns the size of the whole result.
int32_t icu_change_case(int32_t mode, const char *locale, const uint16_t *text, int32_t count, uint16_t *result,
                                      int32_t room);

/// Form 0 is NFC, 1 NFD, 2 NFKC and 3 NFKD. Returns the size of the whole result, or -1.
int32_t icu_normalize(int32_t form, const uint16_t *text, int32_t count, uint16_t *result, int32_t room);

int32_t icu_lower(int32_t character);

int32_t icu_locale_count(void);

/// Returns the size of the BCP 47 tag, or 0.
int32_t icu_locale_tag(int32_t index, char *tag, int32_t room);
