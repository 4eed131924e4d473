-- The preamble of pg_dump. Versions 17 and later also set transaction_timeout.
SET statement_timeout = 0; SET lock_timeout = 0; SET idle_in_transaction_session_timeout = 0 --> SET
SET client_encoding = 'UTF8'; SET standard_conforming_strings = on --> SET
SELECT pg_catalog.set_config('search_path', '', false) --> ()
SET check_function_bodies = false; SET xmloption = content; SET client_min_messages = warning; SET row_security = off --> SET
SET default_tablespace = ''; SET default_table_access_method = heap; SET default_with_oids = false --> SET
create table t (id int) --> ERROR 3F000
create table public.t (id int); select count(*) from public.t --> (0)
select current_setting('check_function_bodies'), current_setting('row_security'), current_setting('search_path') --> (off,off,)
reset all; select count(*) from t --> (0)

-- set_config.
select set_config('application_name', 'one', true) --> (one)
show application_name --> ()
begin; select set_config('application_name', 'two', null); commit; show application_name --> (two)
begin; select set_config('application_name', 'three', false); rollback; show application_name --> (two)
select set_config('Application_Name', null, false) --> ()
select set_config(null, 'x', false) --> ERROR 22004
select set_config('server_version', '1', false) --> ERROR 55P02
select set_config('application_name', 1, false) --> ERROR 42883

-- SHOW prints the canonical spelling.
set statement_timeout = 120000; show statement_timeout --> (2min)
set statement_timeout = '2.5s'; select current_setting('statement_timeout') --> (2500ms)
set statement_timeout = ' 24 h '; show statement_timeout --> (1d)
set statement_timeout = '1.001min'; show statement_timeout --> (1min)
set statement_timeout = '90000500us'; show statement_timeout --> (90s)
set statement_timeout = '0x10000'; show statement_timeout --> (65536ms)
set statement_timeout = 1e4; show statement_timeout --> (10s)
set statement_timeout = '1m' --> ERROR 22023
set statement_timeout = '1h30min' --> ERROR 22023
set statement_timeout = '25d' --> ERROR 22023
set statement_timeout = 'nan' --> ERROR 22023
set statement_timeout = -1 --> ERROR 22023
set statement_timeout = '0s'; set lock_timeout = '0ms'; show lock_timeout --> (0)
set client_encoding = '''utf-8'''; show client_encoding --> (UTF8)
set client_min_messages = 'DEBUG'; show client_min_messages --> (debug2)
set datestyle = iso, mdy; show datestyle --> (ISO, MDY)
set intervalstyle = 'ISO_8601'; show intervalstyle --> (iso_8601)
set application_name = 'café'; show application_name --> (caf??)
set application_name = a, b --> ERROR 22023
set row_security = maybe --> ERROR 22023
reset all; select current_setting('in_hot_standby'), pg_is_in_recovery() --> (off,f)

-- Transaction modes.
begin isolation level read uncommitted; show transaction_isolation --> (read uncommitted)
select 1; set transaction isolation level read committed --> ERROR 25001
rollback; set default_transaction_isolation = 'read uncommitted'; commit; show transaction_isolation --> (read uncommitted)
reset all --> RESET
begin; savepoint s; set transaction read only; release s; insert into t values (1); commit --> COMMIT
begin read only; savepoint s; release s; insert into t values (2) --> ERROR 25006
rollback; begin; savepoint a; set transaction read only; savepoint b; release b; show transaction_read_only --> (on)
rollback to a; show transaction_read_only --> (off)
rollback --> ROLLBACK

-- Commit levels.
set synchronous_commit = 0; show synchronous_commit --> (off)
set synchronous_commit = 'True'; show synchronous_commit --> (on)
set synchronous_commit = sometimes --> ERROR 22023
