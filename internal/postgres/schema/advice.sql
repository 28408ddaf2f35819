-- ADVICE for triggerd doctor. It reads the plans of the application's queries.

-- plan_of returns the plan that looks up rows of a query by one column. The planner is told to use every index that it
-- can, so the plan doesn't depend on how small the tables are today.
create or replace function triggerd.plan_of(_source jsonb, _select text, _column text, _type text) returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp set lock_timeout = '200ms' set jit = off set max_parallel_workers_per_gather = 0
set enable_seqscan = off set enable_bitmapscan = off set enable_hashjoin = off set enable_mergejoin = off set enable_material = off as $$
declare
  _plan json;
begin
  perform set_config('search_path', _source ->> 'search_path', true);
  execute format(E'explain (verbose, format json) select %s from (%s\n) q where q.%I = (select null::%s)', _select, _source ->> 'query', _column, _type)
    into _plan;
  return _plan;
exception when others then
  return null; -- problems reports a missing or broken query
end $$;

-- scans returns the scans of tables in the plans of all look-ups, with each plan's conditions.
create or replace function triggerd.scans() returns table (what text, relation regclass, scan jsonb, conditions text) language sql as $$
  select source ->> 'what', format('%I.%I', scan ->> 'Schema', scan ->> 'Relation Name')::regclass, scan,
         (select string_agg(field ->> 'value', ' ') from jsonb_path_query(plan, 'strict $.** ? (@.type() == "object").keyvalue()') field
          where field ->> 'key' in ('Filter', 'Join Filter', 'Index Cond', 'Hash Cond', 'Merge Cond'))
  from unnest(array[triggerd.app_board_source(), triggerd.app_card_source()]) source,
       unnest(array[triggerd.plan_of(source, 'q.*', 'id', source ->> 'id_type'),
                    triggerd.plan_of(source, 'q.id', source ->> 'parent', source ->> 'parent_type')]) plan,
       jsonb_path_query(plan, 'strict $.** ? (exists (@."Relation Name"))') scan
$$;

-- mentions reports whether a plan's conditions compare a column with something other than a constant.
create or replace function triggerd.mentions(_conditions text, _alias text, _column text) returns boolean language plpgsql immutable as $$
declare
  _name text := regexp_replace(format('%I.%I', _alias, _column), '\W', '\\\&', 'g');
begin
  return coalesce(_conditions ~ ('(?<!\w)' || _name || '(\)::[\w ]+)? = [^''0-9]') or _conditions ~ (' = \(?' || _name || '(?!\w)'), false);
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

-- advice returns what works, but probably not as the application intends.
create or replace function triggerd.advice() returns table (code text, subject text, message text)
language sql security definer set search_path = pg_catalog, pg_temp as $$
  with scans as materialized (select *, coalesce(pg_partition_root(relation), relation) as root from triggerd.scans())
  (select 'unwatched_table', root::text,
          format('The query of the %s reads %s, which no watch covers. A write to that table arrives only with the next change of the card or board. '
                 'Call triggerd.watch for the table, unless its writes can wait.', string_agg(distinct what, ' and the '), root)
   from scans where not exists (select from triggerd.watches() w where w.relation in (root, scans.relation))
   group by root order by 2)
  union all
  (select 'missing_index', root::text,
          format('The query of the %s looks up %s by %s without an index, which slows down the application''s writes or the imports. Create an index.',
                 string_agg(distinct what, ' and the '), root, string_agg(distinct name, ' and '))
   from scans, triggerd.unindexed_columns(relation, scan, conditions) name
   group by root order by 2)
  union all
  select 'no_actor', '', 'No recent change has an actor, so ordinary rules ignore the changes. Set triggerd.actor in the transaction of each person''s write.'
  from triggerd.reader
  where without_actor_at > now() - interval '7 days' and coalesce(with_actor_at, '-infinity') < without_actor_at - interval '1 day'
$$;
