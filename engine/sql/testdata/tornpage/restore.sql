-- Outside a dump, only comments and extensions are accepted without effect.
create table t (id int primary key, v int); comment on table t is 'text'; create extension if not exists pgcrypto --> CREATE EXTENSION
create domain positive as int --> ERROR 0A000 CREATE DOMAIN is not supported
alter table t owner to app --> ERROR 42704 role "app" does not exist

-- A dump may also have other statements that cannot affect storage.
set check_function_bodies = false --> SET
alter table t owner to app; grant select (v) on t to app; alter default privileges grant select on tables to app; create schema public --> CREATE SCHEMA
alter table t alter v set statistics 5; alter table t cluster on t_pkey; create statistics s on id, v from t; alter statistics s owner to app --> ALTER STATISTICS
create domain positive as int; create function f(a int) returns int language sql as 'select 1'; alter function f(a int) owner to app --> ALTER FUNCTION
drop statistics if exists s; drop procedure if exists p(); drop extension if exists pgcrypto --> DROP EXTENSION
select * from pg_catalog.pg_restore_relation_stats('version', '180000'::integer, 'relname', 't') --> (t)
create table u (a int) with (fillfactor = 80, autovacuum_enabled = off) --> CREATE TABLE
create view ranked as select rank() over (order by v) from t; create view top as select * from ranked; alter table ranked owner to postgres --> ALTER TABLE
create function g() returns trigger language plpgsql as 'declare x int; begin return new; end' --> CREATE FUNCTION
create table visits (id int, expires timestamptz default to_timestamp(0)); create index on visits (expires desc nulls last) --> CREATE INDEX

-- What was skipped cannot be used.
insert into visits values (1, null), (2, '2030-01-01'); select id from visits order by expires desc nulls last --> (2) (1)
insert into visits values (3) --> ERROR 0A000 the default of column "expires", to_timestamp(0), is not supported
table top --> ERROR 0A000 view "top" cannot be used: view "ranked" cannot be used: a window function (OVER) is not supported
select f(1) --> ERROR 0A000 the function f is not supported
create table w (a positive) --> ERROR 0A000 type positive is not supported
create trigger g before insert on t for each row execute function g() --> ERROR 0A000 function g() cannot be used: DECLARE at this point of a PL/pgSQL function is not supported
create or replace view ranked as select v from t; table ranked --> SELECT 0

-- What affects storage is still refused.
create index on t using hash (v) --> ERROR 0A000 the index method hash is not supported
alter table t alter v type bigint, alter v set statistics 5 --> ERROR 0A000 ALTER TABLE ALTER COLUMN TYPE is not supported
create materialized view m as select 1 --> ERROR 0A000 CREATE TABLE AS or CREATE MATERIALIZED VIEW is not supported
create view t as select rank() over () --> ERROR 42P07 relation "t" already exists

-- PostgreSQL 18 has UUIDs that ascend, and names for NOT NULL.
create table events (id uuid constraint id_given not null default uuidv7() primary key, n serial) --> CREATE TABLE
insert into events (n) select * from generate_series(1, 5000); select count(*) from events a join events b on b.n = a.n + 1 and a.id < b.id --> (4999)
select substr(id::text, 1, 8), substr(id::text, 15, 1), uuidv4() <> public.uuid_generate_v4() from events limit 1 --> (01b8dac5,7,t)

-- An array selects index ranges.
explain select from t where id = any ('{1,2}') --> (Index Scan using t_pkey on t)

-- Policies are not evaluated, so the roles that they apply to get no rows at all.
create user ann; create user keeper; create table docs (id int primary key, owner text); insert into docs values (1, 'ann'), (2, 'bob') --> INSERT 0 2
create table notes (doc int references docs); create view all_docs as table docs; alter view all_docs owner to app; alter table docs owner to keeper --> ALTER TABLE
create policy own on docs using (owner = current_user); alter table docs enable row level security; grant all on docs, all_docs, notes to ann --> GRANT
a: set role ann --> SET
a: table docs --> ERROR 42501 permission denied for table docs: it has row-level security, and policies are not supported
a: table all_docs --> ERROR 42501 permission denied for table docs: it has row-level security, and policies are not supported
a: select (select max(owner) from docs) --> ERROR 42501 permission denied for table docs: it has row-level security, and policies are not supported
a: update docs set id = id returning owner --> ERROR 42501 permission denied for table docs: it has row-level security, and policies are not supported
a: delete from docs --> ERROR 42501 permission denied for table docs: it has row-level security, and policies are not supported
a: insert into docs values (2, 'x') on conflict (id) do update set id = 2 returning owner --> ERROR 42501 permission denied for table docs: it has row-level security, and policies are not supported
a: copy docs from stdin <<< "3\tbob\n" --> ERROR 42501 permission denied for table docs: it has row-level security, and policies are not supported
a: insert into notes values (1) --> INSERT 0 1
k: set role keeper; select count(*) from docs --> (2)
alter table only docs force row level security; select count(*) from all_docs --> (2)
k: select count(*) from docs --> ERROR 42501 permission denied for table docs: it has row-level security, and policies are not supported
alter table docs disable row level security --> ALTER TABLE
a: select count(*) from docs --> (2)

-- A skipped REVOKE still removes what it can, and a skipped GRANT gives nothing.
revoke select, maintain on docs, missing from app, ann; grant select (id) on docs to ann --> GRANT
a: select id from docs --> ERROR 42501 permission denied for table docs
revoke all on all tables in schema public from app, ann --> REVOKE
a: table notes --> ERROR 42501 permission denied for table notes
