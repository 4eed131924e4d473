-- Dates in other layouts than ISO 8601.
select '1975/3/9'::timestamp, '19750309'::date, 'March 9, 1975'::date, '9 mar 1975'::date, '3/9/1975 8:15'::timestamp --> (1975-03-09 00:00:00,1975-03-09,1975-03-09,1975-03-09,1975-03-09 08:15:00)
select '1975-03-09 08:15 PM'::timestamp, '1975-03-09 12:15am'::timestamp, '19750309T12:15:01.5 pm+02'::timestamptz --> (1975-03-09 20:15:00,1975-03-09 00:15:00,1975-03-09 10:15:01.5+00)
select '1975-03-09 13:15 PM'::timestamp --> ERROR 22008
select '1975-03-09 13:15+16'::timestamptz --> ERROR 22009
select 'soon'::date --> ERROR 22007
select '12'::date --> ERROR 22007

-- A foreign key compares in the type of the parent.
create table region (code char(4) primary key); create table office (code text references region); insert into region values ('eu') --> INSERT 0 1
insert into office values ('eu  '), ('eu') --> INSERT 0 2
insert into office values ('us ') --> ERROR 23503
delete from office where code = 'eu'; delete from region --> ERROR 23503
create table depot (code varchar(9)); insert into depot values ('eu     '); alter table depot add foreign key (code) references region on update cascade on delete cascade --> ALTER TABLE
delete from office; update region set code = 'us'; select code || '.' from depot --> (us.)
delete from region; select count(*) from depot --> (0)
create table label (name varchar(4) primary key); create table tag (name char(4) references label); insert into label values ('a '), ('b') --> INSERT 0 2
insert into tag values ('a') --> ERROR 23503
insert into tag values ('b') --> INSERT 0 1
create table day (d date primary key); create table shift (at timestamp references day); insert into day values ('2020-01-01'); insert into shift values ('2020-01-01') --> INSERT 0 1
insert into shift values ('2020-01-01 01:00') --> ERROR 23503
delete from day --> ERROR 23503

-- Functions of bytea.
select md5('\x01'::bytea), substring('\xc3a903'::bytea from 2), substr('\xc3a903'::bytea, 0, 2), substr('\x01'::bytea, 9), position('\x02'::bytea in '\xc3a902'::bytea) --> (55a54008ad1ba589aa210d2629c1df41,\\xa903,\\xc3,\\x,3)
select strpos('\x01'::bytea, '\x01'::bytea) --> ERROR 42883
select char_length('\x01'::bytea) --> ERROR 42883
select substring('abcd', '2', 2), current_setting('bytea_output', true) --> (bc,hex)

-- Numbers.
select 0x1F --> ERROR 42601
select 0b101 --> ERROR 42601
select 0o17 --> ERROR 42601
select 1_000.5 --> ERROR 42601
select '0x1F' as a0_b -- 1_0 --> (0x1F)
select 1e-600 * 1e-600 > 0, 3e-700 * 2e-700 * 1e700 * 1e700 = 6, length(round(1e-1500, 1600)::text), 1e-9000 * 1e-7383 > 0, -1e-9000 * 1e-7383 < 0, 1e-9000 * 1e-7383 < 1e-9000 * 1e-7382 --> (t,t,1602,t,t,t)
select 1e-9000 * 1e-9000 = 0, 1e-1200 / 1 = 0, 1e-1200 + 1 > 1, 1e-1200 % 3 > 0 --> (t,t,t,t)
create table tiny (n numeric); insert into tiny values (1e-1800); select n * 1e900 * 1e900 = 1, length(n::text) from tiny --> (t,1802)

-- Names of system columns.
create table bounds (xmin int, xmax int) --> ERROR 42701
alter table tiny add ctid int --> ERROR 42701
alter table tiny rename n to tableoid --> ERROR 42701
create view bounds as select 1 as xmin --> CREATE VIEW

-- Variables of triggers.
create table counter (n int); create table event (n int, note text) --> CREATE TABLE
create function bump() returns trigger language plpgsql as $$begin if found then raise 'too early'; end if; update counter set n = n + 1; if not found then insert into counter values (1); end if; perform 1 where new.n = 2; new.note := concat(found, tg_when, tg_level, tg_table_schema, tg_relname, tg_nargs); return new; end$$ --> CREATE FUNCTION
create trigger bump before insert on event for each row execute function bump(); insert into event values (1), (2) returning note --> (fBEFOREROWpublicevent0) (tBEFOREROWpublicevent0)
select n from counter --> (2)

-- The merged column of USING.
create table whole (k int); create table exact (k numeric); create table fixed (k numeric(5,1)); insert into whole values (7); insert into exact values (7.00); insert into fixed values (7) --> INSERT 0 1
select k from whole join exact using (k) --> (7.00)
select k from exact join whole using (k) --> (7.00)
select k from fixed join exact using (k) --> (7.00)
select k from whole join fixed using (k) --> (7)
select k from whole left join exact using (k) --> (7)
select k from exact right join whole using (k) --> (7)
select k::numeric(5,1), fixed.k from fixed join exact using (k) where k = 7 --> (7.0,7.0)
select k, count(*) from exact a join exact b using (k) group by a.k --> (7.00,1)

-- A view that groups by a primary key depends on it.
create table person (id int primary key, name text); insert into person values (1, 'ann') --> INSERT 0 1
create view named as select id, name from person group by id; create view above as select p.name from named, person p; create view plain as select name from person --> CREATE VIEW
alter table person drop constraint person_pkey --> ERROR 2BP01
select * from named --> (1,ann)
alter table person drop constraint person_pkey cascade; select * from plain --> (ann)
select * from above --> ERROR 42P01

-- Stored expressions keep the parentheses around their operands.
create table flags (a boolean, b boolean, check ((a is null) is not unknown), check ((a or b) is not null)); insert into flags values (true, null), (false, false) --> INSERT 0 2
insert into flags values (null, false) --> ERROR 23514
create view grouped as select (a or b) is null as c1, (not a) is null as c2, (a and b) in (false) as c3, (a or b) = any ('{f}') as c4, (a or b) between false and (a and b) as c5, (a or b) in (select false) as c6 from flags --> CREATE VIEW
select * from grouped order by c4 --> (f,f,NULL,f,NULL,f) (f,f,t,t,t,t)
create table zoned (t timestamptz, check (t between (timestamp '2024-01-01' at time zone 'UTC') and '2025-01-01')); insert into zoned values ('2024-06-01') --> INSERT 0 1
insert into zoned values ('2023-06-01') --> ERROR 23514
create view in_utc as select t at time zone ('U' || 'TC') as utc from zoned; select * from in_utc --> (2024-06-01 00:00:00)
