create table t (id int primary key, k int, v int); create index on t (k); create table log (id int, note text); create sequence s --> CREATE SEQUENCE
insert into t select id, id % 2, 10 * id from generate_series(1, 4) id --> INSERT 0 4

-- Names and scopes.
with t as (select id + 1 as id from t where id < 3), u (n) as (select id * 2 from t) select * from t, u, public.t p where p.id = n order by 1, 2 --> (2,4,4,0,40) (3,4,4,0,40)
with q as (select nextval('s') n from generate_series(1, 2)), unused as (select nextval('s')) select a.n, b.n, currval('s') from q a, q b order by 1, 2 --> (1,1,2) (1,2,2) (2,1,2) (2,2,2)
with q as materialized (select nextval('s')) select (select * from q where id > 0) from t --> (3) (3) (3) (3)
select id, (with q as (select u.id from t u where u.id < t.id) select (select count(*) from q) + (select count(*) from q a, q b)) from t order by id --> (1,0) (2,2) (3,6) (4,12)
with q as (select 1) select * from (with q as (select 2) select * from q) a, q --> (2,1)
with q as (select 1), q as (select 2) select 1 --> ERROR 42712
with q (a, b) as (select 1) select 1 --> ERROR 42P10
with q as (select * from later), later as (select 1) select 1 --> ERROR 42P01
create view w as with q as (select k, sum(v) from t group by k) select * from q where (k, sum) > (0, 60) --> CREATE VIEW
select * from w --> (1,40)

-- All parts of a statement see the rows as they were before it.
with u as (update t set v = v + 1, k = k + 2 where id < 3 returning id, v) select t.id, t.k, t.v, u.v from t left join u using (id) order by 1 --> (1,1,10,11) (2,0,20,21) (3,1,30,NULL) (4,0,40,NULL)
with d as (delete from t where id = 4 returning *), i as (insert into t values (5, 0, 50) returning id) select (select count(*) from d, i), (select sum(id) from t) --> (1,10)
with i as (insert into t values (5, 0, 0), (6, 0, 60) on conflict do nothing returning id) select i.id, (select max(id) from t) from i --> (6,5)
with d as (delete from t where id > 4 returning id) insert into log select id, 'gone' from d returning * --> (5,gone) (6,gone)
with d as (delete from t where id = 3 returning *) insert into t select id, k, -v from d --> INSERT 0 1
with d as (delete from t where id = 3) insert into t values (3, 0, 0) --> ERROR 23505
with i as (insert into log values (7, 'unread') returning id) select from i limit 0 --> SELECT 0
select count(*) from log --> (3)
begin isolation level repeatable read; insert into t values (8, 0, 0) --> INSERT 0 1
with u as (update t set v = 8 where id = 8 returning v) select u.v, t.v from u, t where id = 8 --> (8,0)
savepoint p; with u as (update t set v = 9 where id = 8 returning v) select 1 / (v - 9) from u --> ERROR 22012
rollback to p; select v from t where id = 8 --> (8)
rollback --> ROLLBACK

-- A statement changes a row only once.
with u as (update t set v = 1 where id = 1) update t set v = 2 where id = 1 --> UPDATE 1
with u as (update t set v = 3, k = 7 where id = 2 returning id) delete from t where id in (select id from u) --> DELETE 0
with a as (update t set v = 4 where id = 3), b as (update t set v = 5 where id = 3) select 1 --> (1)
with u as (update t set k = 1 where id = 1 returning id) select id from t where id in (select id from u) for update --> SELECT 0
select * from t order by id --> (1,1,2) (2,7,3) (3,1,5)
with u as (update t set v = 0 where id = 1 returning id) insert into t select id, 0, 0 from u on conflict (id) do update set v = 9 --> ERROR 21000
with i as (insert into t values (9, 0, 0) returning id) insert into t select id, 0, 0 from i on conflict (id) do update set v = 9 --> ERROR 21000
with i as (insert into t values (2, 0, 0) on conflict (id) do update set v = 9) update t set v = 0 where id = 2 --> ERROR 21000
with u as (update t set id = 9 where id = 1 returning id) insert into t select id, 0, 0 from u on conflict (id) do update set v = 9 --> ERROR 21000
with u as (update t set v = v where id = 1 returning id) insert into t select id + 1, 0, 0 from u on conflict (id) do update set v = t.v returning * --> (2,7,3)
with u as (update t set v = v where id = 1 returning id) insert into t select id, 0, 0 from u on conflict do nothing --> INSERT 0 0

-- Foreign keys are checked after the last part.
create table child (id int references t) --> CREATE TABLE
with c as (insert into child values (9) returning id) insert into t (id) select id from c --> INSERT 0 1
with p as (delete from t where id = 9 returning id) delete from child using p where child.id = p.id --> DELETE 1
with c as (insert into child values (9)) select 1 --> ERROR 23503

-- Where a write is not allowed.
select * from (with d as (delete from t returning id) select * from d) q --> ERROR 0A000
with d as (delete from t) select * from d --> ERROR 0A000
create view bad as with d as (delete from t returning id) select * from d --> ERROR 0A000
begin read only; with d as (delete from t) select 1 --> ERROR 25006
rollback --> ROLLBACK

-- UPDATE ... FROM and DELETE ... USING change a row once, however many rows match it.
with u as (update t set v = t.v + n from (values (1, 100), (1, 100), (2, 200), (77, 0)) m (id, n) where t.id = m.id returning *) select * from u order by 1 --> (1,1,102,1,100) (2,7,203,2,200)
with u as (update t a set v = b.v from t b join log on log.id = 7 where b.id = a.id + 1 returning a.id, a.v, note) select * from u order by 1 --> (1,203,unread) (2,5,unread)
update t set v = 0 from t --> ERROR 42712
update t set v = id from log --> ERROR 42702
with u as (delete from log using t, generate_series(1, 2) where log.id = t.id + 4 returning log.id) select * from u order by 1 --> (5) (6) (7)

-- After a wait, the join condition is checked on the new version.
a: begin; update t set k = 50, v = 1 where id = 1; update t set v = 1000 where id = 2 --> UPDATE 1
b: update t set v = v + 1 from (values (1), (7)) m (k) where t.k = m.k and id < 3 returning id, v --> waits
a: commit --> COMMIT
b: ... --> (2,1001)

-- Workers claim different jobs, and lock only the rows that they use.
a: begin; with next as (select id from t order by id limit 1 for update skip locked) update t set v = 0 from next where t.id = next.id returning t.id --> (1)
b: begin; with free as (select id from t order by id for update skip locked) select * from free limit 1 --> (2)
c: with next as (select id from t for update skip locked), taken as (delete from t using next where t.id = next.id returning t.id) select * from taken --> (3)
a: rollback --> ROLLBACK
b: rollback --> ROLLBACK

-- Comparisons of rows.
select (1, 2) < (1, 3), (1, 2) < (1, 2), (1, 2) <= (1, 2), (2, 0) > (1, 9), (1, null) < (2, 0), (1, null) < (1, 0), (null, 1) < (1, 2), row(1) >= row(1) --> (t,f,t,t,t,NULL,NULL,t)
select (1, 'a') = (1, 'a'), (1, null) = (2, 1), (1, null) = (1, 1), (1, null) <> (2, 1), (1, null) is distinct from (1, null), (1, 2) between (1, 1) and (2, 0) --> (t,f,NULL,t,f,t)
select (1, 2) in ((0, 0), (1, 2)), (1, 2) not in ((1, null), (3, 4)), (1, 2) not in ((2, null), (3, 4)) --> (t,NULL,t)
select (a, b) in (select * from (values (1, 1), (2, null)) v) from (values (1, 1), (1, 2), (2, 2), (null, 1), (3, null)) q (a, b) --> (t) (f) (NULL) (NULL) (f)
select (1, 2) = (1, 2, 3) --> ERROR 42601
select (1, 2) in (select 1) --> ERROR 42601
