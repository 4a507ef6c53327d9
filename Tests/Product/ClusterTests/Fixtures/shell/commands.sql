\d
\dt *.*odd*
\dt "Odd S".*
\dt shell.public.EGGS?1
\dt (nests|eggs)
\di
\dvs
\dn
\l shell
\du shell_*
\du+ shell_k*
\df
\df+ add
\dft
\df add integer text -
\df add integer[]
\df nothing
\dp
\d nests
\d eggs*
\d nests_*_seq
\d "Odd S"."It's ""odd"""
\d places
\pset format csv
SELECT 1 AS "a,b", NULL AS n, '' AS empty, E'two\nlines' AS l, 'say "x"' AS q, '\.' AS marker, E'\x1b' AS escape;
\dt
\x
SELECT 1 AS a, 'x,y' AS b;
\x
\pset csv_fieldsep ;
\pset null NULL
\t
SELECT 'a;b', 'a,b', NULL;
\pset format aligned
SELECT 1, E'\u009b\r' UNION ALL SELECT 22, 'b';
\x
SELECT 1 AS a, 'x' AS b UNION ALL SELECT 22, 'y';
