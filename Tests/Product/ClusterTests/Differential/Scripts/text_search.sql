-- The types.
SELECT 'b:2,1A,2B a ''it''''s'' c\\d a:3'::tsvector, ''::tsvector, ' x:16390 '::tsvector
SELECT 'a:0'::tsvector -- fails
SELECT '''open'::tsvector -- fails
SELECT 'a & (b | !c) <-> d:*AB'::tsquery, 'a <2> (b <-> c)'::tsquery, '!!a | !(b & c)'::tsquery, ''::tsquery
SELECT 'a b'::tsquery -- fails
SELECT 'a &'::tsquery -- fails
SELECT '(a'::tsquery -- fails
SELECT 'a <20000> b'::tsquery -- fails
SELECT 'english'::regconfig, 'pg_catalog.German'::regconfig::text, 3748::regconfig, 'english_stem'::regdictionary
SELECT 'klingon'::regconfig -- fails
-- The parser.
SELECT * FROM ts_parse('default', 'The fast-moving fox2 ate 3.5 kg, -7 1e5 v1.2.3 1.2.3 at foo@bar.example.com http://example.com:80/a/b?c=1 /usr/local/x.txt <b class="x">bold</b> &amp; a-b-1 x_y ../up') -- ordered
SELECT alias, token, dictionary, lexemes FROM ts_debug('english', 'The 2 rats <i>ran</i>') -- ordered
SELECT ts_lexize('english_stem', 'Stars'), ts_lexize('english_stem', 'the'), ts_lexize('simple', 'YeS')
-- Documents and queries.
SELECT to_tsvector('english', 'The quick brown foxes jumped over the lazy dogs, and the dogs were jumping'), to_tsvector('simple', 'The Foxes')
SELECT to_tsvector('german', 'Die Katzen laufen und springen'), to_tsvector('french', 'les chevaux mangent'), to_tsvector('spanish', 'los gatos corrieron')
SELECT to_tsvector('english', '{"a": "fat cats", "b": ["the", "rats ran"], "c": 12}'::jsonb), jsonb_to_tsvector('english', '{"a": "fat cats", "cost": 12, "d": true}', '["numeric", "key"]')
SELECT to_tsquery('english', 'Cats & (the | rats:AB) & !dogs:*'), to_tsquery('english', 'cat <-> the <-> rat'), to_tsquery('english', '''supernovae stars'' & !crab'), to_tsquery('english', 'the')
SELECT plainto_tsquery('english', 'The Fat & Rats:C'), phraseto_tsquery('english', 'the cats ate the rats'), plainto_tsquery('fast-moving')
SELECT websearch_to_tsquery('english', q) FROM unnest(ARRAY['"sad cat" or "fat rat"', 'signal -"segmentation fault"', '""" )( dummy \\ query <->', 'or cat or', 'cat -', 'a:b', '']) q
SELECT q, to_tsvector('simple', 'a b c a d') @@ q::tsquery FROM unnest(ARRAY['a <-> b', 'b <-> a', 'a <2> c', 'a <-> !b', '!a <-> b', '(b | d) <-> c', 'a <-> (b <-> c)', '!e', 'a & !d', 'a:A', '!(a <-> c)', '(a & b) <-> c']) q
SELECT 'a b'::tsvector @@ 'a <-> b', 'a b'::tsvector @@ 'a:A', 'super:1'::tsvector @@ 'su:*', 'fat cats' @@ to_tsquery('cat'), 'fat cats'::text @@ 'cat'::text
SELECT setweight('a:1 b:2', 'A') || 'b:1 c', setweight('a:1 b:2', 'B', '{b}'), strip('a:1 b:2'), length('a b'::tsvector), ts_delete('a b c', 'b'), ts_filter('a:1A b:2', '{a}'), tsvector_to_array('b a'), array_to_tsvector('{b,a,b}')
SELECT * FROM unnest('a:1A,3 b'::tsvector)
SELECT 'a'::tsquery && 'b | c', 'a'::tsquery || 'b', !! 'a & b'::tsquery, 'a'::tsquery <-> 'b', tsquery_phrase('a', 'b', 3), numnode('a & !b'), querytree('a & !b'), querytree('!a'), 'a & b'::tsquery @> 'a'
-- Ranks and headlines.
CREATE TABLE articles (id int PRIMARY KEY, title text, body text, words tsvector GENERATED ALWAYS AS (setweight(to_tsvector('english', title), 'A') || to_tsvector('english', body)) STORED)
INSERT INTO articles VALUES (1, 'Swifts', 'Swifts sleep in the air, and a swift may stay in the air for ten months without landing once on any roof or tree in all of that time'), (2, 'Air', 'Thin air is no place to sleep for most birds'), (3, 'Owls', 'Owls sleep by day')
SELECT id, q, n, ts_rank(words, to_tsquery(q), n), ts_rank_cd(words, to_tsquery(q), n) FROM articles, unnest(ARRAY['swift', 'sleep & air', 'owl | air', 'sl:*']) q, unnest(ARRAY[0, 1, 2, 4, 24, 32]) n
SELECT ts_rank('{0.5, 0.5, 0.5, 0.1}', words, 'swift') FROM articles
SELECT ts_rank('{1}', 'a', 'a') -- fails
SELECT id, ts_headline(body, to_tsquery('air & month')), ts_headline(body, to_tsquery('roof | sleep'), 'MaxFragments=2, MaxWords=4, MinWords=2, StartSel=[, StopSel="]"') FROM articles
SELECT ts_headline('english', '<p>fat-tailed cats</p>', to_tsquery('cat'), 'HighlightAll=true'), ts_headline('{"a": ["fat cats", 1]}'::jsonb, to_tsquery('cat'))
SELECT ts_headline('a', 'a', 'Loud=1') -- fails
-- The setting reaches the tablets.
SET default_text_search_config = 'simple'
SELECT id, to_tsvector(title), get_current_ts_config() FROM articles
SET default_text_search_config = 'klingon' -- fails
RESET default_text_search_config
SELECT cfgname FROM pg_ts_config WHERE cfgname < 'd'
