-- The phonetic codes of fuzzystrmatch.
CREATE EXTENSION fuzzystrmatch
CREATE TABLE words (word text)
INSERT INTO words SELECT string_to_table('Thompson,what,wrap,gumbo,dumb,thumbed,school,schwa,Schmidt,schenker,Christ,chorus,Michael,orchestra,McHugh,Bacher,Caesar,Czerny,focaccia,accident,bacchus,Mac Gregor,science,edge,Edgar,ghost,Ghislane,laugh,bought,night,gnome,signed,Agnes,Cagney,tagliaro,Gilbert,danger,biaggi,Rogier,Jose,San Jacinto,Jankelowicz,bajador,raj,cabrillo,gallegos,Campbell,phone,queen,island,sugar,Holsheim,mansion,Snider,Szabo,Artois,nation,watch,Van Thal,Wasserman,Arnow,Filipowicz,Witz,Xavier,breaux,Zhao,pizza,aerial,Alcyone,yes,niño,ça,42, a-b,', ',')
SELECT word, metaphone(word, 255), metaphone(word, 2), dmetaphone(word), dmetaphone_alt(word), text_soundex(word) FROM words
SELECT metaphone('', 0), metaphone(NULL, 1), dmetaphone(repeat('ab', 1000))
SELECT metaphone('a', 0) -- fails
SELECT metaphone('a', 256) -- fails
SELECT metaphone(repeat('a', 256), 4) -- fails
DROP EXTENSION fuzzystrmatch
