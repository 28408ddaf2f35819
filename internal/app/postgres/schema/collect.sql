-- COLLECTING. triggerd's reader calls collect, which decides whose notes come next.

-- next_tenants returns the tenants with notes, beginning after the one whose turn was last.
create or replace function triggerd.next_tenants(_skip text[], _limit integer) returns text[] language plpgsql as $$
declare
  _last text := coalesce((select last_tenant from triggerd.reader where id), '');
  _tenant text := _last;
  _has_wrapped boolean := false;
  _tenants text[] := '{}';
begin
  while cardinality(_tenants) < _limit loop
    _tenant := (select tenant from triggerd.journal where lane is not null and tenant > _tenant order by tenant limit 1);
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
  _delay interval := '1 second';
begin
  -- Never wait for a handler: it may be waiting for the application.
  perform from triggerd.copies where kind = _kind and key = _key for update skip locked;
  if not found and exists (select from triggerd.copies where kind = _kind and key = _key) then
    return false;
  end if;
  begin
    case _kind
      when 'card' then perform triggerd.collect_card(_key, 200);
      when 'board' then perform triggerd.collect_board(_key, _tenant);
      else perform triggerd.collect_tenant(_key);
    end case;
    return true;
  exception
    when lock_not_available then raise;
    when cardinality_violation then
      _error := sqlerrm || '. A query must return one row for each id, also across tenants';
    when query_canceled then
      _error := sqlerrm || '. The queries took too long for this ' || _kind;
      _delay := '1 minute'; -- each retry holds up all tenants
    when others then
      _error := sqlerrm;
  end;
  update triggerd.journal set lane = null where kind = _kind and key = _key and lane is not null;
  insert into triggerd.stuck as s (kind, key, tenant, error, retry_at) values (_kind, _key, _tenant, left(_error, 1000), clock_timestamp() + _delay)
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
    if (select count(*) from (select from triggerd.journal where tenant = _tenant and lane < 'pages' limit _share) notes) < _share then
      _handled := _handled + triggerd.open_page(_tenant)::integer;
    end if;
  end loop;
  _tenant := null;
  for _next in
    (select kind, key, t.tenant, false as is_retry
     from unnest(_tenants) with ordinality t (tenant, place), lateral (
       select kind, key, row_number() over (order by min(lane), min(id)) as round
       from (select kind, key, lane, id from triggerd.journal where tenant = t.tenant and lane < 'pages' order by lane, id limit _share) notes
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

-- expire deletes some of the records that are older than 30 days, and of the tickets and links that have expired.
create or replace function triggerd.expire() returns void language plpgsql as $$
declare
  _limit timestamptz := now() - interval '30 days';
begin
  delete from triggerd.comments where ctid = any (array(select ctid from triggerd.comments where at < _limit limit 100 for update skip locked));
  delete from triggerd.unfinished where ctid = any (array(select ctid from triggerd.unfinished where at < _limit limit 100 for update skip locked));
  delete from triggerd.tickets where ctid = any (array(select ctid from triggerd.tickets where until < _limit limit 1000 for update skip locked));
  delete from triggerd.tickets where ctid = any (array( -- a replica has died during these attempts
    select ctid from triggerd.tickets where ticket is not null and until + '1 minute' < now() limit 100 for update skip locked));
  delete from triggerd.links where hash = any (array(select hash from triggerd.links where hash > '' and until < now() limit 100 for update skip locked));
  delete from triggerd.migrations m where began < _limit and not exists (select from triggerd.journal j where j.tx = m.tx);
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
  if _waiting < 500 and pg_try_advisory_xact_lock('triggerd.journal'::regclass::oid::integer, 0) then
    begin
      perform triggerd.adopt_notes(), triggerd.notice_missed_writes(), triggerd.spread_all();
      handled := triggerd.sort_notes(clock_timestamp() + interval '1 second');
      handled := handled + triggerd.take_turns(_skip);
      perform triggerd.expire();
    exception when lock_not_available then
      handled := 0; -- a migration is running, and rolling back releases its tables
    end;
  end if;
  has_changes := _waiting > 0 or exists (select from triggerd.outbox where tenant <> all (_skip));
end $$;
