create table t (id int primary key, v int); create view w as select * from t; insert into t values (1, 1) --> INSERT 0 1
with recursive q as (select 1) select * from q --> ERROR 0A000 RECURSIVE in WITH is not supported
select (1, 2) = (select 1, 2) --> ERROR 0A000 comparing a row with anything but a list of values is not supported
select 1 union select 2 --> ERROR 0A000 UNION is not supported
select distinct on (v) * from t --> ERROR 0A000 DISTINCT ON is not supported
select sum(v) over () from t --> ERROR 0A000 a window function (OVER) is not supported
select sum(v order by id) from t --> ERROR 0A000 ORDER BY in an aggregate is not supported
select v from t group by rollup (v) --> ERROR 0A000 GROUPING SETS, ROLLUP or CUBE is not supported
select * from t order by v using < --> ERROR 0A000 ORDER BY USING is not supported
select * from t order by v fetch first 1 row with ties --> ERROR 0A000 WITH TIES is not supported
select * from t, t u for share --> ERROR 0A000 FOR UPDATE or FOR SHARE without a table, or with a join, subquery, view, aggregate or DISTINCT is not supported
select 1 for update --> ERROR 0A000 FOR UPDATE or FOR SHARE without a table, or with a join, subquery, view, aggregate or DISTINCT is not supported
select (id, v) is null from t --> ERROR 0A000 a row constructor is not supported
select now() at time zone interval '1 hour' --> ERROR 0A000 an interval as a time zone is not supported
select date_trunc('day', now(), 'UTC') --> ERROR 0A000 the function date_trunc with arguments of types [text timestamp with time zone text] is not supported
select * from t tablesample system (1) --> ERROR 0A000 TABLESAMPLE is not supported
select * from t a full join t b on true --> ERROR 0A000 FULL JOIN is not supported
select * from t a natural join t b --> ERROR 0A000 NATURAL JOIN is not supported
select * from t, lateral (select v) q --> ERROR 0A000 LATERAL is not supported
select * from generate_series(1, 2) with ordinality --> ERROR 0A000 WITH ORDINALITY is not supported
select * into u from t --> ERROR 0A000 INTO in SELECT is not supported
select 'a' collate "C" --> ERROR 0A000 COLLATE is not supported
select array[1] --> ERROR 0A000 ARRAY is not supported
select 1 = any ('{{1}}') --> ERROR 0A000 an array of several dimensions is not supported
select 1 > all (select 1) --> ERROR 0A000 > ALL (subquery) is not supported
select 1 between symmetric 2 and 0 --> ERROR 0A000 BETWEEN SYM in an expression is not supported
select interval '1-2' --> ERROR 0A000 the format of the interval "1-2" is not supported
select interval '1:30' minute to second --> ERROR 0A000 a modifier of type interval is not supported
create table u (a interval unique) --> ERROR 0A000 an index on column "a" of type interval is not supported
set local intervalstyle = iso_8601; select now() - now() --> ERROR 0A000 an interval with IntervalStyle = iso_8601 is not supported
select * from pg_class --> ERROR 0A000 this query of the system catalog pg_class is not supported
values (2), (1) order by 1 --> ERROR 0A000 ORDER BY after VALUES is not supported
insert into t values (2, 2), (3, 3) limit 1 --> ERROR 0A000 LIMIT after VALUES is not supported
insert into w values (2, 2) --> ERROR 0A000 INSERT on a view is not supported
update t set v[1] = 1 --> ERROR 0A000 a subscript or field selection is not supported
update t set (id, v) = (1, 2) --> ERROR 0A000 assignment to a list of columns is not supported
delete from t where current of c --> ERROR 0A000 CURRENT OF EXPR is not supported
copy t to stdout --> ERROR 0A000 COPY TO is not supported
copy t from stdin where v > 1 --> ERROR 0A000 WHERE in COPY is not supported
explain analyze select 1 --> ERROR 0A000 EXPLAIN option ANALYZE is not supported
vacuum full --> ERROR 0A000 VACUUM option FULL is not supported
create table u (like t) --> ERROR 0A000 TABLE LIKE in this position is not supported
create table u (a int[]) --> ERROR 0A000 an array type is not supported
select '{}'::jsonb -> 'a' --> ERROR 0A000 the operator -> is not supported
select '{}'::jsonb || '{}' --> ERROR 0A000 the jsonb operator || is not supported
select '{}'::jsonb = '{}' --> ERROR 0A000 comparing, sorting or grouping jsonb is not supported
create table u (a jsonb unique) --> ERROR 0A000 an index on column "a" of type jsonb is not supported
create table u (a text collate "en_US") --> ERROR 0A000 the collation "en_US" is not supported
create table u (a inet) --> ERROR 0A000 type inet is not supported
create table u (a int unique deferrable) --> ERROR 0A000 DEFERRABLE in a table definition is not supported
create table u (a int, check (a > 0) not enforced) --> ERROR 0A000 NOT ENFORCED is not supported
create table u (a int, foreign key (a) references t not enforced) --> ERROR 0A000 NOT ENFORCED is not supported
create table u (a int generated always as (1) stored) --> ERROR 0A000 GENERATED in a table definition is not supported
create table u (a int) partition by range (a) --> ERROR 0A000 PARTITION BY is not supported
create table u (a int) with (autovacuum_enabled = off) --> ERROR 0A000 storage option AUTOVACUUM_ENABLED is not supported
create temp table u (a int) on commit drop --> ERROR 0A000 ON COMMIT is not supported
create index on t (v) where timestamptz '2000-01-01' + v * interval '1 day' is null --> ERROR 0A000 an index predicate that computes with a timestamptz is not supported
create index on t ((v + 1)) --> ERROR 0A000 an index on an expression is not supported
create index on t (v nulls first) --> ERROR 0A000 NULLS FIRST or NULLS LAST in an index is not supported
create index concurrently on t (v) --> ERROR 0A000 CONCURRENTLY is not supported
create index on t using hash (v) --> ERROR 0A000 the index method hash is not supported
create view u as select * from t with check option --> ERROR 0A000 WITH CHECK OPTION in CREATE VIEW is not supported
alter table t alter v type bigint --> ERROR 0A000 ALTER TABLE ALTER COLUMN TYPE is not supported
alter table t enable row level security --> ERROR 0A000 ALTER TABLE ENABLE ROW SECURITY is not supported
create user ann password 'x' --> ERROR 0A000 CREATE ROLE option PASSWORD is not supported
grant select (v) on t to public --> ERROR 0A000 a privilege on columns is not supported
grant select on t to postgres with grant option --> ERROR 0A000 GRANT OPTION in GRANT is not supported
create function f() returns int language sql as 'select 1' --> ERROR 0A000 CREATE FUNCTION of anything but a trigger function is not supported
create function f() returns trigger language plpgsql security definer as 'begin return new; end' --> ERROR 0A000 CREATE FUNCTION option SECURITY is not supported
create function f() returns trigger language plpgsql as 'declare x int; begin return new; end' --> ERROR 0A000 DECLARE at this point of a PL/pgSQL function is not supported
create function f() returns trigger language plpgsql as 'begin delete from t; return new; end' --> CREATE FUNCTION
create trigger g after update of v on t for each row execute function f() --> ERROR 0A000 UPDATE OF in a trigger is not supported
create trigger g after update on t for each row when (new.v > 0) execute function f() --> ERROR 0A000 WHEN in CREATE TRIGGER is not supported
create trigger g after update on t execute function f() --> ERROR 0A000 a trigger FOR EACH STATEMENT is not supported
create trigger g before update on t for each row execute function f(); update t set v = 2 --> ERROR 0A000 a BEFORE UPDATE trigger that updates or deletes rows of its own table is not supported
select now() at time zone 'JST' --> ERROR 0A000 the time zone "JST" is not supported
set timezone = 'CET-1CEST,M3.5.0,M10.5.0/3' --> ERROR 22023 invalid value for parameter "TimeZone": "CET-1CEST,M3.5.0,M10.5.0/3"
set work_mem = '1GB' --> ERROR 0A000 the configuration parameter "work_mem" is not supported
listen x --> ERROR 0A000 LISTEN is not supported
commit and chain --> ERROR 0A000 AND CHAIN is not supported
begin isolation level serializable, read only, deferrable --> ERROR 0A000 transaction option TRANSACTION_DEFERRABLE is not supported
rollback --> ROLLBACK

-- Limits.
select repeat('x', 100000000) --> ERROR 54000 a value of 100000000 bytes exceeds the limit of 16777216
create table u (s text); insert into u values (repeat('x', 9000)) --> ERROR 54000 value of column "s" has 9000 bytes, but a row must fit in a page of 8 KiB
create or replace view w as select * from w; select * from w --> ERROR 54001 statement uses more than 1000 relations, counting those in views

-- An old snapshot cannot read a table that was copied since.
a: begin isolation level repeatable read; select 1 --> (1)
alter table t add column n int --> ALTER TABLE
a: select * from t --> ERROR 40001 could not serialize access due to concurrent DDL on table "t"
create table plain (id serial primary key); create view shown as select * from plain --> CREATE VIEW
alter table shown rename to other --> ERROR 0A000 renaming a view, sequence or index, or one of its columns, is not supported
alter table shown rename id to other --> ERROR 0A000 renaming a view, sequence or index, or one of its columns, is not supported
alter view shown rename to other --> ERROR 0A000 RENAME of a VIEW is not supported
alter table shown alter id set default 1 --> ERROR 0A000 this ALTER TABLE on a view, sequence or index is not supported
alter table plain_id_seq rename to other --> ERROR 0A000 renaming a view, sequence or index, or one of its columns, is not supported
alter table plain_pkey rename to other --> ERROR 0A000 renaming a view, sequence or index, or one of its columns, is not supported
create function whole() returns trigger language plpgsql as 'begin if row(new.*) is distinct from row(old.*) then return new; end if; return null; end' --> CREATE FUNCTION
create trigger whole before insert on plain for each row execute function whole(); insert into plain default values --> ERROR 0A000 a whole-row reference is not supported
create or replace function whole() returns trigger language plpgsql as 'begin if old is null then return new; end if; return null; end' --> CREATE FUNCTION
create trigger whole before insert on plain for each row execute function whole(); insert into plain default values --> ERROR 0A000 a whole-row reference is not supported
create trigger whole before update on plain for each row when (old is distinct from new) execute function whole() --> ERROR 0A000 WHEN in CREATE TRIGGER is not supported
