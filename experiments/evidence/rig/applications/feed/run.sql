\set author random_zipfian(1, 100000, 1.01)
\set author 1 + permute(:author - 1, 100000)
\set topic random(1, 500)
with post as (
  insert into posts (author, body)
  values (:author, jsonb_build_object('topic', :topic, 'text', repeat(md5(random()::text), 6))) returning created)
insert into daily select :topic, created::date, 1 from post
  on conflict (topic, day) do update set posts = daily.posts + 1;
