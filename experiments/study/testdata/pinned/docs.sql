CREATE TABLE docs (id int PRIMARY KEY, body text);
INSERT INTO docs SELECT id, '' FROM generate_series(1, 5000) AS id;
