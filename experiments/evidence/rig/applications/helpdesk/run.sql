\set ticket random_gaussian(1, 150000, 4)
\set status random(0, 4)
\set team random(1, 12)
begin;
select subject, status from tickets where id = :ticket for update;
\sleep 2 ms
update tickets set status = :status, changed = now() where id = :ticket;
insert into audit (ticket, note, at) values (:ticket, 'status changed by agent ' || :client_id, now());
update teams set handled = handled + 1 where id = :team;
commit;
