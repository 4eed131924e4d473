create table t (id int primary key, code text unique, n int not null default 0 check (n < 100)) --> CREATE TABLE
insert into t values (1, 'a'), (2, 'b'), (1, 'c'), (3, 'a'), (4, null), (5, null) on conflict do nothing returning id --> (1) (2) (4) (5)
insert into t values (9, 'a') on conflict (id) do nothing --> ERROR 23505
insert into t values (9, 'a') on conflict on constraint t_code_key do nothing --> INSERT 0 0
insert into t values (1, 'x', 5), (6, 'y', 6) on conflict (id) do update set n = t.n + excluded.n, code = excluded.code returning * --> (1,x,5) (6,y,6)
insert into t as old values (1, 'z', 1), (2, 'z', 1) on conflict (id) do update set n = 50 where old.n = 0 returning * --> (2,b,50)
insert into t values (7), (7) on conflict (id) do update set n = 1 --> ERROR 21000
insert into t values (1), (1) on conflict (id) do update set n = 1 --> ERROR 21000
insert into t values (1), (1) on conflict (id) do update set id = 8 returning id --> (8) (1)
insert into t values (2) on conflict (id) do update set code = 'y' --> ERROR 23505
insert into t values (2) on conflict (id) do update set n = 100 --> ERROR 23514
insert into t values (2, 'b', null) on conflict do nothing --> ERROR 23502
insert into t values (2) on conflict (id) do update set n = n + 1 --> ERROR 42702
insert into t values (2) on conflict (id) do update set n = (select max(id) from t) + excluded.id returning n --> (10)
insert into t values (2) on conflict (id) do update set n = 1 returning excluded.n --> ERROR 42P01
insert into t values (2) on conflict (n) do nothing --> ERROR 42P10
insert into t values (2) on conflict (missing) do nothing --> ERROR 42703
insert into t values (2) on conflict on constraint missing do nothing --> ERROR 42704
insert into t values (2) on conflict do update set n = 1 --> ERROR 42601
insert into t select id + 1 from t order by id on conflict (id) do update set n = default --> INSERT 0 6
select * from t order by id --> (1,NULL,0) (2,b,0) (3,NULL,0) (4,NULL,0) (5,NULL,0) (6,y,0) (7,NULL,0) (8,x,5) (9,NULL,0)

-- Triggers and foreign keys see an insert or an update.
create table log (id serial, op text); create table child (id int references t on update cascade); insert into child values (2) --> INSERT 0 1
create function note() returns trigger language plpgsql as 'begin insert into log (op) values (tg_name || tg_op); return new; end' --> CREATE FUNCTION
create trigger a after insert or update on t for each row execute function note(); create trigger b before insert or update on t for each row execute function note() --> CREATE TRIGGER
insert into t values (2), (20) on conflict (id) do update set id = 21; select op from log order by id --> (bINSERT) (bUPDATE) (bINSERT) (aUPDATE) (aINSERT)
table child --> (21)
drop table child, log; drop function note cascade; truncate t --> TRUNCATE TABLE

-- A concurrent insert of the same key is waited for.
a: begin; insert into t values (1, 'a', 1) --> INSERT 0 1
b: insert into t values (1, 'b', 2) on conflict (id) do update set n = t.n + excluded.n returning * --> waits
a: commit --> COMMIT
b: ... --> (1,a,3)
a: begin; insert into t values (2, 'b', 1) --> INSERT 0 1
b: insert into t values (2, 'c', 2) on conflict do nothing returning * --> waits
a: rollback --> ROLLBACK
b: ... --> (2,c,2)
a: begin; delete from t where id = 1 --> DELETE 1
b: insert into t values (1, 'd', 7) on conflict (id) do update set n = 0 returning * --> waits
a: commit --> COMMIT
b: ... --> (1,d,7)
a: begin; update t set id = 3 where id = 1 --> UPDATE 1
b: insert into t values (1, 'e', 8) on conflict (id) do update set n = 0 returning * --> waits
a: commit --> COMMIT
b: ... --> (1,e,8)
a: begin; update t set n = 20 where id = 1 --> UPDATE 1
b: insert into t values (1) on conflict (id) do update set n = t.n + 1 returning n --> waits
a: commit --> COMMIT
b: ... --> (21)

-- The arbiter decides, although the concurrent row conflicts in an earlier index too.
create table u (id int primary key, code text unique, n int) --> CREATE TABLE
a: begin; insert into u values (1, 'a', 1), (2, 'b', 1), (3, 'c', 1) --> INSERT 0 3
b: insert into u values (1, 'a', 2) on conflict (code) do update set n = u.n + 10 returning * --> waits
c: insert into u values (2, 'b', 2) on conflict (code) do nothing --> waits
d: insert into u values (3, 'd', 2) on conflict (code) do nothing --> waits
a: commit --> COMMIT
b: ... --> (1,a,11)
c: ... --> INSERT 0 0
d: ... --> ERROR 23505
a: begin; delete from u; insert into u values (1, 'a', 5) --> INSERT 0 1
b: insert into u values (1, 'a', 2) on conflict (code) do update set n = u.n + 10 returning * --> waits
a: commit --> COMMIT
b: ... --> (1,a,15)

-- At repeatable read the conflicting row must be in the snapshot.
a: begin isolation level repeatable read; insert into t values (1) on conflict (id) do update set n = t.n + 1 returning n --> (22)
insert into t values (4); delete from t where id = 3 --> DELETE 1
a: insert into t values (3), (2) on conflict do nothing returning id --> (3)
a: insert into t values (4) on conflict do nothing --> ERROR 40001
a: rollback --> ROLLBACK
