-- An activity feed: random UUID keys, jsonb, a trigger and upserts. None of that is in tornpage's SQL.
create table posts (id uuid primary key default gen_random_uuid(), author int, body jsonb, created timestamptz default now());
create table authors (id int primary key, posts int, profile jsonb);
create table daily (topic int, day date, posts int, primary key (topic, day));
insert into authors select i, 0, jsonb_build_object('name', 'author ' || i, 'token', md5(i::text), 'theme', 'dark')
  from generate_series(1, 100000) i;
insert into posts (author, body) select 1 + i % 100000, jsonb_build_object('topic', i % 500, 'text', md5(i::text))
  from generate_series(1, 250000) i;
create index on posts (author, created);
create function count_post() returns trigger language plpgsql as $$
begin
  update authors set posts = posts + 1, profile = jsonb_set(profile, '{last}', to_jsonb(new.id)) where id = new.author;
  return null;
end $$;
create trigger count_post after insert on posts for each row execute function count_post();
