-- A skipped local time is a later instant than the times after it. These are the results of
-- PostgreSQL's sequential scan; its index scan misses the row.
set time zone 'America/New_York'; create table clock (local timestamp primary key) --> CREATE TABLE
insert into clock values ('2024-03-10 01:30'), ('2024-03-10 02:30'), ('2024-03-10 03:15') --> INSERT 0 3
select local from clock where local = timestamptz '2024-03-10 07:30Z' --> (2024-03-10 02:30:00)
select local from clock where local > timestamptz '2024-03-10 07:20Z' --> (2024-03-10 02:30:00)
explain select local from clock where local > now() --> (Index Scan using clock_pkey on clock)
