create table t (id int primary key, v int check (v < 100)); create table audit (n serial, op text, was int, now int) --> CREATE TABLE
create function record() returns trigger language plpgsql as $$ begin insert into audit (op, was, now) values (tg_op, old.v, new.v); return null; end $$ --> CREATE FUNCTION
create function adjust() returns trigger as $$ BEGIN IF NEW.v < 0 THEN RAISE EXCEPTION 'negative: %', NEW.v; ELSIF NEW.v = 0 THEN RETURN NULL; ELSE NEW.v := NEW.v * 2; END IF; RETURN NEW; END; $$ language plpgsql --> CREATE FUNCTION
create trigger a after insert or update or delete on t for each row execute function record() --> CREATE TRIGGER
create trigger b before insert or update on t for each row execute procedure adjust() --> CREATE TRIGGER
create trigger b before insert on t for each row execute function adjust() --> ERROR 42710
create trigger c before insert on t for each row execute function missing() --> ERROR 42883
insert into t values (1, 1), (2, 0), (3, 3) returning * --> (1,2) (3,6)
insert into t values (4, -1) --> ERROR P0001
insert into t values (4, 60) --> ERROR 23514
update t set id = 5 where id = 1 returning * --> (5,4)
delete from t where id = 3 --> DELETE 1
copy t from stdin <<< "7\t7\n8\t0\n" --> COPY 1
select op, was, now from audit order by n --> (INSERT,NULL,2) (INSERT,NULL,6) (UPDATE,2,4) (DELETE,6,NULL) (INSERT,NULL,14)
create or replace function adjust() returns trigger language plpgsql as 'begin null; end' --> CREATE FUNCTION
update t set v = 1 --> ERROR 2F005
drop function adjust --> ERROR 2BP01
drop function adjust() cascade --> DROP FUNCTION
create or replace function record() returns trigger language plpgsql as 'begin update t set v = 1 where id = new.id; return new; end' --> CREATE FUNCTION
update t set v = 1 where id = 5 --> ERROR 54001
drop trigger a on t; update t set v = 1 --> UPDATE 2

-- Foreign keys.
create table tree (id int primary key, up bigint references tree on delete cascade on update cascade) --> CREATE TABLE
insert into tree values (2, 1), (1, null), (3, 2), (4, 4) --> INSERT 0 4
update tree set id = id + 10; select * from tree order by id --> (11,NULL) (12,11) (13,12) (14,14)
delete from tree where id = 11; select * from tree --> (14,14)
create table pair (a int, b text, unique (a, b)); insert into pair values (1, 'x') --> INSERT 0 1
create table ref (b varchar(5), a int); insert into ref values ('x', 1), ('y', 1), (null, 9) --> INSERT 0 3
alter table ref add foreign key (a) references pair (a) --> ERROR 42830
alter table ref add foreign key (a, b) references pair (b, a) --> ERROR 42804
alter table ref add foreign key (b, a) references pair (b, a) on delete set null --> ERROR 23503
delete from ref where b = 'y'; alter table ref add foreign key (b, a) references pair (b, a) on delete set null --> ALTER TABLE
alter table pair rename a to z --> ALTER TABLE
update pair set z = 2 --> ERROR 23503
update pair set z = 1 --> UPDATE 1
delete from pair; select * from ref order by a --> (NULL,9) (NULL,NULL)
truncate pair --> ERROR 0A000
truncate pair cascade; select * from ref --> SELECT 0
drop table pair --> ERROR 2BP01
drop table pair cascade; insert into ref values ('q', 5) --> INSERT 0 1

-- An earlier cascade and DDL in between are not mistaken for changes by a BEFORE trigger.
create table owner (id int primary key); create table pet (id int references owner on delete cascade); insert into owner values (1), (2); insert into pet values (1), (2) --> INSERT 0 2
create function keep() returns trigger language plpgsql as 'begin return old; end'; create trigger keep before delete on pet for each row execute function keep() --> CREATE TRIGGER
delete from owner where id = 1; create view unrelated as select 1; delete from pet --> DELETE 1
