create table t (id int primary key, s text, b bytea) --> CREATE TABLE

-- COPY.
copy t from stdin <<< "1\ta\\tb\\\\\\101\\x41\t\\\\x00ff\n2\t\\N\t\n\\.\n" --> COPY 2
copy t (s, id) from stdin (format csv, header) <<< "s,id\r\n\"a,\"\"b\"\"\nc\",3\r\n,4\r\n\"\",5" --> COPY 3
copy t (id, s) from stdin delimiter ';' null 'nil' csv quote '''' escape '\' <<< "6;'it\\'s'\n7;nil\n" --> COPY 2
copy t (id, s) from stdin binary <<< "PGCOPY\n\xff\r\n\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00\x04\x00\x00\x00\x08\xff\xff\xff\xff\xff\xff" --> COPY 1
copy t from stdin <<< "9\n" --> ERROR 22P04
copy t (id) from stdin <<< "9\t9\n" --> ERROR 22P04
copy t (id) from stdin <<< "9\nx\n" --> ERROR 22P02
copy t (id) from stdin <<< "9\n1\n" --> ERROR 23505
copy t (id, s) from stdin <<< "9\t\xff\n" --> ERROR 22021
copy t (id, s) from stdin csv <<< "9,\"open\n" --> ERROR 22P04
copy t from stdin binary <<< "not the signature of a file" --> ERROR 22P04
select * from t order by id --> (1,a\tb\\AA,\\x00ff) (2,NULL,\\x) (3,a,\"b\"\nc,NULL) (4,NULL,NULL) (5,,NULL) (6,it's,NULL) (7,NULL,NULL) (8,NULL,NULL)

-- Transactions and settings.
begin read only; delete from t --> ERROR 25006
select 1 --> ERROR 25P02
commit --> ROLLBACK
savepoint p --> ERROR 25P01
begin; savepoint p; delete from t where id = 1; savepoint p; delete from t; rollback to p; release p; select count(*) from t --> (7)
rollback to q --> ERROR 3B001
rollback to p; select count(*) from t --> (8)
set transaction isolation level repeatable read --> ERROR 25001
rollback --> ROLLBACK
delete from t where id = 1; commit; delete from t; select 1 / 0 --> ERROR 22012
select count(*) from t --> (7)
begin; set application_name = 'x'; rollback; show application_name --> ()
set session characteristics as transaction isolation level repeatable read --> SET
show transaction isolation level --> (repeatable read)
reset all --> RESET
b: set statement_timeout = 20 --> SET
b: select pg_sleep(60) --> ERROR 57014

-- Scans of many parts, and statements that must not see their own rows.
truncate t; insert into t select g, repeat('x', g % 500) from generate_series(1, 700) g --> INSERT 0 700
insert into t select id + 700, s from t --> INSERT 0 700
update t set id = id + 5000 where id > 100 --> UPDATE 1300
create index on t (s) --> CREATE INDEX
select count(*), sum(id), count(distinct s) from t where s >= repeat('x', 450) or s = repeat('x', 400) --> (102,593950,51)
select id from t order by id desc limit 2 offset 1000 --> (5400) (5399)
update t set id = id + 2147483647 where id = 1 --> ERROR 22003
update t set id = null where id = 1 --> ERROR 23502
update t set id = null where id = 0 --> UPDATE 0

-- Expressions and their errors.
select '2024-02-29 23:30:00.1234567-02'::timestamptz, date '2024-02-28' + 2, '1969-12-31T23:00'::timestamp::date --> (2024-03-01 01:30:00.123457+00,2024-03-01,1969-12-31)
select '2023-02-29'::date --> ERROR 22008
select 'soon'::timestamp --> ERROR 22007
select 1e15::float8, 0.00001::float8, 'nan'::float8 > 'inf', 1 / 3.0, 1e3, 2.5::int, 2.5::float8::int --> (1e+15,1e-05,t,0.33333333333333333333,1000,3,2)
select md5('a'), position('b' in 'abc'), substring('héllo' from 2 for 3), trim(leading 'x' from 'xxa'), 'a\001'::bytea || 'b' --> (0cc175b9c0f1b6a831c399e269772661,2,éll,a,\\x610162)
select * from (values (1, 'a'), (2.5, null)) v (x, y) --> (1,a) (2.5,NULL)
select * from generate_series(5, 1, -2) --> (5) (3) (1)
select count(*) from generate_series(1, 200) where (random() < 0.5)::int in (0, 1) --> (200)
select ((((((((((((((((((((((((1 + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) + 1) --> (25)
select id from t a, t b --> ERROR 42702
select t.id from t a --> ERROR 42P01
select from t, t --> ERROR 42712
select 1 from t where count(*) > 0 --> ERROR 42803
select max(count(*)) from t --> ERROR 42803
select id from t order by 2 --> ERROR 42P10
select 1 limit -1 --> ERROR 2201W
select 1 where 1 --> ERROR 42804
select $1 --> ERROR 42P02
select length(1) --> ERROR 42883
insert into t (id) values (1, 2) --> ERROR 42601
update t set s = 'a', s = 'b' --> ERROR 42601
selec 1 --> ERROR 42601
select 'x'::char(3)::bytea --> (\\x782020)
select '3e-500'::float8 --> ERROR 22003
select '0e-500'::float8 --> (0)

-- IN with a subquery searches an index for each distinct value.
create table wanted (id smallint primary key, c char(3) unique, n numeric(4,1) unique, d date unique) --> CREATE TABLE
insert into wanted values (1, 'a', 1.5, '2000-01-01'), (2, 'b', 2, '2000-01-02'), (3, null, null, null) --> INSERT 0 3
select id from wanted where id in (values (2), (null), (2), (3000000000), (1)) order by id --> (1) (2)
select id from wanted where c in (select 'a  '::char(5)) --> (1)
select id from wanted where n in (values (1.50), (1.54), (2), (1e9)) order by id --> (1) (2)
select id from wanted where d in (values (timestamp '2000-01-01'), (timestamp '2000-01-02 01:00')) --> (1)
select id from wanted where id in (select 1 where false) --> SELECT 0
select id from wanted where id not in (select 1) order by id --> (2) (3)
update wanted set id = id + 10 where id in (select id from wanted where id < 3) --> UPDATE 2
