#include <curl/curl.h>

// Swift cannot call variadic functions.

static inline void curl_set_text(CURL *handle, CURLoption option, const char *text) { curl_easy_setopt(handle, option, text); }
static inline void curl_set_number(CURL *handle, CURLoption option, long number) { curl_easy_setopt(handle, option, number); }
static inline void curl_set_pointer(CURL *handle, CURLoption option, const void *pointer) { curl_easy_setopt(handle, option, pointer); }
static inline void curl_set_writer(CURL *handle, curl_write_callback writer) { curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, writer); }

static inline long curl_status(CURL *handle) {
  long status = 0;
  curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
  return status;
}

/// The seconds that the header `Retry-After` asks for, as a number or as a date; 0 for none.
static inline long curl_retry_after(CURL *handle) {
  curl_off_t seconds = 0;
  curl_easy_getinfo(handle, CURLINFO_RETRY_AFTER, &seconds);
  return seconds > 0 ? seconds : 0;
}
