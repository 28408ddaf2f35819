-- WHAT TIMERS AND SAVINGS WAIT FOR. A note's id is its position, and whatever is made from the note keeps that position
-- as its origin. So a caller can wait for exactly the work that existed at a mark.

-- mark returns the highest position so far.
create or replace function triggerd.mark() returns bigint language sql security definer set search_path = pg_catalog, pg_temp as $$
  select triggerd.clock()
$$;

-- wide_work returns the lowest position of the notes and changes of a board or tenant that a timer has to wait for.
-- It also returns the error, if the cards wait for a failing query. The comparison of a board's cards doesn't count,
-- because a timer compares its own card.
create or replace function triggerd.wide_work(_kind text, _key text, out origin bigint, out error text) language sql stable as $$
  select (select min(origin) from (
            select coalesce(origin, id) from triggerd.journal
            where kind = _kind and key = _key and case when lane = 'pages' then is_import else with_cards or lane is not null end
            union all
            select origin from triggerd.outbox where kind = _kind and key = _key) work (origin)),
         (select error from triggerd.stuck where kind = _kind and key = _key and retry_at is not null)
$$;

-- differs reports whether the application's card differs from a state. If the query fails, collect will say why.
create or replace function triggerd.differs(_key text, _state jsonb) returns boolean language plpgsql stable as $$
begin
  return triggerd.card_state(triggerd.app_card(_key), _state) <> _state;
exception
  when lock_not_available then raise;
  when others then return true;
end $$;

-- card_progress is versions without its writes. is_missed says that the card has changed without a note.
-- It is null for the cards that a slow query has left no time for, which then wait for a later call.
create or replace function triggerd.card_progress(_tenant text, _keys text[])
returns table (key text, version bigint, rev bigint, is_deleted boolean, pending_from bigint, error text, is_missed boolean)
language plpgsql stable as $$
declare
  _deadline timestamptz := clock_timestamp() + interval '1 second';
  _of_tenant record := triggerd.wide_work('tenant', _tenant);
  _shared bigint := least(_of_tenant.origin, (triggerd.wide_work('all', '')).origin);
  _error text := coalesce(_of_tenant.error, (select min(message) from triggerd.broken_watches()),
    (select 'PostgreSQL has restarted or failed over, and triggerd has yet to compare its copies'
     from triggerd.verified v where v.tenant = _tenant and v.server <> triggerd.server()));
begin
  return query
    with cards as materialized (
      select k as key, c.version, c.rev, c.board, c.state
      from unnest(_keys) k left join lateral (
        select c.version, c.rev, c.board, c.state from triggerd.copies c where c.kind = 'card' and c.key = k and c.tenant = _tenant limit 1) c on true),
    boards as materialized (
      select b.board, least(own.origin, pages.origin) as origin, own.error
      from (select distinct board from cards) b, triggerd.wide_work('board', b.board) own, triggerd.wide_work('page', b.board) pages),
    waits as materialized (
      select c.*, coalesce(s.error, b.error, _error) as error, least(_shared, b.origin) as wide_origin,
             least(case when s.is_rejected then 0::bigint end,
                   (select min(coalesce(n.origin, n.id)) from triggerd.journal n where n.kind = 'card' and n.key = c.key),
                   (select min(o.origin) from triggerd.outbox o where o.kind = 'card' and o.key = c.key)) as own_origin
      from cards c
      left join boards b on b.board = c.board
      left join lateral (select s.error, s.is_rejected from triggerd.stuck s where s.kind = 'card' and s.key = c.key limit 1) s on true)
    select w.key, coalesce(w.version, 0), coalesce(w.rev, 0), coalesce(w.state = '{}', true), least(w.wide_origin, w.own_origin), w.error,
           case when coalesce(w.state, '{}') = '{}' or w.error is not null or w.own_origin is not null then false
                when clock_timestamp() < _deadline then triggerd.differs(w.key, w.state) end
    from waits w;
end $$;

-- versions describes cards whose timers are due. pending_from is the lowest position of the work that may change the
-- card, or null if there is none. If there is none and triggerd has another version, one side was restored.
-- A card that has changed without a note gets one, whose position precedes every mark.
create or replace function triggerd.versions(tenant text, keys text[])
returns table (key text, version bigint, rev bigint, is_deleted boolean, pending_from bigint, mark bigint, error text, is_imported boolean)
language plpgsql security definer set search_path = pg_catalog, pg_temp set timezone = 'UTC'
set lock_timeout = '200ms' set enable_seqscan = off set jit = off as $$
declare
  _tenant text := versions.tenant;
  _is_imported boolean := exists (select from triggerd.tenants t where t.id = _tenant);
begin
  return query
    with cards as materialized (select * from triggerd.card_progress(_tenant, keys)),
    noted as (
      insert into triggerd.journal (kind, key, tenant, lane, origin, is_comparison)
      select 'card', c.key, _tenant, 'single cards', 0, true from cards c where c.is_missed)
    select c.key, c.version, c.rev, c.is_deleted, case when not c.is_missed then c.pending_from else 0 end, (select triggerd.mark()), c.error, _is_imported
    from cards c;
exception when lock_not_available then
  return query select k, 0::bigint, 0::bigint, false, 0::bigint, triggerd.mark(), 'a migration has locked a table of the query', _is_imported from unnest(keys) k;
end $$;

-- pending reports whether a tenant has work from up to a mark that isn't stuck. Without a mark, it takes the present one.
-- A note whose tenant isn't known yet counts for every tenant.
create or replace function triggerd.pending(tenant text, out is_pending boolean, inout mark bigint default null, out is_imported boolean)
language plpgsql stable security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _tenant text := pending.tenant;
begin
  mark := coalesce(mark, triggerd.mark());
  is_imported := exists (select from triggerd.tenants where id = _tenant);
  is_pending := is_imported and (
    exists (select from triggerd.journal n where n.tenant in (_tenant, triggerd.unsorted(), triggerd.unknown_tenant())
              and n.lane is not null and coalesce(n.origin, n.id) <= mark)
    or exists (select from triggerd.journal n where n.kind = 'all' and n.key = '' and n.id <= mark)
    or exists (select from triggerd.outbox o where o.tenant = _tenant and o.origin <= mark));
end $$;

-- waiting_cards returns the cards that have notes or changes, with the first and the last time of those in microseconds.
-- A trigger that is saved now fires for none of them. A note whose tenant isn't known yet counts for every tenant.
create or replace function triggerd.waiting_cards(tenant text) returns table (key text, first_at bigint, last_at bigint)
language sql stable security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
  with noted as (
    select n.key from triggerd.journal n
    where n.tenant in ($1, triggerd.unsorted(), triggerd.unknown_tenant()) and n.lane is not null and n.kind = 'card'
    union
    select s.key from triggerd.stuck s where s.tenant in ($1, triggerd.unknown_tenant()) and s.kind = 'card')
  select work.key, round(date_part('epoch', min(work.at)) * 1000000)::bigint, round(date_part('epoch', max(work.at)) * 1000000)::bigint
  from (select n.key, n.at from noted join triggerd.journal n on n.key = noted.key and n.kind = 'card'
        union all
        select o.key, o.at from triggerd.outbox o where o.tenant = $1 and o.kind = 'card') work
  where exists (select from triggerd.tenants t where t.id = $1)
  group by work.key
$$;
