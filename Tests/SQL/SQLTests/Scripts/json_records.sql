# Rows from JSON: a column definition list, or a table's own columns.
CREATE TABLE parts (id int PRIMARY KEY, name varchar(5), tags text[], about jsonb, price numeric(6,2) DEFAULT 1);
----
CREATE TABLE

SELECT * FROM jsonb_to_record('{"a": null, "b": "x", "c": [1, 2], "d": {"e": 1}, "f": null}') AS x (a jsonb, b varchar(3), c int[], d json, f text, g int);
----
a:jsonb|b:character varying(3)|c:integer[]|d:json|f:text|g:integer
∅|x|{1,2}|{"e": 1}|∅|∅
SELECT 1

INSERT INTO parts (id, name) SELECT x.id, x.name FROM json_to_recordset('[{"id": 1, "name": "bolt"}, {"id": "2"}]') AS x (id int, name text);
----
INSERT 0 2

INSERT INTO parts SELECT * FROM json_populate_recordset(NULL::parts, '[{"id": 3, "tags": ["a", "b"], "about": {"x": [1]}, "price": 2.5}]');
----
INSERT 0 1

SELECT p.id, r.* FROM parts p, jsonb_to_record(p.about) AS r (x int[], y text) ORDER BY p.id;
----
id:integer|x:integer[]|y:text
1|∅|∅
2|∅|∅
3|{1}|∅
SELECT 3

SELECT * FROM jsonb_populate_record(NULL::parts, '{"name": "nut", "tags": "{c}"}') AS r (key);
----
key:integer|name:character varying(5)|tags:text[]|about:jsonb|price:numeric(6,2)
∅|nut|{c}|∅|∅
SELECT 1

INSERT INTO parts SELECT * FROM jsonb_populate_record(NULL::parts, '{"id": 4, "name": "too long"}');
----
ERROR: 22001: value too long for type character varying(5)

# A row is assigned from a query.
UPDATE parts SET (name, tags) = (SELECT r.name || '!', ARRAY[r.id::text] FROM parts r WHERE r.id = parts.id - 1) WHERE id > 1 RETURNING id, name, tags;
----
id:integer|name:character varying(5)|tags:text[]
2|bolt!|{1}
3|∅|{2}
UPDATE 2

UPDATE parts SET (name, tags) = (SELECT 'x') WHERE id = 1;
----
ERROR: 42601: number of columns does not match number of values
POSITION: 33

SELECT * FROM parts ORDER BY id;
----
id:integer|name:character varying(5)|tags:text[]|about:jsonb|price:numeric(6,2)
1|bolt|∅|∅|1.00
2|bolt!|{1}|∅|1.00
3|∅|{2}|{"x": [1]}|2.50
SELECT 3

# The parts of a json value stay as they are written.
SELECT * FROM json_array_elements('[{"a":1} ,[1,2]]');
----
value:json
{"a":1}
[1,2]
SELECT 2

SELECT * FROM json_array_elements_text('[{"a":1}, "x", null]');
----
value:text
{"a":1}
x
∅
SELECT 3

SELECT * FROM json_each('{"a":{"x":1}, "b":[1,2]}');
----
key:text|value:json
a|{"x":1}
b|[1,2]
SELECT 2

SELECT * FROM json_to_recordset('[{"a":1,"b":{"x":1}}]') AS r (a int, b json);
----
a:integer|b:json
1|{"x":1}
SELECT 1

