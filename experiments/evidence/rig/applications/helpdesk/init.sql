-- A help desk: wide tickets with an indexed status, an audit log, and a few contended team counters.
create table tickets (id int primary key, team int, status int, changed timestamptz, subject text, body text);
create table teams (id int primary key, handled bigint);
create table audit (id bigserial primary key, ticket int, note text, at timestamptz);
insert into teams select i, 0 from generate_series(1, 12) i;
insert into tickets select i, 1 + i % 12, i % 5, now(), 'Ticket ' || i,
  'Dear support, my device ' || md5(i::text) || ' stopped working after update ' || md5((i * 3)::text) || repeat('. Please advise', 20)
  from generate_series(1, 150000) i;
create index on tickets (status, changed);
