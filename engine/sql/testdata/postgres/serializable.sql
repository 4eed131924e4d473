create table t (id int primary key, k int, v int); create index on t (k desc); insert into t values (1, 10, 0), (2, 20, 0), (3, 30, 0) --> INSERT 0 3
a: set default_transaction_isolation = serializable --> SET
b: set default_transaction_isolation = serializable --> SET
c: set default_transaction_isolation = serializable --> SET

-- Write skew: the first to commit wins, and the other can be tried again.
a: begin; select sum(v) from t --> (0)
b: begin; select sum(v) from t --> (0)
a: update t set v = 1 where id = 1 --> UPDATE 1
b: update t set v = 1 where id = 2 --> UPDATE 1
a: commit --> COMMIT
b: commit --> ERROR 40001
b: update t set v = (select sum(v) from t) + 1 where id = 2 returning v --> (2)

-- A search also covers the rows that it did not find, and those that move into or out of its range.
a: begin; select id from t where k between 11 and 19 --> SELECT 0
b: begin; select id from t where k >= 30 --> (3)
a: delete from t where id = 3 --> DELETE 1
b: update t set k = 15 where id = 1 --> UPDATE 1
b: commit --> COMMIT
a: savepoint s --> SAVEPOINT
a: select v from t where id = 2 --> ERROR 40001
a: rollback to s --> ROLLBACK
a: commit --> ERROR 40001

-- A key that a transaction has found free is a serialization failure, not a duplicate.
a: begin; select count(*) from t where id = 4 --> (0)
b: begin; select count(*) from t where id = 4 --> (0)
a: insert into t values (4, 40, 0) --> INSERT 0 1
b: insert into t values (4, 40, 0) --> waits
a: commit --> COMMIT
b: ... --> ERROR 40001
b: rollback --> ROLLBACK

-- Transactions on different keys do not fail each other, and neither does one dependency alone.
a: begin; select v from t where id = 1 --> (1)
b: begin; select v from t where id in (1, 2) order by id --> (1) (2)
a: update t set v = v + 1 where id = 1 --> UPDATE 1
b: update t set v = v + 1 where id = 2 returning v --> (3)
a: commit --> COMMIT
b: commit --> COMMIT

-- A reader that sees b but not a would put b first, although a has not seen b.
a: begin; select v from t where id = 2 --> (3)
b: update t set v = v + 1 where id = 2 --> UPDATE 1
c: select v from t where id in (1, 2) order by id --> (2) (4)
a: update t set v = v + 1 where id = 1 --> ERROR 40001
a: rollback --> ROLLBACK

-- The reader fails if the other two have committed.
a: begin; select v from t where id = 2 --> (4)
b: update t set v = v + 1 where id = 2 --> UPDATE 1
c: begin; select v from t where id = 2 --> (5)
a: update t set v = v + 1 where id = 1; commit --> COMMIT
c: select v from t where id = 1 --> ERROR 40001
c: rollback --> ROLLBACK

-- A reader that sees neither fits in before both.
a: begin; select v from t where id = 2 --> (5)
c: begin; select v from t where id = 1 --> (3)
b: update t set v = v + 1 where id = 2 --> UPDATE 1
c: commit --> COMMIT
a: update t set v = v + 1 where id = 1; commit --> COMMIT

-- A rollback takes a transaction's dependencies with it.
a: begin; select sum(v) from t --> (10)
b: begin; select sum(v) from t --> (10)
a: update t set v = 0 where id = 1 --> UPDATE 1
b: update t set v = 0 where id = 2 --> UPDATE 1
a: rollback --> ROLLBACK
b: commit --> COMMIT

-- Too many rows to remember count as the whole table.
a: begin; insert into t select id, 0, 0 from generate_series(100, 2200) id --> INSERT 0 2101
b: begin; select count(*) from t where id = 2200 --> (0)
a: select v from t where id = 1 --> (4)
b: update t set v = 7 where id = 1; commit --> COMMIT
a: commit --> ERROR 40001

-- A key that was given up after the snapshot cannot be taken.
create table u (id int primary key, k int unique, live bool); create unique index on u (live) where live --> CREATE INDEX
insert into u values (1, 1, false), (2, 2, false), (3, 3, false), (4, 4, true), (5, 5, false) --> INSERT 0 5
a: begin; select id from u where k = 1 --> (1)
b: delete from u where k = 1 --> DELETE 1
a: insert into u values (11, 1) --> ERROR 40001
a: rollback --> ROLLBACK
a: begin; select id from u where id = 2 --> (2)
b: begin; delete from u where id = 2 --> DELETE 1
a: insert into u values (12, 2) on conflict do nothing --> waits
b: commit --> COMMIT
a: ... --> ERROR 40001
a: rollback --> ROLLBACK
a: begin; select id from u where live --> (4)
b: update u set live = false where id = 4 --> UPDATE 1
a: update u set live = true where id = 5 --> ERROR 40001
a: rollback --> ROLLBACK

-- A key that is still taken is a duplicate, and one that the snapshot shows free can be taken.
a: begin; select id from t where id = 1 --> (1)
b: update u set id = 13 where id = 3 --> UPDATE 1
a: insert into u values (14, 3) --> ERROR 23505
a: rollback --> ROLLBACK
a: begin; delete from u where k = 3; insert into u values (1, 1), (3, 3); commit --> COMMIT

-- Workers that claim different rows do not fail each other.
insert into u select id, id from generate_series(100, 2100) id; analyze u --> ANALYZE
a: begin; update u set live = false where id in (select id from u where id = 100 for update skip locked) --> UPDATE 1
b: begin; update u set live = false where id in (select id from u where id = 2000 for update skip locked) --> UPDATE 1
a: commit --> COMMIT
b: commit --> COMMIT
