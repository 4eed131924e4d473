create type state as enum ('new', 'running', 'done') --> CREATE TYPE
create table jobs (id int primary key, owner int, s state not null, note text, at timestamptz) --> CREATE TABLE
insert into jobs values (1, 1, 'done'), (2, 1, 'done'), (3, 1, 'running'), (4, 2, 'new'), (5, null, 'running'), (6, null, 'running') --> INSERT 0 6

-- A unique partial index constrains only the rows that satisfy its predicate.
create unique index on jobs (owner) where s = 'done' --> ERROR 23505
create unique index active on jobs (owner) where jobs.s in ('new', 'running') --> CREATE INDEX
create index notes on jobs (note desc, id) where note is not null and id < 100 --> CREATE INDEX
insert into jobs values (7, 1, 'done') --> INSERT 0 1
insert into jobs values (8, 1, 'new') --> ERROR 23505
update jobs set s = 'new' where id = 1 --> ERROR 23505
update jobs set s = 'done' where id = 3 --> UPDATE 1
update jobs set s = 'new', note = 'again' where id = 1 --> UPDATE 1
update jobs set owner = 1 where id = 4 --> ERROR 23505
create table child (owner int references jobs (owner)) --> ERROR 42830

-- A query gets all its rows, whether or not it implies the predicate.
select id from jobs where owner = 1 order by id --> (1) (2) (3) (7)
select id from jobs where owner = 1 and s = 'new' --> (1)
select id from jobs where owner >= 1 and (s = 'new' or s = 'done') order by id --> (1) (2) (3) (4) (7)
select id from jobs where s in ('running', 'new') order by owner, id --> (1) (4) (5) (6)
insert into jobs values (100, 9, 'done', 'again'), (101, 9, 'done', repeat('long', 1000)) --> INSERT 0 2
select id from jobs where note = 'again' order by id --> (1) (100)
select id from jobs where note = 'again' and id < 100 for update --> (1)
select * from jobs where owner = 2 and s = 'new' for update --> (4,2,new,NULL,NULL)

-- ON CONFLICT infers the index only from a WHERE that implies its predicate.
insert into jobs values (9, 2, 'new') on conflict (owner) do nothing --> ERROR 42P10
insert into jobs values (9, 2, 'new') on conflict (owner) where s = 'done' do nothing --> ERROR 42P10
insert into jobs values (9, 2, 'new') on conflict (owner) where s in ('new', 'running') do nothing --> INSERT 0 0
insert into jobs values (9, 2, 'new') on conflict do nothing --> INSERT 0 0
insert into jobs values (9, 2, 'done'), (10, 2, 'done') on conflict (owner) where s = 'new' do update set note = 'twice' returning id --> (9) (10)
insert into jobs values (11, 2, 'new'), (12, 2, 'new') on conflict (owner) where s = 'new' do update set s = 'done' returning id, s --> (4,done) (12,new)
insert into jobs values (13, 2, 'new'), (14, 2, 'new') on conflict (owner) where s = 'new' do update set note = 'x' --> ERROR 21000
insert into jobs values (1, 3, 'new') on conflict (id) where owner > 5 do nothing --> INSERT 0 0

-- A writer waits for a transaction that may take a row out of the index.
a: begin; update jobs set s = 'done' where id = 12 --> UPDATE 1
b: insert into jobs values (15, 2, 'running') --> waits
a: commit --> COMMIT
b: ... --> INSERT 0 1

-- DDL keeps the predicate, or drops the index with a column that it uses.
create index on jobs (id) where at < now() --> ERROR 42P17
create index on jobs (id) where owner --> ERROR 42804
create index on jobs (id) where missing > 0 --> ERROR 42703
create index on jobs (id) where count(*) > 0 --> ERROR 42803
create index on jobs (id) where 1 / (id - 1) > 0 --> ERROR 22012
create index on jobs (id) where at < '2020-01-01' --> CREATE INDEX
alter table jobs add column extra int default 7, drop column note --> ALTER TABLE
create index on jobs (extra) --> CREATE INDEX
insert into jobs values (16, 2, 'new') --> ERROR 23505
select * from jobs where extra = 7 and id = 15 --> (15,2,running,NULL,7)
drop type state cascade --> DROP TYPE
insert into jobs values (16, 2) --> INSERT 0 1
drop index active --> ERROR 42704
