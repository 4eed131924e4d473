-- Schedules that have no serial order, although PostgreSQL may commit them.
create table p (id int primary key, k int unique, v int); create table c (id int primary key, p int references p); create index on c (p) --> CREATE INDEX
insert into p values (1, 1, 0), (2, 2, 0), (3, 3, 0), (4, 4, 0); insert into c values (1, 1) --> INSERT 0 1
a: set default_transaction_isolation = serializable --> SET
b: set default_transaction_isolation = serializable --> SET

-- The parent can go only after b, but a has seen the child.
a: begin; select p from c where id = 1 --> (1)
b: delete from c where id = 1 --> DELETE 1
a: delete from p where id = 1 --> ERROR 40001 could not serialize access due to a concurrent change of table "c"
a: rollback --> ROLLBACK

-- The key is free only after b, but a has seen its row.
a: begin; select id from p where k = 4 --> (4)
b: delete from p where id = 4 --> DELETE 1
a: insert into p values (5, 4, 0) --> ERROR 40001 serialization conflict: could not serialize: the row was changed after this transaction's snapshot
a: rollback --> ROLLBACK

-- The same holds for a key or a child that has both come and gone since the snapshot.
a: begin; select v from p where id = 2 --> (0)
b: insert into p values (6, 6, 0) --> INSERT 0 1
b: delete from p where id = 6; update p set v = 1 where id = 2 --> UPDATE 1
a: insert into p values (7, 6, 0) --> ERROR 40001 serialization conflict: could not serialize: the row was changed after this transaction's snapshot
a: rollback --> ROLLBACK
a: begin; select v from p where id = 2 --> (1)
b: insert into c values (3, 3) --> INSERT 0 1
b: delete from c where id = 3; update p set v = 2 where id = 2 --> UPDATE 1
a: delete from p where id = 3 --> ERROR 40001 serialization conflict: could not serialize access due to read/write dependencies among transactions
a: rollback --> ROLLBACK
