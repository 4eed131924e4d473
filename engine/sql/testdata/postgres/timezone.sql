-- Names and offsets.
set timezone = 'asia/tokyo'; select current_setting('TimeZone'), timestamptz '2024-01-01 00:00Z' --> (Asia/Tokyo,2024-01-01 09:00:00+09)
set timezone = 'GMT-09:00'; select current_setting('TimeZone'), timestamptz '2024-01-01 00:00Z' --> (GMT-09:00,2024-01-01 09:00:00+09)
set timezone = 'utc+3:30'; select current_setting('TimeZone'), timestamptz '2024-01-01 00:00Z' --> (UTC+3:30,2023-12-31 20:30:00-03:30)
set timezone = '+09:00'; select current_setting('TimeZone'), timestamptz '2024-01-01 00:00Z' --> (+09:00,2023-12-31 15:00:00-09)
set timezone = '+09'; select current_setting('TimeZone'), timestamptz '2024-01-01 00:00Z' --> (<+09>-09,2024-01-01 09:00:00+09)
set time zone -3.5; select current_setting('TimeZone'), timestamptz '2024-01-01 00:00Z' --> (<-03:30>+03:30,2023-12-31 20:30:00-03:30)
set time zone 5.123; select current_setting('TimeZone'), timestamptz '2024-01-01 00:00Z' --> (<+05:07:22>-05:07:22,2024-01-01 05:07:22+05:07:22)
set time zone 0; select current_setting('TimeZone'), timestamptz '2024-01-01 00:00Z' --> (<+00>-00,2024-01-01 00:00:00+00)
set time zone 'cet'; select current_setting('TimeZone'), timestamptz '2024-07-01 00:00Z' --> (CET,2024-07-01 02:00:00+02)
set time zone 168 --> ERROR 22023
set time zone 'NaN' --> ERROR 22023
set time zone 'Mars/Olympus' --> ERROR 22023
set time zone 'JST' --> ERROR 22023
set time zone '' --> ERROR 22023

-- Transactions.
set time zone 'Asia/Tokyo'; create table t (id int primary key, at timestamptz, local timestamp, day date) --> CREATE TABLE
begin; set local time zone 'Asia/Kolkata'; select timestamptz '2024-01-01 00:00Z' --> (2024-01-01 05:30:00+05:30)
savepoint s; select set_config('timezone', 'Pacific/Chatham', false); select timestamptz '2024-01-01 00:00Z' --> (2024-01-01 13:45:00+13:45)
rollback to s; select timestamptz '2024-01-01 00:00Z' --> (2024-01-01 05:30:00+05:30)
commit; select timestamptz '2024-01-01 00:00Z' --> (2024-01-01 09:00:00+09)
set time zone 'Europe/Paris'; select 1/0 --> ERROR 22012
select timestamptz '2024-01-01 00:00Z' --> (2024-01-01 09:00:00+09)
begin; reset timezone; select timestamptz '2024-01-01 00:00Z' --> (2024-01-01 00:00:00+00)
rollback; select timestamptz '2024-01-01 00:00Z' --> (2024-01-01 09:00:00+09)

-- Input, output and casts.
insert into t values (1, '2024-01-01 00:00', timestamptz '2024-01-01 00:00Z', timestamptz '2023-12-31 20:00Z') --> INSERT 0 1
copy t from stdin <<< "2\t2024-01-02\t2024-01-02 00:00+05\t2024-01-02\n" --> COPY 1
select * from t order by id --> (1,2024-01-01 00:00:00+09,2024-01-01 09:00:00,2024-01-01) (2,2024-01-02 00:00:00+09,2024-01-02 00:00:00,2024-01-02)
a: select * from t order by id --> (1,2023-12-31 15:00:00+00,2024-01-01 09:00:00,2024-01-01) (2,2024-01-01 15:00:00+00,2024-01-02 00:00:00,2024-01-02)
select at::date, at::timestamp, at::text, local::timestamptz, day::timestamptz, local::text::timestamptz, concat(at), at || '' from t where id = 1 --> (2024-01-01,2024-01-01 00:00:00,2024-01-01 00:00:00+09,2024-01-01 09:00:00+09,2024-01-01 00:00:00+09,2024-01-01 09:00:00+09,2024-01-01 00:00:00+09,2024-01-01 00:00:00+09)
select id from t where at = any ('{2024-01-02}') --> (2)
select at = day, at < local, at in (day, local), greatest(at, local), coalesce(day, at) from t order by id --> (t,t,t,2024-01-01 09:00:00+09,2024-01-01 00:00:00+09) (t,f,t,2024-01-02 00:00:00+09,2024-01-02 00:00:00+09)
select x.id, y.id from t x join t y on x.at = y.local --> (2,2)
select localtimestamp = now() at time zone 'Asia/Tokyo', current_date = (now() at time zone 'Asia/Tokyo')::date --> (t,t)
set time zone 30; select current_date > (now() at time zone 'UTC')::date --> (t)

-- AT TIME ZONE.
set time zone 'Asia/Tokyo'; select at at time zone 'America/New_York', local at time zone 'Europe/Berlin', day at time zone 'UTC' from t where id = 1 --> (2023-12-31 10:00:00,2024-01-01 17:00:00+09,2023-12-31 15:00:00)
select z, timestamptz '2024-07-01 00:00Z' at time zone z from (values ('CET'), ('Europe/Paris'), ('+09'), ('UTC'), ('z'), ('est')) v (z) --> (CET,2024-07-01 01:00:00) (Europe/Paris,2024-07-01 02:00:00) (+09,2024-06-30 15:00:00) (UTC,2024-07-01 00:00:00) (z,2024-07-01 00:00:00) (est,2024-06-30 19:00:00)

-- Clocks that change, and the ends of the range.
set time zone 'America/New_York'; select timestamptz '2024-03-10 01:59', timestamptz '2024-03-10 02:30', timestamptz '2024-03-10 03:00' --> (2024-03-10 01:59:00-05,2024-03-10 03:30:00-04,2024-03-10 03:00:00-04)
select timestamptz '2024-11-03 00:59', timestamptz '2024-11-03 01:00', timestamptz '2024-11-03 01:00-04', timestamptz '2024-11-03 02:00' --> (2024-11-03 00:59:00-04,2024-11-03 01:00:00-05,2024-11-03 01:00:00-04,2024-11-03 02:00:00-05)
select timestamptz '1800-01-01', timestamptz '2400-07-01', timestamptz '0001-01-01 00:00Z', timestamp '9999-12-31 23:59' > now() --> (1800-01-01 00:00:00-04:56:02,2400-07-01 00:00:00-04,0001-12-31 19:03:58-04:56:02 BC,t)
set time zone 'Pacific/Apia'; select timestamptz '2011-12-29 23:00', timestamptz '2011-12-30 12:00', timestamptz '2011-12-31 01:00' --> (2011-12-29 23:00:00-10,2011-12-31 12:00:00+14,2011-12-31 01:00:00+14)
set time zone 'Australia/Lord_Howe'; select timestamptz '2024-10-06 02:15', timestamptz '2024-04-07 01:45', timestamptz '9999-12-31 23:00Z' --> (2024-10-06 02:45:00+11,2024-04-07 01:45:00+10:30,10000-01-01 10:00:00+11)
set time zone 'America/Sao_Paulo'; select date '2018-11-04'::timestamptz --> (2018-11-04 01:00:00-02)

-- An index on local times finds the rows for an instant.
set time zone 'America/New_York'; create table clock (local timestamp primary key, day date); create index on clock (day) --> CREATE INDEX
insert into clock values ('2024-07-01 08:00', '2024-07-01'), ('2024-07-01 12:00', null) --> INSERT 0 2
select local from clock where local = timestamptz '2024-07-01 12:00Z' --> (2024-07-01 08:00:00)
select local from clock where local > timestamptz '2024-07-01 11:00Z' and local < timestamptz '2024-07-01 13:00Z' --> (2024-07-01 08:00:00)
select day from clock where day = timestamptz '2024-07-01 04:00Z' --> (2024-07-01)
select day from clock where day = timestamptz '2024-07-01 00:00Z' --> SELECT 0

-- A stored literal keeps the zone of its definition. A stored cast follows the session.
set time zone 'Asia/Tokyo'; create table s (id int, at timestamptz default '2024-01-01' check (at >= '2024-01-01'), day timestamptz default date '2024-01-01') --> CREATE TABLE
create view v as select timestamptz '2024-01-01' as at, timestamp '2024-01-01'::timestamptz as local --> CREATE VIEW
a: alter table s add utc timestamptz default '2024-01-01'; insert into s (id) values (1) returning * --> (1,2023-12-31 15:00:00+00,2024-01-01 00:00:00+00,2024-01-01 00:00:00+00)
a: select *, timestamptz '2024-01-01' from v --> (2023-12-31 15:00:00+00,2024-01-01 00:00:00+00,2024-01-01 00:00:00+00)
insert into s (id) values (2) returning * --> (2,2024-01-01 00:00:00+09,2024-01-01 00:00:00+09,2024-01-01 09:00:00+09)
set time zone 14; insert into s (at) values ('2024-01-01 04:59') --> ERROR 23514
set time zone 14; alter table s alter at set default '2024-06-01' --> ALTER TABLE
a: insert into s (id) values (3) returning at --> (2024-05-31 10:00:00+00)

-- Triggers.
create function shift() returns trigger language plpgsql as $$ begin new.at := new.local; new.day := now(); return new; end $$ --> CREATE FUNCTION
create trigger shift before insert on t for each row execute function shift() --> CREATE TRIGGER
insert into t (id, local) values (3, '2024-01-01') returning at, day = current_date --> (2024-01-01 00:00:00+14,t)
set time zone -11; insert into t (id, local) values (4, '2024-01-01') returning at, day = current_date --> (2024-01-01 00:00:00-11,t)
