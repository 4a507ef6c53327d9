-- The statements of `tools/bench statements --schema clinic`, over the tables of clinic.py, in the format of statements.sql.

-- finders
SELECT p.* FROM patients p WHERE p.clinic_id = 3 AND p.number = 412 AND p.deleted_on IS NULL LIMIT 1
SELECT s.id, s.role, c.slug, c.settings FROM staff s INNER JOIN clinics c ON c.id = s.clinic_id WHERE s.login = 'staff310' AND s.is_active
SELECT * FROM invoices WHERE id IN ('76f192c3-6c42-c952-4ddc-db7ee2c2ad02', '4c01d1f3-c0cf-81dc-8161-c66a03c3f162', 'be365a0a-8af5-863c-0b83-3e7ab5fa7455', '8e06749a-0319-2146-924e-1d49974f2c30', '4094e769-7114-8ed7-0047-46518e5cad3a')
SELECT clinic_id, number, name FROM patients WHERE profile ->> 'phone' = '55501234' OR (born_on = '1984-03-09' AND name LIKE 'an%')
SELECT * FROM visits WHERE id = 23456
SELECT code, title FROM conditions WHERE code LIKE 'c4%' AND parent_code IS NOT NULL
SELECT EXISTS (SELECT 1 FROM visits WHERE staff_id = 'a7aa2124-a42b-40f5-9753-893af852b215' AND state = 'booked' AND starts_at >= '2025-12-15')
SELECT * FROM diagnoses WHERE clinic_id = 1 AND visit_id IN (SELECT unnest(ARRAY[10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21]))
SELECT id, state FROM visits WHERE clinic_id = 2 AND patient_number = ANY ('{5,17,230,800}') AND NOT (state = 'cancelled' OR state = 'missed')

-- pages
SELECT number, name, born_on FROM patients WHERE clinic_id = 1 AND deleted_on IS NULL ORDER BY name, number LIMIT 30 OFFSET 300
SELECT number, name FROM patients WHERE clinic_id = 2 AND deleted_on IS NULL AND (name, number) > ('kel', 0) ORDER BY name, number LIMIT 31
SELECT * FROM visits WHERE clinic_id = 1 AND starts_at < '2025-09-01' AND state <> 'cancelled' ORDER BY starts_at DESC, id DESC LIMIT 40
SELECT * FROM visits WHERE (clinic_id, id) > (5, 44000) ORDER BY clinic_id, id LIMIT 200
SELECT id, due_on, amount FROM invoices WHERE state IN ('open', 'disputed') AND due_on < '2025-11-01' ORDER BY due_on, id LIMIT 50
SELECT id, state, amount FROM invoices WHERE clinic_id = 4 ORDER BY CASE state WHEN 'disputed' THEN 0 WHEN 'open' THEN 1 ELSE 2 END, issued_on DESC, id LIMIT 20
SELECT * FROM agenda WHERE clinic_id = 1 AND starts_at >= '2025-12-10' ORDER BY starts_at, id LIMIT 25
SELECT v.id, v.starts_at FROM visits v JOIN staff s ON s.id = v.staff_id WHERE s.supervisor_id = '5e58354a-8254-d1dd-da70-0eba02b8421e' ORDER BY v.starts_at DESC, v.id LIMIT 15
SELECT * FROM payments ORDER BY paid_on DESC, id DESC LIMIT 20

-- ranges and search
SELECT id, room FROM visits WHERE clinic_id = 1 AND during && tstzrange('2025-12-12 09:00', '2025-12-12 11:00') AND state = 'booked'
SELECT a.id, b.id FROM visits a JOIN visits b ON b.clinic_id = a.clinic_id AND b.room = a.room AND b.during && a.during AND b.id > a.id WHERE a.clinic_id = 2 AND a.state = 'booked'
SELECT slot FROM generate_series(timestamptz '2025-12-16 08:00', '2025-12-16 17:30', '30 minutes') slot WHERE NOT EXISTS (SELECT FROM visits WHERE clinic_id = 1 AND room = 1 AND during && tstzrange(slot, slot + interval '30 minutes'))
SELECT c.slug, count(v.id) FROM clinics c LEFT JOIN visits v ON v.clinic_id = c.id AND v.during @> timestamptz '2025-06-11 10:20' GROUP BY c.slug
SELECT level, count(*) FROM shares WHERE valid && daterange('2025-01-10', '2025-01-17') AND NOT upper_inf(valid) GROUP BY level
SELECT clinic_id, number, name FROM patients WHERE name ILIKE '%quinwick%' AND deleted_on IS NULL ORDER BY name, clinic_id, number LIMIT 10
SELECT number, name FROM patients WHERE clinic_id = 1 AND name % 'marsten holvenros' ORDER BY similarity(name, 'marsten holvenros') DESC, number LIMIT 5
SELECT p.number, v.id FROM patients p JOIN visits v ON v.clinic_id = p.clinic_id AND v.patient_number = p.number WHERE p.profile @> '{"allergies": ["latex"]}' AND v.state = 'booked'

-- joins
SELECT i.amount, v.starts_at, p.name, s.login, c.slug FROM invoices i JOIN visits v ON (v.clinic_id, v.id) = (i.clinic_id, i.visit_id) JOIN patients p ON (p.clinic_id, p.number) = (v.clinic_id, v.patient_number) JOIN staff s ON s.id = v.staff_id JOIN clinics c ON c.id = i.clinic_id WHERE i.id = '4c01d1f3-c0cf-81dc-8161-c66a03c3f162'
SELECT v.id, d.position, k.title, i.state, y.amount, s.login FROM patients p LEFT JOIN visits v ON v.clinic_id = p.clinic_id AND v.patient_number = p.number LEFT JOIN diagnoses d ON d.clinic_id = v.clinic_id AND d.visit_id = v.id LEFT JOIN conditions k ON k.code = d.code LEFT JOIN invoices i ON i.clinic_id = v.clinic_id AND i.visit_id = v.id LEFT JOIN payments y ON y.invoice_id = i.id LEFT JOIN staff s ON s.id = v.staff_id WHERE p.clinic_id = 1 AND p.number = 60
SELECT c.slug, p.name, k.title, i.amount FROM clinics c, staff s, visits v, patients p, diagnoses d, conditions k, invoices i WHERE s.clinic_id = c.id AND v.staff_id = s.id AND p.clinic_id = v.clinic_id AND p.number = v.patient_number AND d.clinic_id = v.clinic_id AND d.visit_id = v.id AND k.code = d.code AND i.clinic_id = v.clinic_id AND i.visit_id = v.id AND c.region = 'region0' AND i.state = 'disputed' AND s.specialty = 'general'
SELECT DISTINCT p.number, p.name FROM patients p JOIN visits v ON v.clinic_id = p.clinic_id AND v.patient_number = p.number JOIN diagnoses d ON d.clinic_id = v.clinic_id AND d.visit_id = v.id JOIN conditions k ON k.code = d.code WHERE p.clinic_id = 2 AND k.parent_code = 'c0' ORDER BY p.name, p.number LIMIT 20
SELECT v.id FROM visits v LEFT JOIN invoices i ON i.clinic_id = v.clinic_id AND i.visit_id = v.id JOIN clinics c ON c.id = v.clinic_id WHERE c.slug = 'clinic6' AND v.state = 'done' AND v.starts_at >= '2025-11-01' AND i.id IS NULL
SELECT later.id, later.starts_at - earlier.starts_at FROM visits later JOIN visits earlier ON earlier.clinic_id = later.clinic_id AND earlier.id = later.follows_id WHERE earlier.state = 'missed' AND later.staff_id <> earlier.staff_id
SELECT i.id, c.slug FROM invoices i JOIN clinics c ON c.id = i.clinic_id WHERE i.state = 'open' AND c.settings @> '{"online": true}' AND i.due_on + (c.settings ->> 'grace_days')::int < '2025-04-01'
SELECT a.number, b.clinic_id, b.number FROM patients a JOIN patients b ON b.born_on = a.born_on AND left(b.name, 2) = left(a.name, 2) AND (b.clinic_id, b.number) <> (a.clinic_id, a.number) WHERE a.clinic_id = 9
SELECT count(*) FROM visits v JOIN clinics c ON c.id = v.clinic_id LEFT JOIN patients p ON p.clinic_id = v.clinic_id AND p.number = v.patient_number LEFT JOIN staff s ON s.id = p.doctor_id WHERE c.parent_id = 3
SELECT w.number, p.name, s.login FROM jsonb_to_recordset('[{"clinic": 1, "number": 77}, {"clinic": 8, "number": 12}, {"clinic": 30, "number": 9000}]') w(clinic int, number int) LEFT JOIN patients p ON p.clinic_id = w.clinic AND p.number = w.number LEFT JOIN staff s ON s.id = p.doctor_id
SELECT coalesce(b.day, r.day), b.total, r.total FROM (SELECT issued_on AS day, sum(amount) AS total FROM invoices WHERE clinic_id = 1 AND issued_on BETWEEN '2025-03-01' AND '2025-03-31' GROUP BY 1) b FULL JOIN (SELECT paid_on AS day, sum(amount) AS total FROM payments WHERE paid_on BETWEEN '2025-03-01' AND '2025-03-31' GROUP BY 1) r ON r.day = b.day

-- permissions
SELECT p.clinic_id, p.number FROM patients p WHERE p.doctor_id = '715dee66-3688-d6fe-db0b-2b6f43f8a7b8' OR EXISTS (SELECT 1 FROM shares h WHERE h.staff_id = '715dee66-3688-d6fe-db0b-2b6f43f8a7b8' AND h.clinic_id = p.clinic_id AND h.patient_number = p.number AND h.valid @> date '2025-07-01') ORDER BY p.name, p.clinic_id, p.number LIMIT 25
SELECT 1 FROM patients p WHERE (p.clinic_id, p.number) = (1, 900) AND (EXISTS (SELECT FROM staff s WHERE s.login = 'clerk' AND s.role = 'admin' AND s.clinic_id = p.clinic_id) OR EXISTS (SELECT FROM shares h JOIN staff s ON s.id = h.staff_id WHERE s.login = 'clerk' AND h.clinic_id = p.clinic_id AND h.patient_number = p.number))
SELECT v.id FROM visits v WHERE (v.clinic_id, v.patient_number) IN (SELECT clinic_id, patient_number FROM readers WHERE staff_id = 'b4f42056-0fcf-f25c-5c1c-731596954214') ORDER BY v.starts_at DESC, v.id LIMIT 20
SELECT s.login, max(r.level) FROM patients p JOIN readers r ON r.clinic_id = p.clinic_id AND r.patient_number = p.number JOIN staff s ON s.id = r.staff_id WHERE p.profile ->> 'phone' = '55500420' GROUP BY s.login
SELECT id FROM visits WHERE clinic_id = 3 AND state = 'booked' AND (staff_id IN (SELECT id FROM staff WHERE supervisor_id = '16baec4c-2aae-edfb-2023-cd4403929a16') OR patient_number IN (SELECT patient_number FROM shares WHERE clinic_id = 3 AND level = 'write'))
SELECT v.id FROM visits v JOIN patients p ON p.clinic_id = v.clinic_id AND p.number = v.patient_number LEFT JOIN shares h ON h.staff_id = v.staff_id AND h.clinic_id = v.clinic_id AND h.patient_number = v.patient_number AND h.valid @> v.starts_at::date WHERE v.clinic_id = 12 AND p.doctor_id IS DISTINCT FROM v.staff_id AND h.level IS NULL
SELECT p.number, CASE WHEN p.doctor_id = 'a6b64904-2d3e-f8a5-803b-e07c64af0cb1' THEN 'own' WHEN EXISTS (SELECT FROM shares h WHERE h.clinic_id = p.clinic_id AND h.patient_number = p.number AND h.level = 'write') THEN 'shared' ELSE 'closed' END FROM patients p WHERE p.clinic_id = 5 ORDER BY p.number DESC LIMIT 40

-- subqueries
SELECT number FROM patients p WHERE clinic_id = 7 AND born_on < '1955-01-01' AND NOT EXISTS (SELECT FROM visits v WHERE v.clinic_id = p.clinic_id AND v.patient_number = p.number AND v.starts_at >= '2025-07-01')
SELECT code FROM conditions WHERE is_chronic AND code NOT IN (SELECT code FROM diagnoses WHERE clinic_id = 2)
SELECT login, (SELECT count(*) FROM patients WHERE doctor_id = s.id), (SELECT min(starts_at) FROM visits WHERE staff_id = s.id AND state = 'booked') FROM staff s WHERE clinic_id = 6 AND role = 'doctor'
SELECT id FROM invoices i WHERE clinic_id = 1 AND state = 'open' AND amount > coalesce((SELECT sum(amount) FROM payments WHERE invoice_id = i.id), 0) + 700
SELECT id, amount FROM invoices WHERE clinic_id = 2 AND amount > ALL (SELECT amount FROM invoices WHERE clinic_id = 2 AND issued_on < '2025-01-15')
SELECT v.id FROM visits v WHERE v.staff_id = 'afedc144-f3c4-e6b7-47a1-f676b7d3e8cd' AND v.starts_at = (SELECT max(w.starts_at) FROM visits w WHERE w.clinic_id = v.clinic_id AND w.patient_number = v.patient_number)
SELECT s.login FROM staff s WHERE s.role = 'doctor' AND s.clinic_id < 5 AND NOT EXISTS (SELECT FROM (VALUES (1), (4), (12)) r(room) WHERE NOT EXISTS (SELECT FROM visits v WHERE v.staff_id = s.id AND v.room = r.room))
SELECT count(*) FROM patients p WHERE EXISTS (SELECT FROM visits v JOIN diagnoses d ON d.clinic_id = v.clinic_id AND d.visit_id = v.id WHERE v.clinic_id = p.clinic_id AND v.patient_number = p.number AND d.code IN ('j11', 'j12', 'j13')) AND p.insurer = 'pension'
SELECT staff_id, count(*) FROM visits WHERE clinic_id = 3 GROUP BY 1 HAVING count(*) > (SELECT count(*) / 12 FROM visits WHERE clinic_id = 3)
SELECT * FROM balances WHERE clinic_id = 1 AND visit_id IN (SELECT id FROM visits WHERE clinic_id = 1 AND patient_number = 25)
SELECT number, name FROM patients p WHERE clinic_id = 1 AND (name LIKE 'yarul%' OR number IN (SELECT v.patient_number FROM visits v JOIN invoices i ON i.clinic_id = v.clinic_id AND i.visit_id = v.id WHERE v.clinic_id = p.clinic_id AND i.state = 'disputed')) AND born_on >= '2022-01-01'

-- LATERAL and JSON
SELECT p.number, n.starts_at, n.login FROM patients p LEFT JOIN LATERAL (SELECT v.starts_at, s.login FROM visits v JOIN staff s ON s.id = v.staff_id WHERE v.clinic_id = p.clinic_id AND v.patient_number = p.number ORDER BY v.starts_at DESC, v.id LIMIT 1) n ON true WHERE p.clinic_id = 4 AND p.deleted_on IS NULL ORDER BY p.name, p.number LIMIT 30
SELECT s.login, n.id FROM staff s, LATERAL (SELECT id FROM visits WHERE staff_id = s.id AND starts_at > '2025-12-08' ORDER BY starts_at, id LIMIT 2) n WHERE s.specialty = 'heart' AND s.is_active
SELECT jsonb_build_object('name', p.name, 'doctor', (SELECT to_jsonb(s) - 'id' FROM staff s WHERE s.id = p.doctor_id), 'visits', (SELECT jsonb_agg(jsonb_build_object('at', v.starts_at, 'codes', (SELECT jsonb_agg(d.code ORDER BY d.position) FROM diagnoses d WHERE d.clinic_id = v.clinic_id AND d.visit_id = v.id)) ORDER BY v.id) FROM visits v WHERE v.clinic_id = p.clinic_id AND v.patient_number = p.number)) FROM patients p WHERE p.clinic_id = 2 AND p.number = 10
WITH source AS (SELECT i.visit_id, i.amount, e.list AS payments FROM invoices i LEFT JOIN LATERAL (SELECT coalesce(jsonb_agg(y ORDER BY y.id), '[]') AS list FROM (SELECT id, method, amount FROM payments WHERE invoice_id = i.id) y) e ON true WHERE i.clinic_id = 1 ORDER BY i.visit_id LIMIT 40) SELECT count(t), jsonb_agg(t ORDER BY t.visit_id) FROM (SELECT * FROM source) t
SELECT c.slug, jsonb_object_agg(t.role, t.logins) FROM clinics c JOIN (SELECT clinic_id, role, array_agg(login ORDER BY login) AS logins FROM staff WHERE is_active GROUP BY 1, 2) t ON t.clinic_id = c.id WHERE c.region = 'region2' GROUP BY c.slug
SELECT allergy, count(*) FROM patients p CROSS JOIN LATERAL jsonb_array_elements_text(p.profile -> 'allergies') allergy WHERE p.doctor_id IN (SELECT id FROM staff WHERE clinic_id = 2 AND specialty = 'general') GROUP BY allergy
SELECT v.id, string_agg(k.title, ', ' ORDER BY d.position) FROM visits v LEFT JOIN (diagnoses d JOIN conditions k USING (code)) ON d.clinic_id = v.clinic_id AND d.visit_id = v.id WHERE v.staff_id = 'a7aa2124-a42b-40f5-9753-893af852b215' AND v.starts_at BETWEEN '2025-05-05' AND '2025-05-10' GROUP BY v.clinic_id, v.id
SELECT c.slug, t.code, t.cases FROM clinics c CROSS JOIN LATERAL (SELECT code, count(*) AS cases FROM diagnoses WHERE clinic_id = c.id GROUP BY code ORDER BY 2 DESC, 1 LIMIT 3) t WHERE c.region = 'region3'

-- WITH and sets
WITH RECURSIVE tree AS (SELECT code FROM conditions WHERE code = 'h' UNION ALL SELECT k.code FROM tree JOIN conditions k ON k.parent_code = tree.code) SELECT d.severity, count(*) FROM tree JOIN diagnoses d USING (code) WHERE d.clinic_id = 1 GROUP BY 1
WITH RECURSIVE chain AS (SELECT clinic_id, id, id AS root, 0 AS depth FROM visits WHERE clinic_id = 2 AND state = 'missed' UNION ALL SELECT v.clinic_id, v.id, c.root, c.depth + 1 FROM chain c JOIN visits v ON v.clinic_id = c.clinic_id AND v.follows_id = c.id) SELECT root, max(depth) FROM chain GROUP BY root
WITH RECURSIVE branch(id, path) AS (SELECT id, ARRAY[id] FROM clinics WHERE slug = 'clinic2' UNION ALL SELECT c.id, b.path || c.id FROM clinics c JOIN branch b ON c.parent_id = b.id WHERE c.id <> ALL (b.path)) SELECT path, (SELECT sum(amount) FROM invoices WHERE clinic_id = branch.id AND issued_on >= '2025-11-01') FROM branch
WITH monthly AS (SELECT extract(month FROM issued_on)::int AS month, sum(amount) AS total FROM invoices WHERE clinic_id = 3 GROUP BY 1) SELECT m.month, m.total - b.total FROM monthly m LEFT JOIN monthly b ON b.month = m.month - 1
WITH cohort AS (SELECT DISTINCT v.clinic_id, v.patient_number FROM diagnoses d JOIN visits v ON v.clinic_id = d.clinic_id AND v.id = d.visit_id WHERE d.code = 'c17'), seen AS (SELECT v.state FROM cohort JOIN visits v USING (clinic_id, patient_number)) SELECT state, count(*), (SELECT count(*) FROM cohort) FROM seen GROUP BY state
SELECT patient_number FROM visits WHERE clinic_id = 2 AND state = 'cancelled' INTERSECT SELECT patient_number FROM visits WHERE clinic_id = 2 AND state = 'booked' EXCEPT SELECT number FROM patients WHERE clinic_id = 2 AND deleted_on IS NOT NULL
SELECT * FROM (SELECT 'invoice' AS kind, clinic_id, visit_id AS id, issued_on AS day, amount FROM invoices UNION ALL SELECT 'payment', clinic_id, id, paid_on, -amount FROM payments) ledger WHERE clinic_id = 1 AND day <= '2025-08-15' ORDER BY day DESC, kind, id LIMIT 30
SELECT * FROM ((SELECT 'patient' AS kind, name FROM patients WHERE name LIKE 'torul%' ORDER BY name LIMIT 5) UNION (SELECT 'condition', title FROM conditions WHERE title LIKE 'tor%' ORDER BY title LIMIT 5)) hits

-- windows and first rows
SELECT DISTINCT ON (v.patient_number) v.patient_number, d.code, d.severity FROM visits v JOIN diagnoses d ON d.clinic_id = v.clinic_id AND d.visit_id = v.id WHERE v.clinic_id = 8 AND d.position = 1 ORDER BY v.patient_number, v.starts_at DESC, v.id
SELECT DISTINCT ON (staff_id) staff_id, id, starts_at FROM visits WHERE state = 'booked' ORDER BY staff_id, starts_at, id
SELECT id, gap FROM (SELECT id, lead(lower(during)) OVER (PARTITION BY room ORDER BY starts_at, id) - upper(during) AS gap FROM visits WHERE clinic_id = 1 AND starts_at >= '2025-10-06' AND starts_at < '2025-10-07') t WHERE gap >= interval '45 minutes'
SELECT clinic_id, id, amount FROM (SELECT *, dense_rank() OVER (PARTITION BY clinic_id ORDER BY amount DESC) AS place FROM invoices) t WHERE place <= 3 AND clinic_id IN (10, 11, 12)
SELECT paid_on, sum(sum(amount)) OVER (ORDER BY paid_on RANGE BETWEEN interval '6 days' PRECEDING AND CURRENT ROW) FROM payments WHERE paid_on >= '2025-10-01' GROUP BY paid_on
SELECT quartile, min(visits), max(visits) FROM (SELECT count(*) AS visits, ntile(4) OVER (ORDER BY count(*), patient_number) AS quartile FROM visits WHERE clinic_id = 1 GROUP BY patient_number) t GROUP BY quartile
SELECT patient_number, count(*) FROM (SELECT patient_number, row_number() OVER w - row_number() OVER (PARTITION BY patient_number, staff_id ORDER BY starts_at, id) AS run, staff_id FROM visits WHERE clinic_id = 6 WINDOW w AS (PARTITION BY patient_number ORDER BY starts_at, id)) t GROUP BY patient_number, staff_id, run HAVING count(*) >= 5

-- reports
SELECT c.region, s.specialty, count(*), count(*) FILTER (WHERE v.state = 'missed') FROM visits v JOIN staff s ON s.id = v.staff_id JOIN clinics c ON c.id = s.clinic_id GROUP BY GROUPING SETS ((1, 2), (1), ())
SELECT width_bucket(date '2025-12-31' - due_on, 0, 360, 12), count(*), sum(amount) FROM invoices WHERE state <> 'paid' GROUP BY 1
SELECT p.insurer, count(DISTINCT p.number), round(avg(i.amount), 2) FROM invoices i JOIN visits v ON v.clinic_id = i.clinic_id AND v.id = i.visit_id JOIN patients p ON p.clinic_id = v.clinic_id AND p.number = v.patient_number WHERE i.clinic_id = 1 AND i.issued_on >= '2025-07-01' AND i.issued_on < '2025-10-01' GROUP BY 1
SELECT chapter.title, count(*) FROM diagnoses d JOIN conditions leaf ON leaf.code = d.code JOIN conditions block ON block.code = leaf.parent_code JOIN conditions chapter ON chapter.code = block.parent_code WHERE d.severity >= 4 GROUP BY chapter.code
SELECT a.code, b.code, count(*) FROM diagnoses a JOIN diagnoses b USING (clinic_id, visit_id) WHERE a.code < b.code AND clinic_id <= 2 GROUP BY 1, 2 ORDER BY 3 DESC, 1, 2 LIMIT 10
SELECT extract(isodow FROM starts_at), sum(upper(during) - lower(during)), mode() WITHIN GROUP (ORDER BY room) FROM visits WHERE clinic_id = (SELECT id FROM clinics WHERE slug = 'clinic5') GROUP BY 1
SELECT count(*), sum(owed) FROM balances WHERE clinic_id = 1 AND owed > 0

-- catalogs
SELECT a.attname, format_type(a.atttypid, a.atttypmod), a.attnotnull, pg_get_expr(d.adbin, d.adrelid) FROM pg_attribute a LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum WHERE a.attrelid = 'visits'::regclass AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum
SELECT table_name, column_name, data_type, is_nullable FROM information_schema.columns WHERE table_schema = 'public' AND table_name IN ('patients', 'invoices')
SELECT t.relname, r.relname, k.confdeltype, ARRAY(SELECT a.attname::text FROM unnest(k.conkey) WITH ORDINALITY u(number, place) JOIN pg_attribute a ON a.attrelid = k.conrelid AND a.attnum = u.number ORDER BY u.place) FROM pg_constraint k JOIN pg_class t ON t.oid = k.conrelid JOIN pg_class r ON r.oid = k.confrelid JOIN pg_namespace n ON n.oid = t.relnamespace WHERE k.contype = 'f' AND n.nspname = 'public'
SELECT t.relname, a.attname FROM pg_index x JOIN pg_class t ON t.oid = x.indrelid JOIN pg_attribute a ON a.attrelid = t.oid AND a.attnum = ANY (x.indkey) WHERE x.indisprimary AND t.relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = 'public')

-- locks and writes
SELECT i.id FROM invoices i JOIN visits v ON v.clinic_id = i.clinic_id AND v.id = i.visit_id WHERE v.clinic_id = 1 AND v.patient_number = 3 AND i.state = 'open' ORDER BY i.id FOR UPDATE OF i
INSERT INTO visits SELECT 2, 50001, 14, '5e58354a-8254-d1dd-da70-0eba02b8421e', NULL, 9, 'booked', lower(w), w FROM (SELECT tstzrange('2025-12-20 18:30', '2025-12-20 19:00') AS w) wish WHERE NOT EXISTS (SELECT FROM visits WHERE clinic_id = 2 AND room = 9 AND during && w) RETURNING id
INSERT INTO shares SELECT 'aa5990d4-4e8b-d2a9-4409-fc5b00b337d1', clinic_id, number, 'read', '[2025-12-01,2026-01-01)' FROM patients WHERE doctor_id = '2d2d906d-ad1c-9640-2a90-e349030ecd16' ON CONFLICT (staff_id, clinic_id, patient_number) DO UPDATE SET valid = range_merge(shares.valid, excluded.valid)
INSERT INTO payments SELECT 900000 + visit_id, clinic_id, id, 'transfer', amount, '2025-12-30' FROM invoices WHERE clinic_id = 1 AND state = 'disputed' RETURNING id, amount
UPDATE patients SET profile = jsonb_set(profile, '{language}', '"language3"') WHERE clinic_id = 6 AND number = 88 AND deleted_on IS NULL RETURNING profile
UPDATE visits v SET staff_id = s.supervisor_id FROM staff s WHERE s.id = v.staff_id AND s.login = 'staff146' AND v.starts_at >= '2025-12-15'
UPDATE invoices i SET state = 'paid' WHERE clinic_id = 1 AND state = 'open' AND due_on < '2025-09-01' AND EXISTS (SELECT FROM payments y WHERE y.invoice_id = i.id HAVING sum(y.amount) * 2 >= i.amount) RETURNING visit_id
DELETE FROM shares h WHERE valid && daterange(NULL, '2025-01-20') AND (clinic_id, patient_number) IN (SELECT clinic_id, number FROM patients WHERE deleted_on IS NOT NULL)
DELETE FROM visits WHERE clinic_id = 4 AND state = 'cancelled' AND starts_at < '2025-03-01' RETURNING id
WITH due AS (SELECT clinic_id, id FROM visits WHERE state = 'booked' ORDER BY starts_at, id LIMIT 10 FOR UPDATE SKIP LOCKED), done AS (UPDATE visits v SET state = 'done' FROM due WHERE (v.clinic_id, v.id) = (due.clinic_id, due.id) RETURNING v.clinic_id, v.id) INSERT INTO invoices SELECT md5('invoice' || id)::uuid, clinic_id, id, 'open', 45, '2025-12-08', '2026-01-07' FROM done RETURNING visit_id
MERGE INTO diagnoses d USING (SELECT clinic_id, id FROM visits WHERE clinic_id = 3 AND patient_number = 12) v ON d.clinic_id = v.clinic_id AND d.visit_id = v.id AND d.position = 2 WHEN MATCHED THEN UPDATE SET severity = 3 WHEN NOT MATCHED THEN INSERT VALUES (v.clinic_id, v.id, 2, 'c00', 3)
