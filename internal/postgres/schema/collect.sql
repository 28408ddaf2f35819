-- COLLECTING. triggerd's reader calls collect, which decides whose notes come next.

-- tenant_of returns the tenant whose turn collects a key. It returns null if no imported tenant has or had the key,
-- and '?' if the query fails.
create or replace function triggerd.tenant_of(_kind text, _key text) returns text language plpgsql stable as $$
declare
  _tenant text := (select tenant from triggerd.copies where kind = _kind and key = _key);
begin
  if _tenant is not null then
    return _tenant;
  end if;
  begin
    _tenant := case _kind when 'card' then triggerd.app_card_tenant(_key) when 'board' then triggerd.app_board_tenant(_key) else _key end;
  exception
    when lock_not_available then raise;
    when others then return '?';
  end;
  return (select id from triggerd.tenants where id = _tenant);
end $$;

-- sort_notes gives some new notes their tenant, drops those of tenants that aren't imported, and returns how many keys
-- it has dropped. It also takes the newest notes of each lane, so that they needn't wait for another tenant's backlog.
-- If more notes may remain, it counts all keys, so that the reader doesn't pause.
create or replace function triggerd.sort_notes() returns integer language plpgsql as $$
declare
  _dropped integer;
begin
  with picked as (
    select new.* from unnest('{0,1,2}'::smallint[]) next_lane, lateral (
      (select id, kind, key from triggerd.notes where tenant = '' and lane = next_lane order by id limit 400)
      union
      (select id, kind, key from triggerd.notes where tenant = '' and lane = next_lane order by id desc limit 100)) new),
  owners as materialized (select kind, key, array_agg(id) as ids, triggerd.tenant_of(kind, key) as tenant from picked group by kind, key),
  dropped as (
    delete from triggerd.notes where id = any (array(
      select n.id from owners o, lateral (
        select id from triggerd.notes where kind = o.kind and key = o.key and holder is null for update skip locked) n
      where o.tenant is null))),
  unstuck as (
    delete from triggerd.stuck s using owners o
    where o.tenant is null and s.kind = o.kind and s.key = o.key and s.tenant = '?'),
  sorted as (
    update triggerd.notes set tenant = free.tenant
    from (select n.id, o.tenant from owners o, lateral (select id from triggerd.notes where id = any (o.ids) for update skip locked) n
          where o.tenant is not null) free
    where notes.id = free.id)
  select count(*) filter (where tenant is null or (select count(*) from picked) >= 400) into _dropped from owners;
  return _dropped;
end $$;

-- spread_all replaces the notes about everything with a note for each tenant. A broken watch keeps one note, for
-- which timers wait. Once the watch works again, that note is about everything too.
create or replace function triggerd.spread_all() returns void language plpgsql as $$
declare
  _kinds text[] := '{all,watch}';
  _first_miss bigint := (triggerd.wide_work('watch', '')).origin;
begin
  if _first_miss is not null then
    if exists (select from triggerd.broken_watches()) then
      delete from triggerd.notes where kind = 'watch' and key = '' and id > _first_miss;
      _kinds := '{all}';
    end if;
  end if;
  with gone as (delete from triggerd.notes where kind = any (_kinds) and key = '' returning id, at)
  insert into triggerd.notes (kind, key, tenant, lane, origin, at, with_cards)
  select 'tenant', t.id, t.id, 0, first.id, first.at, true
  from (select min(id) as id, min(at) as at from gone having count(*) > 0) first, triggerd.tenants t;
end $$;

-- collect_wide takes the notes of a tenant or a board. A tenant's notes become notes of its boards. A board is sent,
-- and its cards are listed in pages, because 100,000 notes at once would delay the other tenants.
create or replace function triggerd.collect_wide(_kind text, _key text, _tenant text) returns void language plpgsql as $$
declare
  _was_rejected boolean := triggerd.unstick(_kind, _key);
  _note record;
begin
  with gone as (delete from triggerd.notes where kind = _kind and key = _key returning *)
  select min(coalesce(origin, id)) as origin, min(at) as at, max(coalesce(bulk, tx::text)) as bulk,
         bool_or(is_import) as is_import, max(coalesce(request, id)) filter (where is_import) as request,
         bool_or(with_cards) as with_cards,
         (array_agg(actor order by id desc) filter (where with_cards))[1] as actor,
         (array_agg(cause order by id desc) filter (where with_cards))[1] as cause,
         array_agg(holder) filter (where holder is not null) as holders
    into _note from gone;
  if _note.origin is null then
    return;
  end if;
  if _kind = 'tenant' then
    insert into triggerd.notes (kind, key, tenant, lane, origin, at, actor, cause, bulk, is_import, request, with_cards)
    select 'board', key, _key, 0, _note.origin, _note.at, _note.actor, _note.cause, _note.bulk, _note.is_import, _note.request, _note.with_cards
    from (select unnest(triggerd.app_boards(_key)) union
          select key from triggerd.copies where kind = 'board' and tenant = _key and (state <> '{}' or _note.is_import)) boards (key);
    return;
  end if;
  perform triggerd.send_board(_key, _note.origin, _note.is_import or _was_rejected, _note.holders);
  if _note.with_cards then
    _tenant := coalesce((select tenant from triggerd.copies where kind = 'board' and key = _key), _tenant);
    insert into triggerd.notes (kind, key, tenant, lane, origin, at, actor, cause, bulk, is_import, request, with_cards, page)
    select 'page', _key, _tenant, 3, _note.origin, _note.at, _note.actor, _note.cause, _note.bulk, _note.is_import, _note.request, true,
           array_agg(key)
    from (select key, (row_number() over () - 1) / 200 as page
          from (select unnest(triggerd.app_cards(_key)) union
                select key from triggerd.copies where kind = 'card' and board = _key and (state <> '{}' or _note.is_import)) cards (key)
          where octet_length(key) <= 2000) numbered
    group by page;
  end if;
end $$;

-- open_page replaces a tenant's oldest page with a note for each of its cards, and reports whether there was a page.
create or replace function triggerd.open_page(_tenant text) returns boolean language plpgsql as $$
begin
  with gone as (
    delete from triggerd.notes where id = (select id from triggerd.notes where tenant = _tenant and lane = 3 order by id limit 1)
    returning *)
  insert into triggerd.notes (kind, key, tenant, lane, origin, at, actor, cause, bulk, is_import, request)
  select 'card', unnest(page), tenant, 2, origin, at, actor, cause, bulk, is_import, request from gone;
  return found;
end $$;

-- next_tenants returns the tenants with notes, beginning after the one whose turn was last.
create or replace function triggerd.next_tenants(_skip text[], _limit integer) returns text[] language plpgsql as $$
declare
  _last text := coalesce((select last_tenant from triggerd.reader where id), '');
  _tenant text := _last;
  _has_wrapped boolean := false;
  _tenants text[] := '{}';
begin
  while cardinality(_tenants) < _limit loop
    _tenant := (select tenant from triggerd.notes where lane is not null and tenant > _tenant order by tenant limit 1);
    exit when _has_wrapped and (_tenant is null or _tenant > _last);
    if _tenant is null then
      _has_wrapped := true;
      _tenant := '';
    elsif _tenant <> all (_skip) then
      -- Never wait for forget, whose transaction is the application's.
      perform from triggerd.tenants where id = _tenant for key share skip locked;
      if found or not exists (select from triggerd.tenants where id = _tenant) then
        _tenants := _tenants || _tenant;
      end if;
    end if;
  end loop;
  return _tenants;
end $$;

-- try_key collects one key, and reports whether that worked. A key that fails keeps its notes, but leaves its lane,
-- so that it starves no other key.
create or replace function triggerd.try_key(_kind text, _key text, _tenant text) returns boolean language plpgsql as $$
declare
  _error text;
begin
  -- Never wait for a handler: it may be waiting for the application.
  perform from triggerd.copies where kind = _kind and key = _key for update skip locked;
  if not found and exists (select from triggerd.copies where kind = _kind and key = _key) then
    return false;
  end if;
  begin
    if _kind = 'card' then
      perform triggerd.collect_card(_key);
    else
      perform triggerd.collect_wide(_kind, _key, _tenant);
    end if;
    return true;
  exception
    when lock_not_available then raise;
    when cardinality_violation then
      _error := sqlerrm || '. A query must return one row for each id, also across tenants';
    when others then
      _error := sqlerrm;
  end;
  update triggerd.notes set lane = null where kind = _kind and key = _key and lane is not null;
  insert into triggerd.stuck as s (kind, key, tenant, error, retry_at) values (_kind, _key, _tenant, left(_error, 1000), now() + interval '1 second')
  on conflict (kind, key) do update
    set error = excluded.error, retry_at = excluded.retry_at + least((now() - s.since) / 10, interval '9 seconds');
  return false;
end $$;

-- take_turns collects up to 50 keys, in equal shares for the tenants, and retries up to 10 stuck ones. Together they
-- stay below the 64 subtransactions that PostgreSQL tracks cheaply. It returns the number of keys and pages handled.
create or replace function triggerd.take_turns(_skip text[]) returns integer language plpgsql as $$
declare
  _deadline timestamptz := clock_timestamp() + interval '250 milliseconds';
  _tenants text[] := triggerd.next_tenants(_skip, 50);
  _share integer := 50 / greatest(cardinality(_tenants), 1);
  _handled integer := 0;
  _tenant text;
  _next record;
begin
  foreach _tenant in array _tenants loop
    if (select count(*) from (select from triggerd.notes where tenant = _tenant and lane < 3 limit _share) notes) < _share then
      _handled := _handled + triggerd.open_page(_tenant)::integer;
    end if;
  end loop;
  _tenant := null;
  for _next in
    (select kind, key, t.tenant, false as is_retry
     from unnest(_tenants) with ordinality t (tenant, place), lateral (
       select kind, key, row_number() over (order by min(lane), min(id)) as round
       from (select kind, key, lane, id from triggerd.notes where tenant = t.tenant and lane < 3 order by lane, id limit _share) notes
       group by kind, key) keys
     order by round, place)
    union all
    (select kind, key, tenant, true from triggerd.stuck where retry_at <= now() and tenant <> all (_skip) order by retry_at limit 10)
  loop
    _tenant := case when _next.is_retry then _tenant else _next.tenant end;
    -- A new failure counts as handled, so that the reader doesn't pause before the keys behind it.
    if triggerd.try_key(_next.kind, _next.key, _next.tenant) then
      _handled := _handled + 1;
    elsif not _next.is_retry and exists (select from triggerd.stuck where kind = _next.kind and key = _next.key and retry_at > now()) then
      _handled := _handled + 1;
    end if;
    exit when clock_timestamp() > _deadline;
  end loop;
  if cardinality(_tenants) > 1 and _tenant is not null then
    insert into triggerd.reader (last_tenant) values (_tenant) on conflict (id) do update set last_tenant = excluded.last_tenant;
  end if;
  return _handled;
end $$;

-- collect fills the outbox from some of the notes. The tenants in skip wait. The reader calls it in a transaction of
-- its own, and again at once if it has handled something.
create or replace function triggerd.collect(skip text[] default '{}', out version integer, out handled integer, out has_changes boolean)
language plpgsql security definer set search_path = pg_catalog, pg_temp set timezone = 'UTC'
set lock_timeout = '200ms' set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  _skip text[] := coalesce(skip, '{}');
  _waiting integer := (select count(*) from (select from triggerd.outbox where tenant <> all (_skip) order by id limit 500) changes);
begin
  if current_setting('transaction_isolation') <> 'read committed' then
    raise 'triggerd: collect needs the isolation level READ COMMITTED' using errcode = 'TD001';
  end if;
  version := triggerd.version();
  handled := 0;
  -- The outbox is read in order. It stays short, so that the turns decide who is next.
  if _waiting < 500 and pg_try_advisory_xact_lock('triggerd.notes'::regclass::oid::integer, 0) then
    begin
      perform triggerd.spread_all();
      handled := triggerd.sort_notes();
      handled := handled + triggerd.take_turns(_skip);
      delete from triggerd.comments where ctid = any (array(
        select ctid from triggerd.comments where at < now() - interval '30 days' limit 100 for update skip locked));
    exception when lock_not_available then
      handled := 0; -- a migration is running, and rolling back releases its tables
    end;
  end if;
  has_changes := _waiting > 0 or exists (select from triggerd.outbox where tenant <> all (_skip));
end $$;
