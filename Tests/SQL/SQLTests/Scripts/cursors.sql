# Cursors that go backward. All of this is PostgreSQL's answer.
BEGIN; DECLARE c SCROLL CURSOR FOR SELECT g FROM generate_series(1, 5) g;
----
BEGIN
DECLARE CURSOR
(in a block)

FETCH 2 FROM c;
----
g:integer
1
2
FETCH 2
(in a block)

FETCH PRIOR FROM c;
----
g:integer
1
FETCH 1
(in a block)

FETCH PRIOR FROM c;
----
g:integer
FETCH 0
(in a block)

FETCH NEXT FROM c;
----
g:integer
1
FETCH 1
(in a block)

FETCH LAST FROM c;
----
g:integer
5
FETCH 1
(in a block)

FETCH NEXT FROM c;
----
g:integer
FETCH 0
(in a block)

FETCH BACKWARD 2 FROM c;
----
g:integer
5
4
FETCH 2
(in a block)

FETCH ABSOLUTE 2 FROM c;
----
g:integer
2
FETCH 1
(in a block)

FETCH ABSOLUTE -2 FROM c;
----
g:integer
4
FETCH 1
(in a block)

FETCH RELATIVE -2 FROM c;
----
g:integer
2
FETCH 1
(in a block)

FETCH RELATIVE 2 FROM c;
----
g:integer
4
FETCH 1
(in a block)

FETCH 0 FROM c;
----
g:integer
4
FETCH 1
(in a block)

FETCH ABSOLUTE 9 FROM c;
----
g:integer
FETCH 0
(in a block)

FETCH RELATIVE 0 FROM c;
----
g:integer
FETCH 0
(in a block)

FETCH BACKWARD ALL FROM c;
----
g:integer
5
4
3
2
1
FETCH 5
(in a block)

FETCH BACKWARD 1 FROM c;
----
g:integer
FETCH 0
(in a block)

FETCH FIRST FROM c;
----
g:integer
1
FETCH 1
(in a block)

MOVE FORWARD ALL IN c;
----
MOVE 4
(in a block)

MOVE BACKWARD 3 IN c;
----
MOVE 3
(in a block)

FETCH -2 FROM c;
----
g:integer
2
1
FETCH 2
(in a block)

MOVE ABSOLUTE 0 IN c;
----
MOVE 0
(in a block)

FETCH FORWARD 5 FROM c;
----
g:integer
1
2
3
4
5
FETCH 5
(in a block)

FETCH BACKWARD 1 FROM c;
----
g:integer
4
FETCH 1
(in a block)

MOVE RELATIVE 100 IN c;
----
MOVE 0
(in a block)

FETCH RELATIVE -1 FROM c;
----
g:integer
5
FETCH 1
(in a block)

FETCH ABSOLUTE -5 FROM c;
----
g:integer
1
FETCH 1
(in a block)

FETCH ABSOLUTE -6 FROM c;
----
g:integer
FETCH 0
(in a block)

FETCH ALL FROM c;
----
g:integer
1
2
3
4
5
FETCH 5
(in a block)

COMMIT; BEGIN; DECLARE c SCROLL CURSOR WITH HOLD FOR SELECT g FROM generate_series(1, 3) g; FETCH 2 FROM c; COMMIT; FETCH PRIOR FROM c; FETCH ALL FROM c;
----
COMMIT
BEGIN
DECLARE CURSOR
g:integer
1
2
FETCH 2
COMMIT
g:integer
1
FETCH 1
g:integer
2
3
FETCH 2

