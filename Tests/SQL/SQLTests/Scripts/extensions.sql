# Functions of extensions and regular expressions with back-references: all answers are those of PostgreSQL 15.18, which also says that an
# extension is there already.
create extension if not exists pgcrypto;
----
CREATE EXTENSION

create extension if not exists "uuid-ossp";
----
CREATE EXTENSION

create extension if not exists "uuid-ossp" with schema public;
----
NOTICE: 42710: extension "uuid-ossp" already exists, skipping
CREATE EXTENSION

select digest('abc', 'sha256'), digest('abc', 'md5'), digest('abc'::bytea, 'sha1');
----
digest:bytea|digest:bytea|digest:bytea
\xba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad|\x900150983cd24fb0d6963f7d28e17f72|\xa9993e364706816aba3e25717850c26c9cd0d89d
SELECT 1

select digest('abc', 'nothing');
----
ERROR: 22023: Cannot use "nothing": No such hash algorithm

select encode(hmac('data', 'key', 'sha256'), 'hex'), hmac('data'::bytea, 'key'::bytea, 'md5');
----
encode:text|hmac:bytea
5031fe3d989c6d1537a013fa6e739da23463fdaec3b70137d828e36ace221bd0|\x9d5c73ef85594d34ec4438b7c97e51d8
SELECT 1

select length(gen_random_bytes(16)), length(gen_random_uuid()::text);
----
length:integer|length:integer
16|36
SELECT 1

select uuid_nil(), uuid_ns_dns(), uuid_ns_url();
----
uuid_nil:uuid|uuid_ns_dns:uuid|uuid_ns_url:uuid
00000000-0000-0000-0000-000000000000|6ba7b810-9dad-11d1-80b4-00c04fd430c8|6ba7b811-9dad-11d1-80b4-00c04fd430c8
SELECT 1

select uuid_generate_v5(uuid_ns_dns(), 'example.org'), uuid_generate_v3(uuid_ns_url(), 'http://example.org');
----
uuid_generate_v5:uuid|uuid_generate_v3:uuid
aad03681-8b63-5304-89e0-8ca8f49461b5|b297218d-64d0-3671-bc3e-3bf7cb184c3c
SELECT 1

select substr(uuid_generate_v4()::text, 15, 1), substr(uuid_generate_v1()::text, 15, 1);
----
substr:text|substr:text
4|1
SELECT 1

select 'abab' ~ '^(ab)\1$', 'abac' ~ '^(ab)\1$', 'aa' ~ '(.)\1', 'ab' ~ '(.)\1';
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
t|f|t|f
SELECT 1

select regexp_replace('hello aabb', '(.)\1', '<\1>', 'g'), regexp_matches('xyzzy', '(.)\1'), substring('bookkeeper' from '((.)\2)');
----
regexp_replace:text|regexp_matches:text[]|substring:text
he<l>o <a><b>|{z}|oo
SELECT 1

select 'AbaB' ~* '^(ab)\1$', 'abcabcabc' ~ '^(abc)\1+$', 'x' ~ '(a)?x\1';
----
?column?:boolean|?column?:boolean|?column?:boolean
t|t|f
SELECT 1

select regexp_split_to_array('one--two==three', '([-=])\1');
----
regexp_split_to_array:text[]
{one,two,three}
SELECT 1

