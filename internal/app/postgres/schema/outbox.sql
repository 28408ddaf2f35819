-- THE OUTBOX. triggerd's reader reads each change, applies it, and calls done, repair or reject.

-- read returns the oldest changes: at least one, and then as many as fit into max_bytes.
create or replace function triggerd.read(max_rows integer, max_bytes bigint, skip text[] default '{}')
returns table (id bigint, tenant text, kind text, key text, version bigint, at timestamptz, fields jsonb)
language sql stable security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
  select id, tenant, kind, key, version, at, change
  from (select *, sum(bytes) over (order by id) as total
        from (select * from triggerd.outbox where tenant <> all (coalesce(skip, '{}')) order by id limit max_rows) oldest) summed
  where total <= max_bytes or total = bytes
  order by id
$$;

-- note_import asks for the import of a card or board. If the query doesn't return the key for _holder, that tenant gets a deletion.
create or replace function triggerd.note_import(_kind text, _key text, _holder text, _origin bigint, _is_bulk boolean default false)
returns void language sql as $$
  insert into triggerd.journal (kind, key, tenant, lane, origin, holder, is_comparison, is_import)
  values (_kind, _key, coalesce(_holder, triggerd.unsorted()),
          case when _kind = 'board' then 'boards' when _is_bulk then 'bulk cards' else 'single cards' end::triggerd.lane, _origin, _holder, true, true)
$$;

-- done deletes changes that triggerd has applied.
create or replace function triggerd.done(ids bigint[]) returns void
language plpgsql security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _boards text[];
begin
  -- Locking the tenants first avoids a deadlock with forget.
  perform from triggerd.tenants where id = any (array(select tenant from triggerd.outbox where id = any (ids))) for key share;
  with gone as (delete from triggerd.outbox where id = any (ids) returning kind, key)
  select array_agg(key) filter (where kind = 'board') into _boards from gone;
  if _boards is not null then -- a card may have been rejected because its board was missing
    perform triggerd.note_import('card', s.key, s.tenant, 0, true)
    from triggerd.stuck s join triggerd.copies c on c.kind = s.kind and c.key = s.key
    where s.kind = 'card' and s.is_rejected and c.board = any (_boards);
  end if;
end $$;

-- drop_change deletes a change that can't apply, and the key's later changes that depend on it.
-- is_replaced says that the outbox has a later change that needs none of them.
create or replace function triggerd.drop_change(_change triggerd.outbox, out dropped integer, out origin bigint, out is_replaced boolean)
language plpgsql as $$
declare
  _next_whole bigint := (select min(id) filter (where is_whole and id > _change.id) from triggerd.outbox
                         where kind = _change.kind and key = _change.key and tenant = _change.tenant);
begin
  with gone as (
    delete from triggerd.outbox o
    where o.kind = _change.kind and o.key = _change.key and o.tenant = _change.tenant
      and o.id >= _change.id and (o.id < _next_whole or _next_whole is null)
    returning o.origin)
  select count(*), min(gone.origin) into dropped, origin from gone;
  is_replaced := _next_whole is not null;
  update triggerd.outbox o set origin = least(o.origin, drop_change.origin) where id = _next_whole; -- timers keep waiting
end $$;

-- reject records why a change is invalid. The key is stuck until its next state, which is sent as an import.
create or replace function triggerd.reject(id bigint, reason text) returns void
language plpgsql security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _change triggerd.outbox;
  _drop record;
begin
  select * into _change from triggerd.outbox o where o.id = reject.id;
  if not triggerd.is_copied(_change.tenant) then -- the change is gone, or forget is deleting it
    return;
  end if;
  _drop := triggerd.drop_change(_change);
  if _drop.is_replaced or jsonb_exists(_change.change, 'delete') then -- triggerd can't have a key whose deletion is invalid
    return;
  end if;
  if _drop.dropped > 1 then -- the next state exists already
    perform triggerd.note_import(_change.kind, _change.key, _change.tenant, _drop.origin);
  else
    insert into triggerd.stuck (kind, key, tenant, error, is_rejected) values (_change.kind, _change.key, _change.tenant, left(reason, 1000), true)
    on conflict (kind, key) do update set is_rejected = true;
  end if;
end $$;
