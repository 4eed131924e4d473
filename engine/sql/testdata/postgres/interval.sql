-- Input and output.
select interval '1 year 2 months 3 days 04:05:06.7' --> (1 year 2 mons 3 days 04:05:06.7)
select interval '-1 day +02:03' --> (-1 days +02:03:00)
select interval '1 day -1 sec' --> (1 day -00:00:01)
select interval '-1 year 1 mon -1 day 1 hour' --> (-11 mons -1 days +01:00:00)
select interval '3 4:05:06' --> (3 days 04:05:06)
select interval '-3 -4:05' --> (-3 days -04:05:00)
select interval '100:00:00' --> (100:00:00)
select interval '90' --> (00:01:30)
select interval '.5 s' --> (00:00:00.5)
select interval '1.5 years' --> (1 year 6 mons)
select interval '1.51 months' --> (1 mon 15 days 07:12:00)
select interval '-1.5 weeks' --> (-10 days -12:00:00)
select interval '@ 2 hours 1 min ago' --> (-02:01:00)
select interval '1d2h3m4s' --> (1 day 02:03:04)
select interval '1 DAY, 2 Hours' --> (1 day 02:00:00)
select interval 'P1Y2M3W4DT5H6M7.5S' --> (1 year 2 mons 25 days 05:06:07.5)
select interval 'PT0.25S' --> (00:00:00.25)
select interval '30000000 microseconds' --> (00:00:30)
select interval '0' --> (00:00:00)
select interval '1 century 1 decade 1 millennium' --> (1110 years)
select interval '- 5 min' --> (-00:05:00)
select interval '1 mon 2 day 00:00:30.000000' --> (1 mon 2 days 00:00:30)
select interval '' --> ERROR 22007
select interval 'day' --> ERROR 22007
select interval '1 fortnight' --> ERROR 22007
select interval '1 day 1 day' --> ERROR 22007
select interval '1 quarter' --> ERROR 22007
select interval '3000000000 days' --> ERROR 22015
select interval '99999999999999999999 s' --> ERROR 22015
select interval '9223372036854775807 us 1 s' --> ERROR 22015
select interval '5' minute --> (00:05:00)
select interval '-2' year --> (-2 years)

-- Equal lengths are equal, and keep their parts.
create table lease (id int primary key, term interval default '30 seconds', until timestamptz check (until > timestamptz '2000-01-01' - interval '1' day)) --> CREATE TABLE
insert into lease values (1, '1 day'), (2, '24 hours'), (3, '1 mon'), (4, '30 days'), (5, '-1 us'), (6, default), (7, null) --> INSERT 0 7
select term from lease order by term, id --> (-00:00:00.000001) (00:00:30) (1 day) (24:00:00) (1 mon) (30 days) (NULL)
select count(distinct term), sum(term), avg(term), min(term), max(term) = '720 h' from lease --> (4,1 mon 31 days 24:00:29.999999,10 days 08:00:05,-00:00:00.000001,t)
select id from lease where term = '1440 minutes' or term = any ('{30 s}') order by id --> (1) (2) (6)
update lease set term = '24 hours', until = timestamptz '2030-01-31 12:00+00' + term where id in (1, 3) returning * --> (1,24:00:00,2030-02-01 12:00:00+00) (3,24:00:00,2030-02-28 12:00:00+00)
select term::text || '!', -term, term * 2, 0.5 * term, term / 7, term + '1 s', term - term from lease where id in (3, 5) order by id --> (24:00:00!,-24:00:00,48:00:00,12:00:00,03:25:42.857143,24:00:01,00:00:00) (-00:00:00.000001!,00:00:00.000001,-00:00:00.000002,00:00:00,00:00:00,00:00:00.999999,00:00:00)
create view due as select extract(epoch from term) as seconds, term > interval '1' hour as long, make_interval(days => id) from lease --> CREATE VIEW
select * from due order by 3 limit 2 --> (86400.000000,t,1 day) (86400.000000,t,2 days)

-- Arithmetic.
select timestamp '2024-01-31' + interval '1 mon', timestamp '2024-03-31' - interval '1 mon 1 day 1 s', interval '1 h' + date '2024-02-29', date '2024-02-29' - interval '1 year' --> (2024-02-29 00:00:00,2024-02-27 23:59:59,2024-02-29 01:00:00,2023-02-28 00:00:00)
select timestamp '2024-03-01' - '2023-01-01 06:00', date '2024-01-01' - timestamp '2024-01-02 00:00:01', timestamp '2024-01-01' + '90 s', 3 + date '2024-01-01', date '2024-01-01' - '2023-12-01' --> (424 days 18:00:00,-1 days -00:00:01,2024-01-01 00:01:30,2024-01-04,31)
select interval '1 mon 1 day 1 s' * 1.5, interval '-1 mon 5 days' * 0.37, interval '1 year' / 7 --> (1 mon 16 days 12:00:01.5,-10 days +18:00:00,1 mon 21 days 10:17:08.5344)
select interval '1 s' / 0 --> ERROR 22012
select interval '1 day' * 1e10 --> ERROR 22008
select interval '2147483647 mon' + '1 mon' --> ERROR 22008
select timestamp '2024-01-01' + interval '300000 years' --> ERROR 22008
select timestamp '2024-01-01' + timestamp '2024-01-01' --> ERROR 42883
select timestamp '2024-01-01' - '1 day' --> ERROR 22007
select date '2024-01-01' + '1 day' --> ERROR 42725
select interval '1 s' + 1 --> ERROR 42883
select 2 / interval '1 s' --> ERROR 42883
select make_interval(), make_interval(1, 2, 3, 4, 5, 6, 7.5), make_interval(1, secs => -0.25), make_interval(mins => null) --> (00:00:00,1 year 2 mons 25 days 05:06:07.5,1 year -00:00:00.25,NULL)
select make_interval(seconds => 1) --> ERROR 42883

-- Days follow the session's clocks, and hours do not.
set timezone = 'Europe/Berlin' --> SET
select t + interval '1 day', t + interval '24 hours', t + interval '1 mon', t + interval '1 day' - t from (values (timestamptz '2024-03-30 02:30')) v (t) --> (2024-03-31 03:30:00+02,2024-03-31 03:30:00+02,2024-04-30 02:30:00+02,1 day)
select date_trunc('hour', t), date_trunc('day', t), extract(hour from t), extract(epoch from t) from (values (timestamptz '2024-10-27 02:30+02')) v (t) --> (2024-10-27 02:00:00+02,2024-10-27 00:00:00+02,2,1729989000.000000)
select date_trunc('month', date '2024-07-15'), date_part('epoch', date '2024-07-15'), extract(epoch from date '2024-07-15') --> (2024-07-01 00:00:00+02,1721001600,1721001600)
reset timezone --> RESET

-- Fields.
create table unit (n serial, name text) --> CREATE TABLE
insert into unit (name) values ('microseconds'), ('ms'), ('second'), ('Minute'), ('hour'), ('day'), ('month'), ('quarter'), ('year'), ('decade'), ('century'), ('millennium') --> INSERT 0 12
select date_trunc(name, timestamp '2000-11-19 22:38:47.123456'), date_part(name, timestamp '1999-11-19 22:38:47.123456') from unit order by n --> (2000-11-19 22:38:47.123456,47123456) (2000-11-19 22:38:47.123,47123.456) (2000-11-19 22:38:47,47.123456) (2000-11-19 22:38:00,38) (2000-11-19 22:00:00,22) (2000-11-19 00:00:00,19) (2000-11-01 00:00:00,11) (2000-10-01 00:00:00,4) (2000-01-01 00:00:00,1999) (2000-01-01 00:00:00,199) (1901-01-01 00:00:00,20) (1001-01-01 00:00:00,2)
select date_trunc(name, interval '-1234 years -8 mons 40 days -30:38:47.123456'), date_part(name, interval '-1234 years -8 mons 40 days -30:38:47.123456') from unit order by n --> (-1234 years -8 mons +40 days -30:38:47.123456,-47123456) (-1234 years -8 mons +40 days -30:38:47.123,-47123.456) (-1234 years -8 mons +40 days -30:38:47,-47.123456) (-1234 years -8 mons +40 days -30:38:00,-38) (-1234 years -8 mons +40 days -30:00:00,-30) (-1234 years -8 mons +40 days,40) (-1234 years -8 mons,-8) (-1234 years -6 mons,-1) (-1234 years,-1234) (-1230 years,-123) (-1200 years,-12) (-1000 years,-1)
select date_trunc('week', t), extract(week from t), extract(isoyear from t), extract(dow from t), extract(isodow from t), extract(doy from t) from (values (timestamp '2021-01-03 10:00')) v (t) --> (2020-12-28 00:00:00,53,2020,0,7,3)
select extract(second from t), extract(milliseconds from t), extract(microseconds from t), extract(epoch from t) from (values (interval '13 mons 1 day 1.5 s')) v (t) --> (1.500000,1500.000,1500000,34236001.500000)
select extract(hour from date '2024-01-01') --> ERROR 0A000
select extract(dow from interval '1 day') --> ERROR 0A000
select extract(fortnight from now()) --> ERROR 22023
select date_trunc('week', interval '1 day') --> ERROR 0A000
select date_trunc('epoch', now()) --> ERROR 22023
select make_interval(secs => 1, 2) --> ERROR 42601
