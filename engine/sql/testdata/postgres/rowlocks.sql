create table p (id int primary key, name text unique, tag int, v int); create index on p (tag) --> CREATE INDEX
create table c (id int primary key, p int references p) --> CREATE TABLE
insert into p select id, 'n' || id, 0, 0 from generate_series(1, 9) id --> INSERT 0 9

-- The table of conflicts.
a: begin; select id from p where id = 1 for key share --> (1)
select id from p where id = 1 for key share skip locked --> (1)
select id from p where id = 1 for share skip locked --> (1)
select id from p where id = 1 for no key update skip locked --> (1)
select id from p where id = 1 for update skip locked --> SELECT 0
a: rollback --> ROLLBACK
a: begin; select id from p where id = 1 for share --> (1)
select id from p where id = 1 for key share skip locked --> (1)
select id from p where id = 1 for share skip locked --> (1)
select id from p where id = 1 for no key update skip locked --> SELECT 0
select id from p where id = 1 for update skip locked --> SELECT 0
a: rollback --> ROLLBACK
a: begin; select id from p where id = 1 for no key update --> (1)
select id from p where id = 1 for key share skip locked --> (1)
select id from p where id = 1 for share skip locked --> SELECT 0
select id from p where id = 1 for no key update skip locked --> SELECT 0
select id from p where id = 1 for update skip locked --> SELECT 0
a: rollback --> ROLLBACK
a: begin; select id from p where id = 1 for update --> (1)
select id from p where id = 1 for key share skip locked --> SELECT 0
select id from p where id = 1 for share skip locked --> SELECT 0
select id from p where id = 1 for no key update skip locked --> SELECT 0
select id from p where id = 1 for update skip locked --> SELECT 0
a: rollback --> ROLLBACK

-- Children of one row wait neither for each other nor for an update that keeps the keys.
a: begin; insert into c values (1, 1) --> INSERT 0 1
b: begin; insert into c values (2, 1) --> INSERT 0 1
update p set v = 1, name = 'n1' where id = 1 --> UPDATE 1
update p set v = 2, name = name || '' where v = 1 --> UPDATE 1
a: update p set v = 3 where id = 1 --> UPDATE 1
insert into c values (3, 1) --> INSERT 0 1
c: update p set name = 'other' where id = 1 --> waits
a: commit --> COMMIT
c: ... --> waits
b: commit --> COMMIT
c: ... --> UPDATE 1

-- A change of a key waits without a weaker lock, so the holder can still update the row.
a: begin; insert into c values (4, 2) --> INSERT 0 1
b: update p set id = 20 where id = 2 --> waits
c: update p set name = name || '!' where name = 'n2' returning v --> waits
a: update p set v = 5 where id = 2 --> UPDATE 1
a: commit --> COMMIT
b: ... --> ERROR 23503
c: ... --> (5)

-- The lock follows a row that an update moves, whether it was taken before or during that update.
a: begin; select id from p where id = 3 for key share --> (3)
a: savepoint s --> SAVEPOINT
update p set tag = 1 where id = 3 --> UPDATE 1
a: rollback to s --> ROLLBACK
select id from p where id = 3 for update nowait --> ERROR 55P03
a: rollback --> ROLLBACK
b: begin; update p set tag = 2 where id = 3; update p set tag = 3 where id = 3 --> UPDATE 1
a: begin; select tag from p where id = 3 for key share --> (1)
b: delete from p where id = 3 --> waits
a: rollback --> ROLLBACK
b: ... --> DELETE 1
a: select tag from p where id = 3 for key share skip locked --> waits
b: commit --> COMMIT
a: ... --> SELECT 0
b: begin; update p set v = 1 where id = 4; select id from p where id = 4 for update --> (4)
a: select v from p where id = 4 for key share nowait --> waits
b: rollback --> ROLLBACK
a: ... --> (0)

-- A shared lock passes those who wait for an exclusive one.
a: begin; select id from p where id = 4 for share --> (4)
b: update p set v = 1 where id = 4 --> waits
c: begin; select id from p where id = 4 for share --> (4)
a: commit --> COMMIT
b: ... --> waits
c: commit --> COMMIT
b: ... --> UPDATE 1

-- At repeatable read, only a change of a key is a conflict for a child.
a: begin isolation level repeatable read; select count(*) from p --> (8)
update p set v = 7, tag = 7 where id = 5 --> UPDATE 1
a: select v from p where id = 5 for key share --> (0)
a: insert into c values (5, 5) --> INSERT 0 1
b: delete from p where id = 5 --> waits
a: commit --> COMMIT
b: ... --> ERROR 23503
a: begin isolation level repeatable read; select count(*) from p --> (8)
update p set v = 1 where id = (select id from p where id = 6 for update) --> UPDATE 1
a: insert into c values (6, 6) --> ERROR 40001
a: rollback --> ROLLBACK

-- A row that has changed since the snapshot fails without a wait for its next writer.
a: begin isolation level repeatable read; select count(*) from p --> (8)
update p set v = 2 where id = 6 --> UPDATE 1
b: begin; update p set v = 3 where id = 6 --> UPDATE 1
a: update p set v = 4 where id = 6 --> ERROR 40001
a: rollback --> ROLLBACK
b: rollback --> ROLLBACK

-- Deleting a parent waits for a transaction that is deleting its last child.
a: begin; delete from c where p = 5 --> DELETE 1
b: delete from p where id = 5 --> waits
a: commit --> COMMIT
b: ... --> DELETE 1

-- ON CONFLICT DO NOTHING waits for a writer of the conflicting row, but not for a lock.
a: begin; delete from p where id = 7 --> DELETE 1
b: insert into p (id) values (7) on conflict do nothing --> waits
a: commit --> COMMIT
b: ... --> INSERT 0 1
a: begin; select id from p where id = 7 for update --> (7)
insert into p (id) values (7) on conflict do nothing --> INSERT 0 0
a: update p set v = 1 where id = 7 --> UPDATE 1
b: insert into p (id) values (7) on conflict (id) do nothing --> waits
a: rollback --> ROLLBACK
b: ... --> INSERT 0 0

-- DO UPDATE locks as the UPDATE would.
a: begin; insert into c values (8, 8) --> INSERT 0 1
insert into p (id) values (8) on conflict (id) do update set v = 8 --> INSERT 0 1
b: insert into p (id) values (8) on conflict (id) do update set name = p.name --> waits
a: rollback --> ROLLBACK
b: ... --> INSERT 0 1

-- A child that is left makes the delete of its parent a violation, whatever became of the other children.
insert into c values (10, 9) --> INSERT 0 1
a: begin isolation level repeatable read; select count(*) from c --> (5)
b: begin; delete from c where id = 10; insert into c values (11, 9) --> INSERT 0 1
a: delete from p where id = 9 --> waits
b: commit --> COMMIT
a: ... --> ERROR 23503
a: rollback --> ROLLBACK

-- A lock does not pass to a row that takes the place which the locked row has left.
create table m (id int primary key, tag int); create index on m (tag); insert into m values (1, 0), (2, 0) --> INSERT 0 2
b: begin; update m set tag = 1 --> UPDATE 2
a: begin; select id from m order by id for key share --> (1) (2)
b: commit --> COMMIT
a: select count(*) from m --> (2)
vacuum m --> VACUUM
insert into m values (3, 0) --> INSERT 0 1
update m set tag = 2 where id = 3 --> UPDATE 1
delete from m where id = 3 returning id --> (3)
select id from m for update skip locked --> SELECT 0
a: rollback --> ROLLBACK

-- A condition on a subquery in FROM keeps it from locking other rows, unless it has a LIMIT or is in WITH.
a: begin; select * from (select id from m for update) x where id = 2 --> (2)
select id from m for update skip locked --> (1)
a: rollback; begin; select * from (select id from m order by id limit 2 for update) x where id = 2 --> (2)
select id from m for update skip locked --> SELECT 0
a: rollback; begin; with x as (select id from m for update) select * from x where id = 2 --> (2)
select id from m for update skip locked --> SELECT 0
a: rollback; begin; select * from (select id, pg_try_advisory_xact_lock(id) got from m) x where got and id = 2 --> (2,t)
select id, pg_try_advisory_xact_lock(id) from m order by id --> (1,t) (2,f)
a: rollback --> ROLLBACK
