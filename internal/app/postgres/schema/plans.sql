-- THE PLANS of the application's queries, from which advice learns their tables and look-ups.

-- plan_of returns the plan that looks up rows of a query by one column. The planner is told to use every index that it
-- can, so the plan doesn't depend on how small the tables are today.
create or replace function triggerd.plan_of(_source jsonb, _select text, _column text, _type text) returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp set lock_timeout = '200ms' set jit = off set max_parallel_workers_per_gather = 0
set enable_seqscan = off set enable_bitmapscan = off set enable_hashjoin = off set enable_mergejoin = off set enable_material = off as $$
declare
  _plan json;
begin
  perform set_config('search_path', _source ->> 'search_path', true);
  execute format('explain (verbose, format json) select %s from %s where q.%I = (select null::%s)', _select, triggerd.subquery(_source ->> 'query'), _column, _type)
    into _plan;
  return _plan;
exception when others then
  return null; -- problems reports a missing or broken query
end $$;

-- scans returns the scans of tables in the plans of all look-ups, with each plan's conditions.
create or replace function triggerd.scans() returns table (what text, relation regclass, scan jsonb, conditions text) language sql as $$
  select source ->> 'what', triggerd.scanned_table(scan), scan,
         (select string_agg(node ->> field, ' ')
          from triggerd.plan_nodes(plan) node, unnest('{Filter,Join Filter,Index Cond,Hash Cond,Merge Cond}'::text[]) field)
  from unnest(array[triggerd.app_board_source(), triggerd.app_card_source()]) source,
       unnest(array[triggerd.plan_of(source, 'q.*', 'id', source ->> 'id_type'),
                    triggerd.plan_of(source, 'q.id', source ->> 'parent', source ->> 'parent_type')]) plan,
       triggerd.plan_nodes(plan) scan
  where jsonb_exists(scan, 'Relation Name')
$$;

-- mentions reports whether a plan's conditions compare a column with something other than a constant.
create or replace function triggerd.mentions(_conditions text, _alias text, _column text) returns boolean language plpgsql immutable as $$
declare
  _marked text := replace(_conditions, format('%I.%I', _alias, _column), chr(1));
begin
  return coalesce(_marked ~ ('[ (]' || chr(1) || '([)]::[[:alnum:]_ ]+){0,1} = [^''0-9]') or _marked ~ (' = [(]{0,1}' || chr(1) || '[ )]'), false);
end $$;

-- unindexed_columns lists the columns by which a plan looks up a table that it scans as a whole, and that begin no index.
create or replace function triggerd.unindexed_columns(_relation regclass, _scan jsonb, _conditions text) returns setof text
language sql stable as $$
  with columns as (
    select a.attname::text as name,
           array(select c.relname::text from pg_index i join pg_class c on c.oid = i.indexrelid
                 where i.indrelid = _relation and i.indkey[0] = a.attnum and i.indisvalid) as indexes
    from pg_attribute a where a.attrelid = _relation and a.attnum > 0 and not a.attisdropped)
  select name from columns
  where indexes = '{}' and triggerd.mentions(_conditions, _scan ->> 'Alias', name)
    and not exists (select from columns where _scan ->> 'Index Name' = any (indexes) and triggerd.mentions(_scan ->> 'Index Cond', _scan ->> 'Alias', name))
$$;

