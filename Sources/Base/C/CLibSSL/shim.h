#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

// OpenSSL has these as macros, which Swift does not import.

/// No renegotiation, no resumed sessions, and no buffers for idle connections.
static inline int apus_harden(SSL_CTX *context, int oldest_version) {
  SSL_CTX_set_options(
      context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_read_ahead(context, 1);
  return SSL_CTX_set_min_proto_version(context, oldest_version);
}

static inline int apus_add_to_chain(SSL_CTX *context, X509 *certificate) {
  return SSL_CTX_add1_chain_cert(context, certificate);
}
static inline int apus_set_server_name(SSL *session, const char *name) { return SSL_set_tlsext_host_name(session, name); }
static inline EVP_PKEY *apus_generate_key(void) { return EVP_EC_gen("P-256"); }
static inline void apus_set_retry(BIO *bio, int is_waiting) {
  if (is_waiting) BIO_set_retry_read(bio); else BIO_clear_retry_flags(bio);
}

static inline struct stack_st_X509 *apus_certificates_new(void) { return sk_X509_new_null(); }
static inline void apus_certificates_free(struct stack_st_X509 *list) { sk_X509_free(list); }
static inline int apus_certificates_push(struct stack_st_X509 *list, X509 *one) { return sk_X509_push(list, one); }
static inline int apus_certificates_count(const struct stack_st_X509 *list) { return list ? sk_X509_num(list) : 0; }
static inline X509 *apus_certificate_at(const struct stack_st_X509 *list, int index) { return sk_X509_value(list, index); }

/// Copies the certificate's URI with this index among its alternative names. Returns the length: 0 for another kind of name,
/// and -1 behind the last one.
static inline int apus_copy_uri(const X509 *certificate, int index, unsigned char *into, int capacity) {
  GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
  int length = names && index < sk_GENERAL_NAME_num(names) ? 0 : -1;
  if (length == 0 && sk_GENERAL_NAME_value(names, index)->type == GEN_URI) {
    const ASN1_IA5STRING *uri = sk_GENERAL_NAME_value(names, index)->d.uniformResourceIdentifier;
    length = ASN1_STRING_length(uri) < capacity ? ASN1_STRING_length(uri) : capacity;
    memcpy(into, ASN1_STRING_get0_data(uri), length);
  }
  GENERAL_NAMES_free(names);
  return length;
}
