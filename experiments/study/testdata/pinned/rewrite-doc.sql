\set id random(1, 5000)
UPDATE docs SET body = repeat('d', 400) WHERE id = :id;
