# In PostgreSQL, the foreign keys and partitions that follow DISABLE TRIGGER ALL are not under it.
CREATE TABLE towns (id int PRIMARY KEY, near int);
----
CREATE TABLE

CREATE TABLE sales (zone int, town int REFERENCES towns, other int) PARTITION BY LIST (zone);
----
CREATE TABLE

CREATE TABLE sales_1 PARTITION OF sales FOR VALUES IN (1);
----
CREATE TABLE

CREATE TABLE loose (zone int, town int, other int);
----
CREATE TABLE

ALTER TABLE sales DISABLE TRIGGER ALL;
----
ALTER TABLE

CREATE TABLE sales_2 PARTITION OF sales FOR VALUES IN (2);
----
ERROR: 0A000: adding a partition while the triggers of "sales" are disabled is not supported
HINT: Run ENABLE TRIGGER ALL for it first.

ALTER TABLE sales ATTACH PARTITION loose FOR VALUES IN (2);
----
ERROR: 0A000: adding a partition while the triggers of "sales" are disabled is not supported
HINT: Run ENABLE TRIGGER ALL for it first.

ALTER TABLE sales ADD FOREIGN KEY (other) REFERENCES towns;
----
ERROR: 0A000: adding a foreign key while the triggers of "sales" are disabled is not supported
HINT: Run ENABLE TRIGGER ALL for it first.

ALTER TABLE sales_1 ADD FOREIGN KEY (other) REFERENCES towns;
----
ERROR: 0A000: adding a foreign key while the triggers of "sales" are disabled is not supported
HINT: Run ENABLE TRIGGER ALL for it first.

ALTER TABLE sales ENABLE TRIGGER ALL;
----
ALTER TABLE

ALTER TABLE sales_1 DISABLE TRIGGER ALL;
----
ALTER TABLE

CREATE TABLE sales_2 PARTITION OF sales FOR VALUES IN (2);
----
CREATE TABLE

ALTER TABLE sales_2 ADD FOREIGN KEY (other) REFERENCES towns;
----
ALTER TABLE

ALTER TABLE sales ADD FOREIGN KEY (other) REFERENCES towns;
----
ERROR: 0A000: adding a foreign key while the triggers of "sales_1" are disabled is not supported
HINT: Run ENABLE TRIGGER ALL for it first.

ALTER TABLE sales ENABLE TRIGGER ALL;
----
ALTER TABLE

ALTER TABLE towns DISABLE TRIGGER ALL;
----
ALTER TABLE

ALTER TABLE towns ADD FOREIGN KEY (near) REFERENCES towns;
----
ERROR: 0A000: adding a foreign key while the triggers of "towns" are disabled is not supported
HINT: Run ENABLE TRIGGER ALL for it first.

ALTER TABLE loose ADD home int REFERENCES towns;
----
ERROR: 0A000: adding a foreign key while the triggers of "towns" are disabled is not supported
HINT: Run ENABLE TRIGGER ALL for it first.

CREATE TABLE shops (town int REFERENCES towns);
----
ERROR: 0A000: adding a foreign key while the triggers of "towns" are disabled is not supported
HINT: Run ENABLE TRIGGER ALL for it first.

ALTER TABLE towns ALTER id TYPE bigint;
----
ERROR: 0A000: another type for a column of a foreign key while the triggers of "towns" are disabled is not supported
HINT: Run ENABLE TRIGGER ALL for it first.

CREATE TRIGGER same BEFORE UPDATE ON sales FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
----
CREATE TRIGGER

CREATE TABLE sales_3 PARTITION OF sales FOR VALUES IN (3, 4) PARTITION BY LIST (zone);
----
CREATE TABLE

CREATE TABLE sales_3a PARTITION OF sales_3 FOR VALUES IN (3);
----
CREATE TABLE

ALTER TABLE sales_3 DISABLE TRIGGER ALL;
----
ALTER TABLE

CREATE TABLE sales_3b PARTITION OF sales_3 FOR VALUES IN (4);
----
ERROR: 0A000: adding a partition while the triggers of "sales_3" are disabled is not supported
HINT: Run ENABLE TRIGGER ALL for it first.
