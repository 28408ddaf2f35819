-- MOVES. If the query of the cards returns a table's column as column_id, each note has the written value. A move then
-- needs no query, lock or limit, and the application's own row lock orders the notes.

-- wanted stands for a value in a plan, where its label can be found again.
create or replace function triggerd.wanted(_label text, _value anyelement) returns anyelement language plpgsql stable as $$
begin
  return _value;
end $$;

-- plan_nodes returns the objects in a plan.
create or replace function triggerd.plan_nodes(_plan jsonb) returns setof jsonb language sql immutable as $$
  select node from jsonb_path_query(_plan, 'strict $.**') node where jsonb_typeof(node) = 'object'
$$;

-- scanned_table returns the table that a plan's node reads, or null.
create or replace function triggerd.scanned_table(_node jsonb) returns regclass language sql stable as $$
  select c.oid::regclass from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where n.nspname = (_node ->> 'Schema')::name and c.relname = (_node ->> 'Relation Name')::name
$$;

-- compared_column returns the column that a scan compares with a wanted value. A cast may change its type, but not its text.
create or replace function triggerd.compared_column(_scan jsonb, _label text) returns text language sql stable as $$
  select min(attname::text)
  from pg_attribute, format('%I.%I', _scan ->> 'Alias', attname) name,
       unnest(array[name] || array(select format('(%s)::%s', name, type) from unnest('{text,bigint,integer,uuid}'::text[]) type)) operand
  where attrelid = triggerd.scanned_table(_scan) and attnum > 0
    and strpos(concat(_scan ->> 'Filter', _scan ->> 'Index Cond', _scan ->> 'Recheck Cond'),
               format('(%s = triggerd.wanted(%L', operand, _label)) > 0
$$;

-- plan_of_place returns the plan that looks up a card's other fields by its id, column and board. The planner passes each value through
-- the joins, so the scan of the card's own table has the value even if the query returns the id of a joined list.
create or replace function triggerd.plan_of_place() returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp set enable_partition_pruning = off set jit = off as $$
declare
  _source jsonb := triggerd.app_card_source();
  _types jsonb;
  _plan json;
begin
  perform set_config('search_path', _source ->> 'search_path', true);
  _types := triggerd.column_types('cards', _source ->> 'query');
  execute format('explain (verbose, format json) select %s from %s where %s',
    (select string_agg('q.' || quote_ident(name), ', ') from jsonb_object_keys(_types - '{id,tenant,board,column_id}'::text[]) name), triggerd.subquery(_source ->> 'query'), (
    select string_agg(format('q.%1$I = triggerd.wanted(%1$L, null::%2$s)', name,
                             replace(_types ->> name, 'character varying', 'text')), ' and ')
    from unnest('{id,column_id,board}'::text[]) name)) into _plan;
  return _plan;
exception
  when lock_not_available then raise;
  when others then return null; -- problems reports a missing or broken query
end $$;

-- follows_column reports whether a plan's fields may depend on the card's column: they read a table's column that is
-- compared with it, or a joined row such as the list. A move can then change those fields too.
create or replace function triggerd.follows_column(_plan jsonb) returns boolean language sql stable as $$
  with nodes as (select node, triggerd.compared_column(node, 'column_id') as column_id from triggerd.plan_nodes(_plan) node),
  fields (text) as (
    select replace(concat(_plan #>> '{0,Plan,Output}', string_agg(node::text, ' ')), chr(92), '') from nodes
    where node ->> 'Parent Relationship' in ('SubPlan', 'InitPlan') or node ->> 'Node Type' = 'Function Scan')
  select exists (
    select from nodes, fields,
      concat(quote_ident(node ->> 'Alias'), '.', case when triggerd.compared_column(node, 'id') is not null then quote_ident(column_id) end) name
    where node ->> 'Node Type' in ('Subquery Scan', 'CTE Scan')
      or (column_id is not null and replace(text, name, chr(1)) ~ ('[^[:alnum:]_]' || chr(1))))
$$;

-- has_one_row_each reports whether a table has one row for each value of a column.
create or replace function triggerd.has_one_row_each(_relation regclass, _column text) returns boolean language sql stable as $$
  select triggerd.is_own_table(_relation, _column) or exists (
    select from pg_index join pg_attribute on attrelid = indrelid and attnum = indkey[0]
    where indrelid = _relation and indisunique and indnkeyatts = 1 and indpred is null and attname = _column::name)
$$;

-- generate_moved_columns creates these functions from the plan of plan_of_place:
--   moved_columns(table, id)  the names of the table's columns with the card's column and board, or null
--   notes_moves()             whether any table has such a column, also after a migration
--   moves_stand_alone()       whether a move leaves the card's other fields as they are
create or replace function triggerd.generate_moved_columns(_plan jsonb) returns void language plpgsql
set search_path = pg_catalog, pg_temp as $generate$
declare
  _cases text;
  _checks text;
begin
  perform triggerd.lock_watches();
  select string_agg(distinct format('when $2 = %L and coalesce(pg_partition_root($1), $1) = to_regclass(%L) then %L::text[]',
                                    id, root, array[column_id, board]), ' '),
         string_agg(distinct format('triggerd.missing_columns(to_regclass(%L), %L) is null', root, array[id, column_id]), ' and ')
    into _cases, _checks
    from triggerd.plan_nodes(_plan) scan, triggerd.scanned_table(scan) scanned,
         coalesce(pg_partition_root(scanned), scanned) root, triggerd.compared_column(scan, 'id') id,
         triggerd.compared_column(scan, 'column_id') column_id, triggerd.compared_column(scan, 'board') board
    where column_id is not null and triggerd.has_one_row_each(root, id);
  execute format('create or replace function triggerd.moved_columns(regclass, text) returns text[] language sql as %L',
                 coalesce('select case ' || _cases || ' end', 'select null::text[]'));
  execute format('create or replace function triggerd.notes_moves() returns boolean language sql stable as %L', 'select ' || coalesce(_checks, 'false'));
  execute format('create or replace function triggerd.moves_stand_alone() returns boolean language sql stable as %L',
                 'select ' || (not triggerd.follows_column(_plan)));
end $generate$;

perform triggerd.generate_moved_columns(triggerd.plan_of_place());

-- place_of returns the tenant, board and column to which a noted value leads a card. It returns null if neither the
-- copy's tenant nor that of the present card has the column. The comparison with the query then decides.
create or replace function triggerd.place_of(_copy triggerd.copies, _moved jsonb, _live jsonb, _origin bigint) returns jsonb language plpgsql as $$
declare
  _column text := _moved ->> 'column';
  _board text := coalesce(_moved ->> 'board', _copy.state ->> 'board', _live ->> 'board');
  _present jsonb := jsonb_build_object('tenant', _live ->> 'tenant', 'board', _live ->> 'board', 'column', _column);
  _is_present boolean := _column = _live ->> 'column_id' and coalesce(_moved ->> 'board' = _live ->> 'board', true);
  _entry jsonb := jsonb_build_array(jsonb_build_object('id', _column));
  _tenants text[] := array[_copy.state ->> 'tenant', _live ->> 'tenant'];
  _place jsonb;
begin
  if triggerd.is_place_id(_column) is not true then
    return null;
  elsif _is_present and _board = _live ->> 'board' then
    return _present;
  end if;
  perform triggerd.send_board_first(tenant, board, _origin)
  from (values (_copy.state ->> 'tenant', _board), (_live ->> 'tenant', _live ->> 'board')) boards (tenant, board) where tenant is not null;

  select jsonb_build_object('tenant', tenant, 'board', key, 'column', _column) into _place from triggerd.copies
  where kind = 'board' and key = _board and tenant = any (_tenants) and state <> '{}'
    and coalesce(state -> 'columns' @> _entry, key = _live ->> 'board'); -- a board need not list its columns
  if _place is null and _is_present then
    _place := _present;
  elsif _place is null and _moved ->> 'board' is null then
    select jsonb_build_object('tenant', tenant, 'board', key, 'column', _column) into _place from triggerd.copies
    where kind = 'board' and tenant = any (_tenants) and state -> 'columns' @> _entry
    order by key = _live ->> 'board' desc, key limit 1;
  end if;
  return _place;
end $$;
