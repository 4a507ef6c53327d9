"""The tables, foreign keys, indexes and five transactions of TPC-C.

It is no audited TPC-C: clients do not pause, and a warehouse has a tenth of the specified items, customers and orders.
"""

ITEMS, CUSTOMERS, DISTRICTS, NAMES = 10_000, 300, 10, 100
ADDRESS = "{0}_street varchar(20), {0}_city varchar(20), {0}_state char(2), {0}_zip char(9)"
SCHEMA = f"""
CREATE TABLE warehouse (w_id int PRIMARY KEY, w_name varchar(10), {ADDRESS.format("w")}, w_tax numeric(4,4), w_ytd numeric(12,2));
CREATE TABLE district (d_w_id int REFERENCES warehouse, d_id int, d_name varchar(10), {ADDRESS.format("d")},
  d_tax numeric(4,4), d_ytd numeric(12,2), d_next_o_id int, PRIMARY KEY (d_w_id, d_id));
CREATE TABLE customer (c_w_id int, c_d_id int, c_id int, c_first varchar(16), c_last varchar(16), {ADDRESS.format("c")},
  c_credit char(2), c_discount numeric(4,4), c_balance numeric(12,2), c_ytd_payment numeric(12,2), c_payment_cnt int,
  c_delivery_cnt int, c_data varchar(500), PRIMARY KEY (c_w_id, c_d_id, c_id), FOREIGN KEY (c_w_id, c_d_id) REFERENCES district);
CREATE TABLE history (h_c_w_id int, h_c_d_id int, h_c_id int, h_w_id int, h_d_id int, h_date timestamp, h_amount numeric(6,2),
  h_data varchar(24), FOREIGN KEY (h_c_w_id, h_c_d_id, h_c_id) REFERENCES customer,
  FOREIGN KEY (h_w_id, h_d_id) REFERENCES district);
CREATE TABLE item (i_id int PRIMARY KEY, i_name varchar(24), i_price numeric(5,2), i_data varchar(50));
CREATE TABLE stock (s_w_id int REFERENCES warehouse, s_i_id int REFERENCES item, s_quantity int, s_dist char(24), s_ytd int,
  s_order_cnt int, s_data varchar(50), PRIMARY KEY (s_w_id, s_i_id));
CREATE TABLE orders (o_w_id int, o_d_id int, o_id int, o_c_id int, o_entry_d timestamp, o_carrier_id int, o_ol_cnt int,
  PRIMARY KEY (o_w_id, o_d_id, o_id), FOREIGN KEY (o_w_id, o_d_id, o_c_id) REFERENCES customer);
CREATE TABLE new_order (no_w_id int, no_d_id int, no_o_id int, PRIMARY KEY (no_w_id, no_d_id, no_o_id),
  FOREIGN KEY (no_w_id, no_d_id, no_o_id) REFERENCES orders);
CREATE TABLE order_line (ol_w_id int, ol_d_id int, ol_o_id int, ol_number int, ol_i_id int, ol_supply_w_id int,
  ol_delivery_d timestamp, ol_quantity int, ol_amount numeric(6,2), ol_dist_info char(24),
  PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number), FOREIGN KEY (ol_w_id, ol_d_id, ol_o_id) REFERENCES orders,
  FOREIGN KEY (ol_supply_w_id, ol_i_id) REFERENCES stock);
CREATE INDEX ON customer (c_w_id, c_d_id, c_last, c_first);
CREATE UNIQUE INDEX ON orders (o_w_id, o_d_id, o_c_id, o_id);
"""

# Counts what breaks the first four consistency conditions of the specification (clause 3.3.2).
VIOLATIONS = """
SELECT (SELECT count(*) FROM warehouse WHERE w_ytd <> (SELECT sum(d_ytd) FROM district WHERE d_w_id = w_id))
  + (SELECT count(*) FROM district
       WHERE d_next_o_id - 1 <> (SELECT max(o_id) FROM orders WHERE o_w_id = d_w_id AND o_d_id = d_id))
  + (SELECT count(*) FROM (SELECT 1 FROM new_order GROUP BY no_w_id, no_d_id
       HAVING max(no_o_id) - min(no_o_id) + 1 <> count(*)) gaps)
  + abs((SELECT sum(o_ol_cnt) FROM orders) - (SELECT count(*) FROM order_line))
"""


# Each table with the column that distributes it; a reference table has none.
DISTRIBUTION: dict[str, str | None] = {
    "warehouse": "w_id",
    "district": "d_w_id",
    "customer": "c_w_id",
    "history": "h_w_id",
    "item": None,
    "stock": "s_w_id",
    "orders": "o_w_id",
    "new_order": "no_w_id",
    "order_line": "ol_w_id",
}


def rows(warehouses: int) -> str:
    """Statements that load the warehouses. The last 30 % of each district's orders are not delivered."""
    address, delivered = "'street', 'city', 'ST', '123411111'", CUSTOMERS * 7 // 10
    return f"""
INSERT INTO warehouse SELECT g, 'w' || g, {address}, 0.1, {30_000 * DISTRICTS} FROM generate_series(1, {warehouses}) g;
INSERT INTO district SELECT w_id, g, 'd' || g, {address}, 0.1, 30000, {CUSTOMERS + 1}
  FROM warehouse, generate_series(1, {DISTRICTS}) g;
INSERT INTO customer SELECT d_w_id, d_id, g, 'first' || g, 'last' || g % {NAMES}, {address}, 'GC', 0.05, -10, 10, 1, 0,
  repeat(md5(g::text), 12) FROM district, generate_series(1, {CUSTOMERS}) g;
INSERT INTO history SELECT c_w_id, c_d_id, c_id, c_w_id, c_d_id, now(), 10, 'first payment' FROM customer;
INSERT INTO item SELECT g, 'item' || g, g % 100 + 1, md5(g::text) FROM generate_series(1, {ITEMS}) g;
INSERT INTO stock SELECT w_id, i_id, 10 + i_id % 91, left(i_data, 24), 0, 0, i_data FROM warehouse, item;
INSERT INTO orders SELECT c_w_id, c_d_id, c_id, c_id, now(), CASE WHEN c_id <= {delivered} THEN 1 END, 5 + c_id % 11
  FROM customer;
INSERT INTO new_order SELECT o_w_id, o_d_id, o_id FROM orders WHERE o_carrier_id IS NULL;
INSERT INTO order_line SELECT o_w_id, o_d_id, o_id, g, (o_id * 31 + o_d_id * 977 + g * 659) % {ITEMS} + 1, o_w_id,
  CASE WHEN o_carrier_id = 1 THEN o_entry_d END, 5, g, 'district' FROM orders, generate_series(1, 15) g WHERE g <= o_ol_cnt;
"""


def _order_line(number: int) -> str:
    # Items come in ascending order, as clients send them to avoid deadlocks.
    width = ITEMS // 15
    return f"""\\if :lines >= {number}
\\set item random({(number - 1) * width + 1}, {number * width})
\\set quantity random(1, 10)
SELECT i_price, i_name, i_data FROM item WHERE i_id = :item \\gset
SELECT s_quantity, s_data, s_dist FROM stock WHERE s_w_id = :w AND s_i_id = :item FOR UPDATE \\gset
\\set left :s_quantity - :quantity + case when :s_quantity - :quantity < 10 then 91 else 0 end
\\set amount :i_price * :quantity
UPDATE stock SET s_quantity = :left, s_ytd = s_ytd + :quantity, s_order_cnt = s_order_cnt + 1
  WHERE s_w_id = :w AND s_i_id = :item;
INSERT INTO order_line VALUES (:w, :d, :o, {number}, :item, :w, NULL, :quantity, :amount, 'district');
\\endif
"""


def _delivery(district: int) -> str:
    lines = f"ol_w_id = :w AND ol_d_id = {district} AND ol_o_id = :o"
    return f"""\\set o 0
SELECT no_o_id AS o FROM new_order WHERE no_w_id = :w AND no_d_id = {district} ORDER BY no_o_id LIMIT 1 FOR UPDATE \\aset
\\if :o > 0
DELETE FROM new_order WHERE no_w_id = :w AND no_d_id = {district} AND no_o_id = :o;
UPDATE orders SET o_carrier_id = :d WHERE o_w_id = :w AND o_d_id = {district} AND o_id = :o RETURNING o_c_id AS c \\gset
UPDATE order_line SET ol_delivery_d = now() WHERE {lines};
SELECT sum(ol_amount) AS amount FROM order_line WHERE {lines} \\gset
UPDATE customer SET c_balance = c_balance + :amount, c_delivery_cnt = c_delivery_cnt + 1
  WHERE c_w_id = :w AND c_d_id = {district} AND c_id = :c;
\\endif
"""


def scripts(warehouses: int) -> list[tuple[str, int]]:
    """The pgbench scripts of the transactions, each with its share in per cent."""
    begin = f"\\set w random(1, {warehouses})\n\\set d random(1, {DISTRICTS})\n\\set c random(1, {CUSTOMERS})\nBEGIN;\n"
    customer = "c_w_id = :w AND c_d_id = :d AND c_id = :c"
    by_name = f"""\\if random(1, 100) <= 60
\\set name random(0, {NAMES - 1})
SELECT c_id AS c FROM customer WHERE c_w_id = :w AND c_d_id = :d AND c_last = 'last' || :name
  ORDER BY c_first OFFSET 1 LIMIT 1 \\gset
\\endif
"""
    new_order = f"""{begin}\\set lines random(5, 15)
SELECT c_discount, c_last, c_credit, w_tax FROM customer, warehouse WHERE w_id = :w AND {customer};
UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = :w AND d_id = :d RETURNING d_next_o_id - 1 AS o, d_tax \\gset
INSERT INTO orders VALUES (:w, :d, :o, :c, now(), NULL, :lines);
INSERT INTO new_order VALUES (:w, :d, :o);
{"".join(_order_line(number) for number in range(1, 16))}\\if random(1, 100) = 1
ROLLBACK;
\\else
COMMIT;
\\endif
"""
    payment = f"""{begin}\\set amount random(1, 5000)
UPDATE warehouse SET w_ytd = w_ytd + :amount WHERE w_id = :w RETURNING w_name, w_street, w_city, w_state, w_zip;
UPDATE district SET d_ytd = d_ytd + :amount WHERE d_w_id = :w AND d_id = :d RETURNING d_name, d_street, d_city, d_state, d_zip;
{by_name}UPDATE customer SET c_balance = c_balance - :amount, c_ytd_payment = c_ytd_payment + :amount,
  c_payment_cnt = c_payment_cnt + 1 WHERE {customer} RETURNING c_first, c_last, c_credit, c_balance;
INSERT INTO history VALUES (:w, :d, :c, :w, :d, now(), :amount, 'payment');
COMMIT;
"""
    order_status = f"""{begin}{by_name}SELECT c_balance, c_first, c_last FROM customer WHERE {customer};
SELECT o_id AS o, o_entry_d, o_carrier_id FROM orders WHERE o_w_id = :w AND o_d_id = :d AND o_c_id = :c
  ORDER BY o_id DESC LIMIT 1 \\gset
SELECT ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d FROM order_line
  WHERE ol_w_id = :w AND ol_d_id = :d AND ol_o_id = :o;
COMMIT;
"""
    delivery = f"{begin}{''.join(_delivery(district) for district in range(1, DISTRICTS + 1))}COMMIT;\n"
    stock_level = f"""{begin}\\set threshold random(10, 20)
SELECT d_next_o_id AS o, d_next_o_id - 20 AS first FROM district WHERE d_w_id = :w AND d_id = :d \\gset
SELECT count(DISTINCT s_i_id) FROM order_line, stock WHERE ol_w_id = :w AND ol_d_id = :d AND ol_o_id >= :first AND ol_o_id < :o
  AND s_w_id = :w AND s_i_id = ol_i_id AND s_quantity < :threshold;
COMMIT;
"""
    return [(new_order, 45), (payment, 43), (order_status, 4), (delivery, 4), (stock_level, 4)]
