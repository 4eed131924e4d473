\set customer random(1, 300000)
\set a 1 + permute(random_exponential(0, 19999, 6), 20000)
\set b random(20001, 40000)
\set buys random(1, 100)
select name, price from products where id = :a;
\if :buys <= 60
begin;
update products set stock = stock - 1 where id = :a;
update products set stock = stock - 2 where id = :b;
insert into orders (customer, total, placed) values (:customer, 1999, now()) returning id \gset
insert into order_lines values (:id, 1, :a, 1), (:id, 2, :b, 2);
update customers set orders = orders + 1, spent = spent + 1999 where id = :customer;
commit;
\else
select id, total from orders where customer = :customer order by id desc limit 5;
\endif
