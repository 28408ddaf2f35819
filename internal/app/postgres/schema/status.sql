-- STATUS. These functions only read.

-- backlog counts the work of each tenant that has some. The tenant '' stands for notes whose tenant isn't known yet.
create or replace function triggerd.backlog(tenant text default null)
returns table (tenant text, changes bigint, imports bigint, lag_seconds double precision, stuck bigint)
language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  with work (owner, at, is_import, size, is_stuck) as (
    select n.tenant, n.at, n.is_import, coalesce(cardinality(n.page), 1), false from triggerd.journal n where n.lane is not null
    union all
    select o.tenant, o.at, jsonb_exists(o.change, 'import'), 1, false from triggerd.outbox o
    union all
    select s.tenant, null, null, 0, true from triggerd.stuck s)
  select replace(owner, triggerd.unknown_tenant(), ''),
         coalesce(sum(size) filter (where not is_import), 0),
         coalesce(sum(size) filter (where is_import), 0),
         greatest(extract(epoch from clock_timestamp() - min(at) filter (where not is_import)), 0)::double precision,
         count(*) filter (where is_stuck)
  from work
  where $1 is null or owner = $1
  group by 1
  order by 1
$$;

-- stuck_keys returns each tenant's cards and boards that have been stuck the longest.
create or replace function triggerd.stuck_keys(tenant text default null, max_per_tenant integer default 10)
returns table (tenant text, kind text, key text, error text, since timestamptz, is_rejected boolean)
language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select replace(s.tenant, triggerd.unknown_tenant(), ''), s.kind, s.key, s.error, s.since, s.retry_at is null
  from (select *, row_number() over (partition by tenant order by since, key) as place from triggerd.stuck where $1 is null or stuck.tenant = $1) s
  where place <= max_per_tenant
  order by 1, place
$$;

-- left_out_values returns each tenant's card or board that has had a value left out the longest, and counts the tenant's.
create or replace function triggerd.left_out_values()
returns table (tenant text, kind text, key text, message text, since timestamptz, total bigint)
language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select distinct on (l.tenant) l.tenant, l.kind, l.key, l.message, l.since, count(*) over (partition by l.tenant)
  from triggerd.left_out l order by l.tenant, l.since, l.key
$$;

-- query_problem tries the query of the 'cards' or 'boards' without a key, and returns nulls if it runs.
create or replace function triggerd.query_problem(_what text, out code text, out message text) language plpgsql stable
set lock_timeout = '200ms' as $$
begin
  if _what = 'cards' then
    perform triggerd.app_card(null), triggerd.app_cards(null);
  else
    perform triggerd.app_board(null), triggerd.app_boards(null);
  end if;
exception
  when lock_not_available then
    null; -- a migration is running
  when sqlstate 'TD002' then
    code := 'missing_query';
    message := format('The query of the %1$s is missing. Call triggerd.define(%1$L, …).', _what);
  when insufficient_privilege then
    code := 'broken_query';
    message := format('The query of the %s fails: %s. The role %I must be able to read all rows of its tables. If they force row-level security, '
                      'let a separate role with NOLOGIN BYPASSRLS own the schema triggerd, and never give BYPASSRLS to the application''s role.',
                      _what, sqlerrm, current_user);
  when others then
    code := 'broken_query';
    message := format('The query of the %1$s fails: %2$s. Call triggerd.define(%1$L, …) again with a corrected query.', _what, sqlerrm);
end $$;

-- problems returns the queries and watches that don't work, as after a migration.
create or replace function triggerd.problems() returns table (code text, subject text, message text)
language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select p.code, what, p.message from unnest('{boards,cards}'::text[]) what, triggerd.query_problem(what) p where p.code is not null
  union all
  select 'broken_watch', name, message from triggerd.broken_watches()
$$;
