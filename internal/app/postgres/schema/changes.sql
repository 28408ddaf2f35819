-- SENDING CHANGES. collect and receive call these functions, which lock the copy that they change.

-- is_copied reports whether a tenant is imported, and makes forget wait until this transaction ends.
create or replace function triggerd.is_copied(_tenant text) returns boolean language plpgsql as $$
begin
  perform from triggerd.tenants where id = _tenant for key share;
  return found;
end $$;

create or replace function triggerd.lock_copy(_kind text, _key text) returns triggerd.copies language plpgsql as $$
declare
  _copy triggerd.copies;
begin
  select * into _copy from triggerd.copies where kind = _kind and key = _key for update;
  if not found then
    insert into triggerd.copies (kind, key) values (_kind, _key) on conflict do nothing;
    select * into _copy from triggerd.copies where kind = _kind and key = _key for update;
  end if;
  return _copy;
end $$;

create or replace function triggerd.save_copy(_copy triggerd.copies) returns void language plpgsql as $$
begin
  if _copy.tenant is null then -- triggerd has never heard of the key
    delete from triggerd.copies where kind = _copy.kind and key = _copy.key;
  else
    update triggerd.copies
      set tenant = _copy.tenant, board = _copy.board, version = _copy.version, rev = _copy.rev, state = _copy.state,
          whole_at = _copy.whole_at, active_at = _copy.active_at
      where kind = _copy.kind and key = _copy.key and version <> _copy.version;
  end if;
end $$;

-- unstick ends a key's stuck state, and reports whether triggerd had rejected its last change.
create or replace function triggerd.unstick(_kind text, _key text) returns boolean language plpgsql as $$
declare
  _was_rejected boolean;
begin
  delete from triggerd.stuck where kind = _kind and key = _key returning is_rejected into _was_rejected;
  return coalesce(_was_rejected, false);
end $$;

-- send queues a change with the copy's next version. A change that needs none of the earlier ones jumps to the
-- time in milliseconds, which is above the versions of both sides after any restore. A deletion or a return takes the time
-- of its write, so that it has the same version if it is collected again after a failover.
-- The copy has the state from before the change.
create or replace function triggerd.send(inout _copy triggerd.copies, _origin bigint, _change jsonb) language plpgsql as $$
declare
  _is_whole boolean := _copy.kind = 'board' or jsonb_exists_any(_change, '{import,delete}');
begin
  _copy.version := greatest(_copy.version + 1, case
    when jsonb_exists_any(jsonb_strip_nulls(_change), '{delete,returns}') and _copy.kind = 'card'
      then (date_part('epoch', (_change ->> 'at')::timestamptz) * 1000)::bigint
    when _is_whole then triggerd.clock() / 1000 end);
  _copy.rev := 0;
  if jsonb_exists_any(_change, '{create,import}') then
    _copy.whole_at := triggerd.clock();
  end if;
  _change := jsonb_strip_nulls(_change)
    || jsonb_build_object(case _copy.kind when 'card' then 'key' else 'board' end, _copy.key, 'version', _copy.version);
  loop -- until no other transaction has taken the same microsecond
    insert into triggerd.outbox (id, origin, at, tenant, kind, key, version, is_whole, bytes, change, before)
    values (greatest(triggerd.clock(), (select max(id) + 1 from triggerd.outbox)), _origin, coalesce((_change ->> 'at')::timestamptz, now()),
            _copy.tenant, _copy.kind, _copy.key, _copy.version, _is_whole, octet_length(_change::text), _change,
            case when not _is_whole then _copy.state - 'body' end)
    on conflict do nothing;
    exit when found;
  end loop;
end $$;

-- leave sends a deletion to each of the tenants that may have the key in triggerd, apart from the key's present tenant.
create or replace function triggerd.leave(inout _copy triggerd.copies, _origin bigint, _head jsonb, _holders text[], _tenant text)
language plpgsql as $$
declare
  _own text := _copy.tenant;
  _holder text;
begin
  for _holder in select distinct holder from unnest(_holders) holder where holder is not null and holder is distinct from _tenant loop
    continue when not triggerd.is_copied(_holder);
    _copy.tenant := _holder;
    _copy := triggerd.send(_copy, _origin, _head || '{"delete": true}');
  end loop;
  _copy.tenant := coalesce(_own, _copy.tenant);
  if _own is distinct from _tenant then
    if _copy.kind = 'card' and _copy.state <> '{}' then
      insert into triggerd.departures (key, tenant) values (_copy.key, _own) on conflict do nothing;
    end if;
    _copy.state := '{}';
  end if;
end $$;

-- send_board sends a board's snapshot or its deletion, if the board differs from its copy.
create or replace function triggerd.send_board(_key text, _origin bigint, _is_import boolean default false, _holders text[] default '{}')
returns void language plpgsql as $$
declare
  _copy triggerd.copies := triggerd.lock_copy('board', _key);
  _change record := triggerd.board_change(triggerd.app_board(_key));
  _after jsonb := _change.snapshot;
begin
  if not triggerd.is_copied(_after ->> 'tenant') then
    _after := '{}';
  end if;
  perform triggerd.report('board', _key, _after ->> 'tenant', case when _after <> '{}' then _change.left_out end);
  if _after <> _copy.state or _is_import then
    delete from triggerd.stuck where kind = 'board' and key = _key and retry_at is null;
    _copy := triggerd.leave(_copy, _origin, '{}', _holders || _copy.tenant, _after ->> 'tenant');
    if _after <> '{}' then
      _copy.tenant := _after ->> 'tenant';
      _copy := triggerd.send(_copy, _origin, _after - 'tenant');
    end if;
    _copy.state := _after;
  end if;
  perform triggerd.save_copy(_copy);
end $$;

-- send_board_first sends a card's board, if triggerd may lack the board or the card's column.
create or replace function triggerd.send_board_first(_tenant text, _board text, _origin bigint) returns void language plpgsql as $$
begin
  if not exists (select from triggerd.copies where kind = 'board' and key = _board and tenant = _tenant and state <> '{}') then
    perform triggerd.send_board(_board, _origin);
  elsif exists (select from triggerd.journal where kind = 'board' and key = _board and lane = 'boards')
    or exists (select from triggerd.journal where kind = 'tenant' and key = _tenant and lane = 'boards')
  then
    -- If the copy is locked, another transaction is sending the board.
    perform from triggerd.copies where kind = 'board' and key = _board for update skip locked;
    if found then
      perform triggerd.send_board(_board, _origin);
    end if;
  end if;
end $$;

-- send_edit sends the difference between a card's copy and a state, if there is one.
create or replace function triggerd.send_edit(inout _copy triggerd.copies, _origin bigint, _head jsonb, _after jsonb) language plpgsql as $$
begin
  if _after <> _copy.state then
    _copy := triggerd.send(_copy, _origin,
      _head || jsonb_build_object('state', triggerd.summary(_after)) || triggerd.edit(triggerd.patch(_copy.state, _after)));
    _copy.state := _after;
  end if;
end $$;

-- import_of returns the fields of a change that imports a state. _live is the card's row in the query, or null.
create or replace function triggerd.import_of(_state jsonb, _live jsonb, _active_at timestamptz) returns jsonb language plpgsql stable as $$
begin
  return jsonb_build_object('state', triggerd.summary(_state), 'import', triggerd.whole_card(_state) || jsonb_build_object(
    'author', case when triggerd.is_name_id(_live ->> 'author') then _live ->> 'author' end,
    'created_at', triggerd.valid_time(_live ->> 'created_at')::timestamptz,
    'active_at', greatest(triggerd.valid_time(_live ->> 'active_at')::timestamptz, _active_at)));
end $$;

-- send_arrival sends a card to a tenant that lacks it. If a write has brought the card, it is created, or returns to a
-- tenant that it has left. Otherwise it is only imported.
create or replace function triggerd.send_arrival(inout _copy triggerd.copies, _origin bigint, _head jsonb, _after jsonb, _live jsonb,
  _is_written boolean) language plpgsql as $$
begin
  if not _is_written then
    _head := _head || triggerd.import_of(_after, _live, _copy.active_at);
  elsif exists (select from triggerd.departures where tenant = _copy.tenant and key = _copy.key) then
    _head := _head || triggerd.import_of(_after, _live, _copy.active_at) || jsonb_build_object('returns', nullif(not triggerd.is_bot(_head), false));
  else
    _head := _head || jsonb_build_object('state', triggerd.summary(_after), 'create', triggerd.whole_card(_after));
  end if;
  _copy := triggerd.send(_copy, _origin, _head);
  _copy.state := _after;
end $$;
