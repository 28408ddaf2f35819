-- FROM NOTES TO CHANGES. collect and receive call these functions, which lock the copy that they change.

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
-- current time in milliseconds, which is above the versions of both sides after any restore.
create or replace function triggerd.send(inout _copy triggerd.copies, _origin bigint, _change jsonb) language plpgsql as $$
declare
  _is_whole boolean := _copy.kind = 'board' or _change ?| '{import,delete}';
begin
  _copy.version := greatest(_copy.version + 1, case when _is_whole then (extract(epoch from clock_timestamp()) * 1000)::bigint end);
  _copy.rev := 0;
  if _change ?| '{create,import}' then
    _copy.whole_at := triggerd.mark();
  end if;
  _change := jsonb_strip_nulls(_change)
    || jsonb_build_object(case _copy.kind when 'card' then 'key' else 'board' end, _copy.key, 'version', _copy.version);
  insert into triggerd.outbox (origin, at, tenant, kind, key, version, is_whole, bytes, change)
  values (_origin, coalesce((_change ->> 'at')::timestamptz, now()), _copy.tenant, _copy.kind, _copy.key, _copy.version,
          _is_whole, octet_length(_change::text), _change);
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
    _copy.state := '{}';
  end if;
end $$;

-- send_board sends a board's snapshot or its deletion, if the board differs from its copy.
create or replace function triggerd.send_board(_key text, _origin bigint, _is_import boolean default false, _holders text[] default '{}')
returns void language plpgsql as $$
declare
  _copy triggerd.copies := triggerd.lock_copy('board', _key);
  _after jsonb := triggerd.snapshot_of(triggerd.app_board(_key));
begin
  if not triggerd.is_copied(_after ->> 'tenant') then
    _after := '{}';
  end if;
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
  elsif exists (select from triggerd.notes where kind = 'board' and key = _board and lane is not null)
    or exists (select from triggerd.notes where kind = 'tenant' and key = _tenant and lane is not null)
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

-- whole_card returns the fields of "create" and "import".
create or replace function triggerd.whole_card(_state jsonb) returns jsonb language plpgsql immutable as $$
begin
  return triggerd.summary(_state) || jsonb_build_object(
    'board', _state -> 'board', 'title', _state -> 'title', 'body', _state -> 'body', 'display_name', _state -> 'display_name');
end $$;

-- send_step sends the changes that take a card from its copy to the state _after. _step is a row of collect_card's loop.
create or replace function triggerd.send_step(_copy triggerd.copies, _step record, _after jsonb) returns triggerd.copies language plpgsql as $$
declare
  _head jsonb := jsonb_build_object('at', _step.at, 'bulk', left(_step.bulk, 60)) || coalesce(_step.who, '{}');
  _is_first boolean := _copy.version = 0;
  _first_note bigint;
  _refused jsonb;
  _comment jsonb;
begin
  if _copy.state <> '{}' or _step.is_import then
    _copy := triggerd.leave(_copy, _step.origin, _head, _step.holders || _copy.tenant, _after ->> 'tenant');
  end if;
  if _after = '{}' then
    _copy.active_at := null;
    return _copy;
  end if;
  if _head ->> 'actor' is not null and _head ->> 'cause' is null then
    _copy.active_at := _step.at;
  end if;
  _copy.tenant := _after ->> 'tenant';
  _copy.board := _after ->> 'board';
  if _copy.board is null or not _after ? 'column' then
    raise 'the query of the cards returns no board or no column_id for this card. Correct the query, and call triggerd.define again';
  end if;
  perform triggerd.send_board_first(_copy.tenant, _copy.board, _step.origin);

  if _copy.state <> '{}' and not _step.was_rejected then
    if _step.result is not null and _step.who is null then -- the fields of a result that the handler didn't store
      select jsonb_object_agg(field, _after -> field) into _refused from jsonb_object_keys(_step.result) field;
      _copy := triggerd.send_edit(_copy, _step.origin, _head || '{"refusal": true}', jsonb_strip_nulls(_copy.state || coalesce(_refused, '{}')));
    end if;
    _copy := triggerd.send_edit(_copy, _step.origin, _head, _after);
  end if;
  if _copy.state = '{}' or _step.is_import or _step.comments is not null then
    _head := _head || jsonb_build_object('state', triggerd.summary(_after));
    _first_note := (select first_note from triggerd.tenants where id = _copy.tenant);
  end if;
  if _is_first and _step.created > _first_note then
    _copy := triggerd.send(_copy, _step.origin, _head || jsonb_build_object('create', triggerd.whole_card(_after)));
  elsif _copy.state = '{}' or _step.is_import then
    _copy := triggerd.send(_copy, _step.origin, _head || jsonb_build_object('import', triggerd.whole_card(_after) || jsonb_build_object(
      'author', nullif(_step.live ->> 'author', ''),
      'created_at', triggerd.valid_time(_step.live ->> 'created_at')::timestamptz,
      'active_at', greatest(triggerd.valid_time(_step.live ->> 'active_at')::timestamptz, _copy.active_at))));
  end if;
  for _comment in select jsonb_array_elements(_step.comments) loop
    continue when (_comment ->> 'note')::bigint < _first_note;
    _copy := triggerd.send(_copy, _step.origin, _head || (_comment - 'note'));
  end loop;
  _copy.state := _after;
  return _copy;
end $$;

-- collect_card turns a card's notes into steps: one for each transaction with a patch, and a last one for whatever
-- still differs from the application's card. After a rejected change, all notes are one step, which imports the card.
create or replace function triggerd.collect_card(_key text) returns triggerd.copies language plpgsql as $$
declare
  _copy triggerd.copies := triggerd.lock_copy('card', _key);
  _was_rejected boolean := triggerd.unstick('card', _key);
  _step record;
  _after jsonb;
begin
  for _step in -- one statement, so that the notes and the application's card are of one snapshot
    with gone as (delete from triggerd.notes where kind = 'card' and key = _key returning *),
    steps as (select *, case when count(patch) over (partition by tx) > 0 and not _was_rejected then tx end as step from gone)
    select step is null as is_last,
           triggerd.merged(patch order by id) as patch,
           triggerd.merged(result order by id) as result,
           (select triggerd.app_card(_key)) as live,
           coalesce(min(coalesce(origin, id)), min(min(coalesce(origin, id))) over (), 0) as origin,
           coalesce(max(at), now()) as at,
           max(bulk) as bulk,
           triggerd.merged(jsonb_build_object('actor', actor, 'cause', cause) order by id) filter (where coalesce(actor, cause) is not null) as who,
           jsonb_agg(jsonb_build_object('note', id, 'actor', actor, 'cause', cause, 'comment', comment) order by id)
             filter (where comment is not null) as comments,
           array_agg(holder) filter (where holder is not null) as holders,
           min(id) filter (where is_new) as created,
           -- A tenant's import skips a card that was sent as a whole since. It could undo a result that is on its way.
           coalesce(bool_or(is_import and (request is null or request > _copy.whole_at)), false) or _was_rejected as is_import,
           _was_rejected as was_rejected
    from steps full join (select) last on false
    group by step
    order by step is null, max(id)
  loop
    _after := case when _step.is_last then triggerd.state_of(_step.live) else jsonb_strip_nulls(_copy.state || _step.patch) end;
    continue when _after = _copy.state and _step.comments is null and not _step.is_import;
    if not triggerd.is_copied(_after ->> 'tenant') then
      _after := '{}';
    end if;
    -- Patches that crossed may add up to a part of a card. The last step has the whole card.
    continue when not _step.is_last and _after <> '{}' and not _after ?& '{board,column}';
    _copy := triggerd.send_step(_copy, _step, _after);
  end loop;
  perform triggerd.save_copy(_copy);
  return _copy;
end $$;
