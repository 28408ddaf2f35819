-- WHAT TIMERS AND SAVINGS WAIT FOR. A note's id is its position, and whatever is made from the note keeps that position
-- as its origin. So a caller can wait for exactly the work that existed at a mark.

-- mark returns the highest position so far.
create or replace function triggerd.mark() returns bigint
language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select case when is_called then last_value else 0 end from triggerd.notes_id_seq
$$;

-- wide_work returns the lowest position of the notes and changes of a board or tenant that may affect its cards.
-- It also returns the error, if the cards wait for a failing query.
create or replace function triggerd.wide_work(_kind text, _key text, out origin bigint, out error text) language sql stable as $$
  select (select min(origin) from (
            select coalesce(origin, id) from triggerd.notes where kind = _kind and key = _key and (with_cards or lane is not null)
            union all
            select origin from triggerd.outbox where kind = _kind and key = _key) work (origin)),
         (select error from triggerd.stuck where kind = _kind and key = _key and retry_at is not null)
$$;

-- versions describes cards whose timers are due. pending_from is the lowest position of the work that may change the
-- card, or null if there is none. If there is none and triggerd has another version, one side was restored.
create or replace function triggerd.versions(tenant text, keys text[])
returns table (key text, version bigint, rev bigint, is_deleted boolean, pending_from bigint, mark bigint, error text, is_imported boolean)
language plpgsql stable security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _tenant text := versions.tenant;
  _of_tenant record := triggerd.wide_work('tenant', _tenant);
  _first_miss bigint := (triggerd.wide_work('watch', '')).origin;
  _shared bigint := least(_of_tenant.origin, (triggerd.wide_work('all', '')).origin, _first_miss);
  _error text := _of_tenant.error;
begin
  if _first_miss is not null then
    _error := coalesce(_error, (select min(message) from triggerd.broken_watches()));
  end if;
  return query
    with cards as materialized (
      select k as key, c.version, c.rev, c.board, c.is_deleted
      from unnest(keys) k left join lateral (
        select c.version, c.rev, c.board, c.state = '{}' as is_deleted from triggerd.copies c
        where c.kind = 'card' and c.key = k and c.tenant = _tenant limit 1) c on true),
    boards as materialized (
      select b.board, least(own.origin, pages.origin) as origin, own.error
      from (select distinct board from cards) b, triggerd.wide_work('board', b.board) own, triggerd.wide_work('page', b.board) pages)
    select c.key, coalesce(c.version, 0), coalesce(c.rev, 0), coalesce(c.is_deleted, true),
           least(_shared, b.origin, case when s.is_rejected then 0::bigint end,
                 (select min(coalesce(n.origin, n.id)) from triggerd.notes n where n.kind = 'card' and n.key = c.key),
                 (select min(o.origin) from triggerd.outbox o where o.kind = 'card' and o.key = c.key)),
           (select triggerd.mark()), coalesce(s.error, b.error, _error), exists (select from triggerd.tenants t where t.id = _tenant)
    from cards c
    left join boards b on b.board = c.board
    left join lateral (select s.error, s.is_rejected from triggerd.stuck s where s.kind = 'card' and s.key = c.key limit 1) s on true;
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
    exists (select from triggerd.notes n where n.tenant in (_tenant, '', '?') and n.lane is not null and coalesce(n.origin, n.id) <= mark)
    or exists (select from triggerd.notes n where n.kind = 'all' and n.key = '' and n.id <= mark)
    or exists (select from triggerd.outbox o where o.tenant = _tenant and o.origin <= mark));
end $$;
