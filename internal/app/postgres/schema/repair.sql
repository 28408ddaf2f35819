-- REPAIRS. After a failover or a restore, one side has lost changes that the other has.

-- server identifies this run of PostgreSQL, and this copy of the schema. Commits can only have been lost if it changes.
create or replace function triggerd.server() returns text language sql stable as $$
  select concat_ws(' ', date_part('epoch', pg_postmaster_start_time())::numeric,
                   (select oid from pg_database where datname = current_database()), 'triggerd.copies'::regclass::oid)
$$;

-- unverified_tenants returns some of the tenants whose copies were last compared with triggerd's on another server.
create or replace function triggerd.unverified_tenants(max_rows integer) returns table (tenant text, server text)
language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  select t.id, present from triggerd.server() present, triggerd.tenants t left join triggerd.verified v on v.tenant = t.id
  where v.server is distinct from present order by t.id limit max_rows
$$;

-- verify records that triggerd has compared a tenant's copies on a server.
create or replace function triggerd.verify(tenant text, server text) returns void
language sql security definer set search_path = pg_catalog, pg_temp as $$
  insert into triggerd.verified select id, $2 from triggerd.tenants where id = $1 for key share skip locked
  on conflict (tenant) do update set server = excluded.server
$$;

-- copied returns the copies of a tenant's cards or boards after a key. A card's state is as in its changes.
create or replace function triggerd.copied(tenant text, kind text, after text, max_rows integer)
returns table (key text, version bigint, rev bigint, state jsonb)
language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  select key, version, rev, case when $2 = 'card' then jsonb_strip_nulls(triggerd.summary(state)) end
  from (select * from triggerd.copies c where c.tenant = $1 and c.kind = $2 and c.key > $3 and c.state <> '{}' order by c.key limit $4) page
  order by key
$$;

-- probe sends an empty change of each card, or each board again. If triggerd's card has another history, it asks for
-- repair. If it has a result that the application has lost, the feed sends that again.
create or replace function triggerd.probe(tenant text, kind text, keys text[]) returns void
language sql security definer set search_path = pg_catalog, pg_temp as $$
  insert into triggerd.journal (kind, key, tenant, lane, origin, bulk, is_comparison, is_probe, is_import)
  select $2, key, $1, case $2 when 'board' then 'boards'::triggerd.lane else 'bulk cards' end, 0, 'probe', true, true, $2 = 'board'
  from unnest($3) key where $2 in ('card', 'board')
$$;

-- app_card_if_any is app_card, but returns null if the query fails.
create or replace function triggerd.app_card_if_any(_key text) returns jsonb language plpgsql stable as $$
begin
  return triggerd.app_card(_key);
exception when others then
  return null;
end $$;

-- send_start sends what triggerd needs before a change that it couldn't apply: the card as it was then, or its deletion.
create or replace function triggerd.send_start(inout _copy triggerd.copies, _change triggerd.outbox) language plpgsql as $$
declare
  _head jsonb := triggerd.by_bot() || jsonb_build_object('at', _change.at - interval '1 millisecond');
begin
  if _change.before = '{}' then
    _copy := triggerd.send(_copy, _change.origin, _head || '{"delete": true}');
  elsif not _change.is_whole then
    _copy := triggerd.send(_copy, _change.origin, _head || triggerd.import_of(
      _change.before || jsonb_build_object('body', _copy.state -> 'body'), triggerd.app_card_if_any(_copy.key), _copy.active_at));
  end if;
end $$;

-- repair handles a change whose version skips or reuses one. It imports the card as it was before the change, and sends
-- the card's waiting changes again, so that they fire their rules. applied_until is the time of the latest change that
-- triggerd has applied. Changes up to that time were collected twice, and become part of the import.
create or replace function triggerd.repair(id bigint, applied_until timestamptz default null) returns void
language plpgsql security definer set search_path = pg_catalog, pg_temp set timezone = 'UTC'
set lock_timeout = '200ms' set enable_seqscan = off set jit = off as $$
declare
  _first triggerd.outbox;
  _change triggerd.outbox;
  _copy triggerd.copies;
  _sender triggerd.copies;
begin
  select * into _first from triggerd.outbox o where o.id = repair.id;
  if not triggerd.is_copied(_first.tenant) then -- the change is gone, or forget is deleting it
    return;
  end if;
  _copy := triggerd.lock_copy(_first.kind, _first.key);
  _sender := _copy;
  _sender.tenant := _first.tenant; -- the card may have left that tenant since
  for _change in
    with gone as (delete from triggerd.outbox o where o.kind = _first.kind and o.key = _first.key and o.tenant = _first.tenant and o.id >= _first.id returning *)
    select * from gone order by gone.id
  loop
    if _sender.version = _copy.version then
      continue when date_trunc('milliseconds', _change.at) <= applied_until or (not _change.is_whole and _change.before is null);
      _sender := triggerd.send_start(_sender, _change);
    end if;
    _sender.state := _change.before;
    _sender := triggerd.send(_sender, _change.origin, _change.change);
  end loop;
  if _sender.version = _copy.version and _change.id is not null then
    perform triggerd.note_import(_first.kind, _first.key, _first.tenant, _first.origin);
  end if;
  _sender.tenant := _copy.tenant;
  _sender.state := _copy.state;
  perform triggerd.save_copy(_sender);
exception when lock_not_available then
  null; -- a handler has the card. The reader meets the change again
end $$;
