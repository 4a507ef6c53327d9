SELECT boolsend(true), byteasend('ab'), int2send(-2::int2), int4send(1), int8send(-1), oidsend(7), float4send(1.5), float8send('NaN'), tidsend('(1,2)')
SELECT numeric_send(-12345.678), cash_send('1.50'), uuid_send('01234567-89ab-cdef-0123-456789abcdef'), bit_send(B'101'), varbit_send(B'101010101')
SELECT date_send('2024-05-17'), time_send('12:00'), timetz_send('12:00+02'), timestamp_send('1999-01-01'), timestamptz_send('infinity'), interval_send('1 mon 2 days 3 s')
SELECT inet_send('10.0.0.1/8'), inet_send('10.0.0.0/8'::cidr), cidr_send('::/0'), macaddr_send('08:00:2b:01:02:03'), macaddr8_send('08:00:2b:01:02:03:04:05'), int4send(NULL)
SELECT get_bit('\x0180'::bytea, n), set_bit('\x0180'::bytea, n, n % 2), set_bit('\x0180'::bytea, n, 1 - n % 2) FROM generate_series(0, 15) n
SELECT get_bit('\x01'::bytea, 8) -- fails
SELECT get_bit(''::bytea, 0) -- fails
SELECT set_bit('\x01'::bytea, -9223372036854775807, 1) -- fails
SELECT set_bit('\x01'::bytea, 0, 2) -- fails
-- UUIDs of version 7, as schemas make them.
CREATE FUNCTION uuid7(at timestamptz DEFAULT clock_timestamp()) RETURNS uuid LANGUAGE sql RETURN encode(set_bit(set_bit(overlay(uuid_send(gen_random_uuid()) PLACING substring(int8send((extract(epoch FROM at) * 1000)::bigint) FROM 3) FROM 1 FOR 6), 52, 1), 53, 1), 'hex')::uuid
CREATE TABLE events (id uuid PRIMARY KEY DEFAULT uuid7('2024-05-17 00:00+00'), n int)
INSERT INTO events (n) SELECT generate_series(1, 5)
SELECT left(id::text, 15), count(*) FROM events GROUP BY 1
SELECT convert_to('é€', 'WIN1252'), convert_from('\xe9', 'latin1'), convert_to('日本', 'SJIS'), convert_from('\xc3a9', 'SQL_ASCII'), convert_to('é', 'SQL_ASCII')
SELECT convert('\xe9', 'LATIN1', 'UTF8'), convert('\xc3a9', 'UTF8', 'LATIN1'), convert('\xe9', 'LATIN1', 'SQL_ASCII'), convert('\xe9', 'SQL_ASCII', 'LATIN1')
SELECT convert_to('€', 'LATIN1') -- fails
SELECT convert_from('\xe9', 'SQL_ASCII') -- fails
SELECT convert_from('\x00', 'LATIN1') -- fails
SELECT convert_from('\x93', 'SJIS') -- fails
SELECT convert('a', 'UTF8', 'runes') -- fails
-- A row that the client's encoding lacks fails its statement.
CREATE TABLE unsent (k int PRIMARY KEY, v text)
SET client_encoding = 'LATIN1'
INSERT INTO unsent VALUES (1, chr(8364)) RETURNING v -- fails
RESET client_encoding
SELECT count(*) FROM unsent
