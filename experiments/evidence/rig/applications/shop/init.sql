-- A web shop: popular products, many customers, and orders with a secondary index.
create table products (id int primary key, name text, price int, stock int, description text);
create table customers (id int primary key, email text, address text, orders int, spent bigint);
create table orders (id bigserial primary key, customer int, total int, placed timestamptz);
create table order_lines (order_id bigint, line int, product int, quantity int, primary key (order_id, line));
insert into products select i, 'Product ' || i, 100 + i % 9000, 1000000, repeat(md5(i::text) || ' is in stock. ', 4)
  from generate_series(1, 40000) i;
insert into customers select i, 'user' || i || '@example.com', i % 900 || ' ' || left(md5(i::text), 12) || ' Street, Springfield', 0, 0
  from generate_series(1, 300000) i;
insert into orders (customer, total, placed) select 1 + i::bigint * 7919 % 300000, i % 20000, now() from generate_series(1, 200000) i;
create index on orders (customer);
