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
