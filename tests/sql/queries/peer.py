"""The function with which PostgreSQL evaluates the expressions of `run`."""

# For each row of `data`, the value of an expression as text, or its error. Row 0 has the type, or the type error.
ANSWERS = """
create function answers(expression text) returns table (line int, value text, error text) language plpgsql as $$
declare
  kind text;
  found text[];
  shown text := '(%s)::text';
begin
  begin
    execute format('create temp view typed as select %s as it from data', expression);
    select format_type(atttypid, atttypmod) into kind from pg_attribute where attrelid = 'typed'::regclass and attnum = 1;
    drop view typed;
  exception when others then
    return query select 0, null::text, sqlerrm;
    return;
  end;
  return query select 0, kind, null::text;
  if kind = 'boolean' then shown := 'left((%s)::text, 1)'; end if;
  shown := format(shown, expression);
  begin
    execute format('select array_agg(%s order by id) from data', shown) into found;
    return query select i::int, v, null::text from unnest(found) with ordinality as t(v, i);
  exception when others then
    for line in select id from data order by id loop
      begin
        execute format('select %s from data where id = %s', shown, line) into value;
        error := null;
      exception when others then
        value := null;
        error := sqlerrm;
      end;
      return next;
    end loop;
  end;
end $$;
"""
