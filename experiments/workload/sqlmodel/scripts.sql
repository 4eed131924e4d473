-- Short sessions for the parts of SQL that the model lacks. A blank line ends a session. A session
-- commits nothing, or only temporary tables. The results are PostgreSQL's, unless it is marked "tornpage only".

select '1975/3/9'::timestamp, '19750309'::date, 'March 9, 1975'::date, '1975-03-09 08:15 PM'::timestamp, '2024-02-29T23:30:00.1234567-02'::timestamptz --> (1975-03-09 00:00:00,1975-03-09,1975-03-09,1975-03-09 20:15:00,2024-03-01 01:30:00.123457+00)
select date '2024-02-28' + 2, date '2024-03-01' - 1, date '2024-03-01' - date '2023-03-01', '1969-12-31 23:00'::timestamp::date, date '2000-01-01' < timestamp '2000-01-01 00:00:01' --> (2024-03-01,2024-02-29,366,1969-12-31,t)
select '2024-01-01 10:00:00.5'::timestamp(0), timestamp '2024-01-01 10:00' at time zone 'UTC', timezone('utc', timestamptz '2024-01-01 10:00+01'), date '2024-01-01'::timestamptz --> (2024-01-01 10:00:01,2024-01-01 10:00:00+00,2024-01-01 09:00:00,2024-01-01 00:00:00+00)
select now() = current_timestamp, current_date = now()::date, clock_timestamp() >= now(), current_timestamp(0) = now()::timestamptz(0), localtimestamp = now()::timestamp --> (t,t,t,t,t)
select '2023-02-29'::date --> ERROR 22008
select 'soon'::timestamp --> ERROR 22007
select '1975-03-09 13:15+16'::timestamptz --> ERROR 22009

select 1 / 3.0, 1e3, 2.5::int, 2.5::float8::int, 10 % 3.3, 1.50 * 2.0, 7.25 - 8, -(1.5), abs(-1.25), round(1.255, 2), trunc(-1.259, 2), mod(7, 3), 1.5::numeric(3,0) --> (0.33333333333333333333,1000,3,2,0.1,3.000,-0.75,-1.5,1.25,1.26,-1.25,1,2)
select 1e15::float8, 0.00001::float8, 'nan'::float8 > 'inf', 0.1::float8 + 0.2, 1::float8 / 4 - 2 * 3::float8, floor(-1.5::float8), ceil(1.2::float8), round(2.5::float8), abs(-2::float8) --> (1e+15,1e-05,t,0.30000000000000004,-5.75,-2,2,2,2)
select 0.1::real::float8, 0.1::real + 0.2::real, 1234567.89::real::numeric, 16777217::real, -(0.1::real), 1.5::float8::numeric, 1.5::real, 3::bigint::smallint, 1::boolean, ' yes '::boolean --> (0.10000000149011612,0.3,1234570,1.6777216e+07,-0.1,1.5,1.5,3,t,t)
select sum(x), avg(x), sum(x::float8), avg(x::real), sum(x::real), min(x), sum(x::bigint) from (values (1.5), (2), (null)) v (x) --> (3.5,1.7500000000000000,3.5,1.75,3.5,1.5,4)
select 2147483647 + 1 --> ERROR 22003
select 9223372036854775807 * 2 --> ERROR 22003
select 40000::smallint --> ERROR 22003
select 1.0 / 0 --> ERROR 22012
select 1::float8 / 0 --> ERROR 22012
select 1e308::float8 * 10 --> ERROR 22003
select '1e39'::real --> ERROR 22003
select 1000::numeric(3,1) --> ERROR 22003
select 'x'::int --> ERROR 22P02
select 'x'::numeric --> ERROR 22P02
select 'maybe'::boolean --> ERROR 22P02
select 0x1F --> ERROR 42601

select ' {"b": 1,"a":[1e2, 1.50], "b":2} '::json, ' {"bb": 1,"c":[1e2, 1.50, -0, {}, []], "bb":{"x":null,"":true}} '::jsonb, '"\u00e9\ud83d\ude00\/\n\u0001\"\\"'::jsonb, '[1,2]'::json::jsonb::json::text --> ( {"b": 1,"a":[1e2, 1.50], "b":2} ,{"c": [100, 1.50, 0, {}, []], "bb": {"": true, "x": null}},"é😀/\n\u0001\"\\",[1, 2])
select 'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'::uuid, '{a0eebc999c0b4ef8bb6d6bb9bd380a11}'::uuid::text, gen_random_uuid() <> gen_random_uuid(), random() < 1 --> (a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11,a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11,t,t)
select md5('\x01'::bytea), substring('\xc3a903'::bytea from 2), position('\x02'::bytea in '\xc3a902'::bytea), 'a\001\\'::bytea || 'b', length('\x0102'::bytea) --> (55a54008ad1ba589aa210d2629c1df41,\xa903,3,\x61015c62,2)
select 'ab'::char(4) || '.', 'abcdef'::varchar(3), 'ab  '::char(3) = 'ab', 'a%' like 'a\%', 'ab' not like 'a', 'ab' like any (array['x', 'a%']), true::text, strpos('abc', 'c'), E'a\tb' = 'a' || E'\011b' --> (ab.,abc,t,t,t,t,true,3,t)
select 1 = any ('{ 1 , NULL }'), 3 = any ('{}'), 1 = any (null), 1 = all (array[]::int[]), 2 = any ('{1.6}'::numeric[]::int[]), 1 not in (2, null), 2 not between 1 and 3, null is not distinct from null --> (t,f,NULL,t,t,NULL,f,t)
select '{"a":}'::jsonb --> ERROR 22P02
select '"\u0000"'::jsonb --> ERROR 22P05
select '1'::json = '1'::json --> ERROR 42883
select 'a0eebc99'::uuid --> ERROR 22P02
select '\x1'::bytea --> ERROR 22023
select 1 = any ('{1,}') --> ERROR 22P02

select * from generate_series(5, 1, -2) --> (5) (3) (1)
select a.*, k from (values (1, 'x'), (2, 'y')) a (k, p) join (values (2.0, 'z')) b (k, q) using (k) --> (2,y,2.0)
select * from (values (1), (2)) a (k) right join (values (2), (3)) b (k) using (k) order by k --> (2) (3)
select x % 2 as parity, count(*) from generate_series(1, 5) x, generate_series(1, 2) y group by parity order by count(*) desc --> (1,6) (0,4)
select x / 2 + 1 from generate_series(1, 5) x group by x / 2 order by -(x / 2) --> (3) (2) (1)
values (2, 'b'), (1, null) --> (2,b) (1,NULL)
select (select x from generate_series(1, 2) x) --> ERROR 21000
select x, count(*) from generate_series(1, 2) x --> ERROR 42803
select x from generate_series(1, 2) x order by 2 --> ERROR 42P10
select k from (select 1 as k) a, (select 2 as k) b --> ERROR 42702
select 1 where count(*) > 0 --> ERROR 42803
select 1 limit -1 --> ERROR 2201W
select 1 where 1 --> ERROR 42804
select length(1) --> ERROR 42883
select 1 + 'a'::text --> ERROR 42883
select nothing --> ERROR 42703
select $1 --> ERROR 42P02
selec 1 --> ERROR 42601

select current_user, session_user, current_schema, current_database(), current_setting('application_name'), version() like 'PostgreSQL%', pg_is_in_recovery() --> (postgres,postgres,public,postgres,sqlgen,t,f)
set statement_timeout = '2.5min'; show statement_timeout --> (150s)
set client_encoding = 'utf-8'; set datestyle = iso, mdy; set intervalstyle = 'ISO_8601'; set time zone 'UTC'; set extra_float_digits = 3; show datestyle --> (ISO, MDY)
set client_min_messages = 'WARNING'; set row_security = off; set lock_timeout = '0ms'; set synchronous_commit = 'True'; show synchronous_commit --> (on)
begin; set application_name = 'x'; savepoint p; select set_config('application_name', 'y', true) --> (y)
rollback to p; show application_name --> (x)
rollback; show application_name --> (sqlgen)
set session characteristics as transaction isolation level read uncommitted; commit; show transaction isolation level --> (read uncommitted)
begin; select 1; set transaction isolation level read committed --> ERROR 25001
commit --> ROLLBACK
reset all; show statement_timeout --> (0)
set statement_timeout = '1h30min' --> ERROR 22023
set row_security = maybe --> ERROR 22023
select set_config('server_version', '1', false) --> ERROR 55P02
savepoint p --> ERROR 25P01
deallocate nothing --> ERROR 26000
deallocate all; close all; unlisten * --> UNLISTEN
set statement_timeout = 5 --> SET
select pg_sleep(1) --> ERROR 57014

create temp table scratch (id serial primary key, note text default 'none', document jsonb) --> CREATE TABLE
insert into scratch default values; insert into scratch (document) values ('{"b":1,"a":2}') returning * --> (2,none,{"a": 2, "b": 1})
create unique index on scratch (note) --> ERROR 23505
create index by_note on scratch (note desc) with (fillfactor = 50) --> CREATE INDEX
select id from scratch where note = 'none' order by id --> (1) (2)
analyze scratch --> ANALYZE
discard all --> DISCARD ALL
table scratch --> ERROR 42P01

create temp table scratch (id int unique); insert into scratch select * from generate_series(1, 3) --> INSERT 0 3
select count(*) from pg_temp.scratch --> (3)

begin; create sequence s start 1000 increment 10; select nextval('s'), nextval('s'::regclass), currval('s'), lastval() --> (1000,1010,1010,1010)
select setval('s', 43), nextval('s'), setval('s', 7, false), nextval('public.' || 's') --> (43,53,7,7)
select setval('s', 0) --> ERROR 22003
alter sequence s restart with 50 increment 3; select nextval('s'), nextval('s') --> (50,53)
alter sequence s maxvalue 56 restart with 56; select nextval('s') --> ERROR 22023
select nextval('s') --> (56)
create sequence down as smallint increment -2 maxvalue 5 minvalue 0 cache 1 cycle; select nextval('down') from generate_series(1, 4) --> (5) (3) (1) (5)
create sequence bad increment 0 --> ERROR 22023
create sequence if not exists s; drop sequence s, down --> DROP SEQUENCE
select nextval('s') --> ERROR 42P01

begin; create table s (a int generated always as identity (start with 5 increment by 2), b serial, v int) --> CREATE TABLE
insert into s (v) values (1), (2) returning * --> (5,1,1) (7,2,2)
insert into s values (1, 1, 1) --> ERROR 428C9
insert into s overriding system value values (1, default, 3) returning * --> (1,3,3)
select pg_get_serial_sequence('s', 'b'), currval('s_b_seq') --> (public.s_b_seq,3)
drop sequence s_b_seq --> ERROR 2BP01
truncate s restart identity; alter table s alter a drop identity; alter table s alter a add generated by default as identity (start 100); insert into s default values returning * --> (100,1,NULL)
alter table s drop b; select nextval('s_b_seq') --> ERROR 42P01

begin; create table s (id int not null, up int, v int); create sequence s_ids owned by s.id; alter table only s alter id set default nextval('s_ids'::regclass) --> ALTER TABLE
insert into s (up, v) values (7, 0), (null, 1) returning id --> (1) (2)
alter table s add primary key (id); alter table s add check (s.v > 0) not valid; alter table s add foreign key (up) references s on update cascade not valid --> ALTER TABLE
insert into s (v) values (0) --> ERROR 23514
alter table s rename id to key; alter table s rename to renamed; update renamed set key = 9, up = 9 where v = 1 returning * --> (9,9,1)
alter table renamed alter key drop not null --> ERROR 42P16
alter table renamed drop constraint s_pkey --> ERROR 2BP01
alter table renamed drop key cascade; select * from renamed order by v --> (7,0) (9,1)
drop table renamed; select nextval('s_ids') --> ERROR 42P01

begin; create type size as enum ('small', 'large'); create table s (size size default 'small' check (size <> 'large'::size), n int); insert into s (n) values (1) --> INSERT 0 1
insert into s values ('huge') --> ERROR 22P02
create view sized as select n, size::text as label from s where size < 'large'; create view above as select * from sized; table above --> (1,small)
create or replace view above as select 'x' as other --> ERROR 42P16
drop view sized --> ERROR 2BP01
alter type size add value 'medium' before 'large'; alter type size add value if not exists 'small'; alter type size add value 'huge' --> ALTER TYPE
alter type size add value 'small' --> ERROR 42710
drop type size --> ERROR 2BP01
drop view sized cascade; drop type size cascade; table s --> (1)

begin; create user ann; create schema hidden; create table hidden.s (id int, secret int); insert into hidden.s values (1, 42); create view hidden.v as select id from hidden.s --> CREATE VIEW
set local role ann; table hidden.v --> ERROR 42501
grant usage on schema hidden to ann; grant select on hidden.v to public; grant update, insert on all tables in schema hidden to ann; set local session authorization ann; table hidden.v --> (1)
update hidden.s set secret = 1 --> UPDATE 1
update hidden.s set secret = secret + 1 --> ERROR 42501
drop table hidden.s --> ERROR 42501
create user bob superuser --> ERROR 42501
reset session authorization --> RESET
drop user ann --> ERROR 2BP01
alter table hidden.s owner to ann; alter view hidden.v owner to ann; alter schema hidden owner to ann; revoke all on hidden.v from public --> REVOKE
drop schema hidden --> ERROR 2BP01
drop schema hidden cascade; drop user ann --> DROP ROLE

begin; create table s (id int primary key, note text collate "C"); comment on table s is 'text'; comment on column s.note is 'text' --> COMMENT
create function note() returns trigger language plpgsql as $$begin perform 1 from s where id < new.id; if found then raise notice 'id %', new.id; else null; end if; new.note = concat(found, tg_when, tg_table_name); return new; end$$ --> CREATE FUNCTION
create trigger note before insert on s for each row execute procedure note(); insert into s values (1), (2) returning * --> (1,fBEFOREs) (2,tBEFOREs)
create or replace function note() returns trigger language plpgsql as 'begin null; end'; insert into s values (3) --> ERROR 2F005
drop function note --> ERROR 2BP01
drop function note() cascade; insert into s values (1, 'x') on conflict on constraint s_pkey do update set note = excluded.note returning * --> (1,x)
create table if not exists s (a int); drop table if exists nothing; alter table if exists nothing add a int --> ALTER TABLE
drop index s_pkey --> ERROR 2BP01
create table u (a int, a int) --> ERROR 42701
create table u (a int references s (note)) --> ERROR 42830
create table u (a int check (b > 0)) --> ERROR 42703
comment on column s.nothing is 'text' --> ERROR 42703

begin; create table s (code char(4) primary key); create table u (code text references s on delete cascade); insert into s values ('eu'); insert into u values ('eu  '), ('eu') --> INSERT 0 2
truncate s --> ERROR 0A000
drop table s --> ERROR 2BP01
delete from s; table u --> SELECT 0
SELECT relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE pg_catalog.pg_table_is_visible(c.oid) AND relname = 'u' --> (u)
SELECT relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE relkind = 'S' AND n.nspname = 'public' AND relname = 'u' --> SELECT 0
SELECT EXISTS (SELECT * FROM pg_catalog.pg_type t WHERE t.typname = 'nothing' AND pg_type_is_visible(t.oid)) --> (f)
SELECT t.oid, typarray FROM pg_type t JOIN pg_namespace ns ON typnamespace = ns.oid WHERE typname = 'hstore' --> SELECT 0
drop table s cascade; insert into u values ('us') --> INSERT 0 1

-- tornpage only
begin; create table s (id int primary key, a int, b int); create index s_ab on s (a, b desc) --> CREATE INDEX
explain select * from s where id in (1, 2, 3) --> (Index Scan using s_pkey on s (3 ranges))
explain select * from s where a = 1 order by b limit 1 --> (Limit) (  ->  Index Scan Backward using s_ab on s)
explain (costs off) delete from s where id = (select max(a) from s) --> (Delete on s) (  ->  Index Scan using s_pkey on s) (  ->  SubPlan) (        ->  Aggregate) (              ->  Seq Scan on s)
select uuidv7() < uuidv7(), substr(uuidv7()::text, 15, 1) --> (t,7)
select rank() over () from s --> ERROR 0A000
with recursive w as (select 1) select * from w --> ERROR 0A000
update s set (a, b) = (1, 2) --> ERROR 0A000
create index on s ((a + 1)) --> ERROR 0A000
create domain positive as int --> ERROR 0A000
select count(*) from pg_catalog.pg_class --> ERROR 0A000

-- tornpage only
begin; set check_function_bodies = false; create extension if not exists pgcrypto --> CREATE EXTENSION
create unlogged table s (id int, expires timestamptz default to_timestamp(0)) with (fillfactor = 80, autovacuum_enabled = off) --> CREATE TABLE
alter table s owner to nobody; grant select (id) on s to nobody; alter table s alter id set statistics 5; create domain positive as int --> CREATE DOMAIN
create function f(a int) returns int language sql as 'select 1'; alter function f(a int) owner to nobody; create index on s (expires desc nulls last) --> CREATE INDEX
create view ranked as select rank() over (order by id) from s --> CREATE VIEW
create function g() returns trigger language plpgsql as 'declare x int; begin return new; end' --> CREATE FUNCTION
insert into s values (1, null) --> INSERT 0 1
insert into s values (2) --> ERROR 0A000
table ranked --> ERROR 0A000
create trigger g before insert on s for each row execute function g() --> ERROR 0A000
