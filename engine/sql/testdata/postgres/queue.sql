create table jobs (id int primary key, priority int, owner text); create index on jobs (owner) --> CREATE INDEX
insert into jobs select id, id % 3, null from generate_series(1, 12) as id --> INSERT 0 12

-- A skipped row does not count toward LIMIT, and only returned rows are locked.
a: begin; select id from jobs order by id limit 2 for update skip locked --> (1) (2)
b: begin; select id from jobs order by id limit 2 for update skip locked --> (3) (4)
c: begin; select id from jobs order by priority desc, id limit 2 for no key update skip locked --> (5) (8)
select id from jobs order by id for update skip locked --> (6) (7) (9) (10) (11) (12)
select id from jobs order by id limit 1 offset 1 for update skip locked --> (7)
select id from jobs where id = 1 for update skip locked --> SELECT 0
select count(*) from (select id from jobs for update skip locked) as free --> (6)

-- A transaction does not skip its own rows. Its later statements wait as usual.
a: select id from jobs order by id limit 3 for update skip locked --> (1) (2) (6)
a: select id from jobs where id = 1 for update nowait --> (1)
a: update jobs set priority = 0 where id = 3 --> waits
b: rollback --> ROLLBACK
a: ... --> UPDATE 1
c: rollback --> ROLLBACK

-- NOWAIT fails only if it reaches a locked row, and it overrides SKIP LOCKED.
select id from jobs order by id desc limit 1 for update nowait --> (12)
select id from jobs order by id limit 1 for update nowait --> ERROR 55P03
select id from jobs where id = 3 for no key update nowait --> ERROR 55P03
select id from jobs where id = 1 for update nowait for update skip locked --> ERROR 55P03
select id from jobs where id = 1 for update skip locked for update --> SELECT 0
b: begin; savepoint s; select id from jobs order by id desc for update nowait --> ERROR 55P03
b: select 1 --> ERROR 25P02
b: rollback to s --> ROLLBACK
select id from jobs where id = 12 for update nowait --> (12)
b: update jobs set priority = 1 where id = 1 --> waits
a: rollback --> ROLLBACK
b: ... --> UPDATE 1
b: rollback --> ROLLBACK

-- Workers claim different jobs.
a: begin; update jobs set owner = 'a' where id = (select id from jobs where owner is null order by id for update skip locked limit 1) returning id --> (1)
b: begin; update jobs set owner = 'b' where id in (select id from jobs where owner is null order by id limit 9 for update skip locked) returning id --> (2) (3) (4) (5) (6) (7) (8) (9) (10)
c: begin; delete from jobs where id = (select id from jobs where owner is null order by id limit 1 for update skip locked) returning id --> (11)
update jobs set owner = 'd' where id = (select id from jobs where owner is null order by id limit 1 for update skip locked) returning id --> (12)
update jobs set owner = 'e' where id = (select id from jobs where owner is null order by id limit 1 for update skip locked) returning id --> UPDATE 0
update jobs set owner = 'e' where id = (select id from jobs where owner is null order by id limit 1 for update nowait) returning id --> ERROR 55P03
a: commit --> COMMIT
b: rollback --> ROLLBACK
c: commit --> COMMIT
select id, owner from jobs order by id limit 3 for update nowait --> (1,a) (2,NULL) (3,NULL)

-- A row that has changed since the snapshot is checked again. It is skipped if its new version is locked.
a: begin; update jobs set priority = 9 where id = 2 --> UPDATE 1
b: select id, (select priority from jobs where id = 2 for update) from jobs where owner is null and id < 6 order by id for update skip locked --> waits
update jobs set owner = 'x' where id = 3 --> UPDATE 1
update jobs set id = 0 where id = 4 --> UPDATE 1
c: begin; select id from jobs where id = 0 for update --> (0)
a: commit --> COMMIT
b: ... --> (2,9) (5,9)
c: rollback --> ROLLBACK

-- Repeatable read skips a locked row, and fails at one that has changed.
a: begin isolation level repeatable read; select count(*) from jobs --> (11)
b: begin; update jobs set priority = 7 where id = 5 --> UPDATE 1
a: select id from jobs where id in (5, 6) for update skip locked --> (6)
b: commit --> COMMIT
a: select id from jobs where id in (5, 6) for update skip locked --> ERROR 40001
a: rollback --> ROLLBACK

-- Both still wait for a lock on the table.
a: begin; alter table jobs add column tries int --> ALTER TABLE
b: select id from jobs where id = 1 for update nowait --> waits
c: select id from jobs where id = 2 for update skip locked --> waits
a: commit --> COMMIT
b: ... --> (1)
c: ... --> (2)

-- A view keeps the clause.
create view next_job as select id from jobs order by id limit 1 for update skip locked --> CREATE VIEW
a: begin; select * from next_job --> (0)
select * from next_job --> (1)
a: rollback --> ROLLBACK
begin read only; select id from jobs for update skip locked --> ERROR 25006
rollback --> ROLLBACK
