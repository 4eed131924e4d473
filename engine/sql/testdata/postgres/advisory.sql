create table t (id int primary key, v int); insert into t values (1, 0), (2, 0), (3, 0) --> INSERT 0 3

-- A session's lock counts its calls, and outlasts rollbacks and errors.
a: begin; select pg_advisory_lock(1), pg_try_advisory_lock(1) --> (,t)
a: select 1 / 0 --> ERROR 22012
a: rollback --> ROLLBACK
b: select pg_advisory_lock(1) --> waits
a: select pg_advisory_unlock(1), pg_advisory_unlock_shared(1) --> (t,f)
b: ... --> waits
a: select pg_advisory_unlock(1), pg_advisory_unlock(1) --> (t,f)
b: ... --> ()

-- Keys of one part and of two differ.
a: select pg_try_advisory_lock(0, 1), pg_try_advisory_lock(1), pg_try_advisory_lock(4294967297), pg_try_advisory_lock(-1, -1), pg_try_advisory_lock(null) --> (t,f,t,t,NULL)
b: select pg_try_advisory_lock(1, 1), pg_try_advisory_lock(-1), pg_try_advisory_lock(-1, -1), pg_try_advisory_lock(0, -1) --> (t,t,f,t)
a: select pg_advisory_unlock_all() --> ()
b: discard all --> DISCARD ALL
select pg_try_advisory_xact_lock(1), pg_try_advisory_xact_lock(0, 1) --> (t,t)

-- A transaction's lock ends with its savepoint, and cannot be unlocked.
a: begin; select pg_advisory_xact_lock(2) --> ()
a: select pg_advisory_lock(3) --> ()
a: savepoint s --> SAVEPOINT
a: select pg_advisory_xact_lock(2), pg_advisory_xact_lock(3), pg_advisory_xact_lock(4), pg_advisory_unlock(2), pg_advisory_unlock(3) --> (,,,f,t)
select pg_try_advisory_xact_lock(id + 1) from t order by id --> (f) (f) (f)
a: rollback to s --> ROLLBACK
select pg_try_advisory_xact_lock(id + 1) from t order by id --> (f) (t) (t)
a: select pg_advisory_unlock_all() --> ()
b: select pg_advisory_xact_lock_shared(2) --> waits
a: commit --> COMMIT
b: ... --> ()

-- Shared locks queue behind an exclusive request.
a: select pg_advisory_lock_shared(5) --> ()
b: select pg_try_advisory_xact_lock_shared(5), pg_try_advisory_lock(5) --> (t,f)
b: select pg_advisory_lock(5) --> waits
c: select pg_try_advisory_lock_shared(5) --> (f)
a: select pg_try_advisory_lock_shared(5), pg_try_advisory_lock(5) --> (t,f)
a: select pg_advisory_unlock_all() --> ()
b: ... --> ()
b: select pg_advisory_unlock(5) --> (t)

-- The statement that waits keeps its snapshot. The next one sees the holder's commit.
a: begin; select pg_advisory_xact_lock(6) --> ()
a: update t set v = 1 --> UPDATE 3
b: begin; select pg_advisory_xact_lock(6), (select sum(v) from t) --> waits
a: commit --> COMMIT
b: ... --> (,0)
b: select sum(v) from t --> (3)
b: commit --> COMMIT

-- A lock for each row does not disturb the statement's snapshot.
a: begin; select pg_advisory_xact_lock(2) --> ()
update t set v = 5 where pg_try_advisory_xact_lock(id) returning id --> (1) (3)
a: commit --> COMMIT
begin read only; select pg_advisory_xact_lock(1) --> ()
rollback --> ROLLBACK
select pg_advisory_lock(1, 5000000000) --> ERROR 42883
