-- IN THE HANDLER'S TRANSACTION. The handler of the feed calls receive, and writes the result in the same transaction.

-- receive takes a verified launch of the feed, and returns null or what the handler should write: "key", and any of
-- move, add_labels, remove_labels, assign, unassign, due, locked and comment. Whatever the handler leaves out goes
-- back to triggerd as a refusal.
create or replace function triggerd.receive(tenant text, launch jsonb) returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp set timezone = 'UTC' set enable_seqscan = off set jit = off as $$
declare
  _tenant text := receive.tenant;
  _state jsonb := launch -> 'state';
  _key text := _state ->> 'key';
  _copy triggerd.copies;
  _after jsonb;
  _patch jsonb := '{}';
  _write jsonb := '{}';
begin
  if jsonb_typeof(launch) is distinct from 'object' then
    raise 'triggerd: receive takes the launch as a JSON object. Pass the body of the request, and don''t encode it again' using errcode = 'TD002';
  end if;
  if triggerd.setting('triggerd.receiving') is not null then
    raise 'triggerd: receive each launch in a transaction of its own' using errcode = 'TD002';
  end if;
  -- In a deadlock with a person, this transaction gives up before PostgreSQL picks a victim.
  perform set_config('lock_timeout', '250ms', true);
  if _key is null or not triggerd.is_copied(_tenant) then
    return null;
  end if;
  select * into _copy from triggerd.copies c where c.kind = 'card' and c.key = _key;
  if not found then -- this database was restored to a time before the card
    perform triggerd.import(_tenant, _key);
  end if;
  if _copy.tenant is distinct from _tenant then
    return null;
  end if;
  _copy := triggerd.collect_card(_key, null); -- the application's own writes go first, even those that no watch saw
  if _copy.tenant is distinct from _tenant then
    return null;
  end if;

  if launch ->> 'comment' is not null then
    insert into triggerd.comments (key, id, tenant) values (_key, launch #>> '{comment,id}', _tenant) on conflict do nothing;
    if found then
      _write := jsonb_build_object('comment', launch -> 'comment');
    end if;
  end if;
  if (_state ->> 'version')::bigint > _copy.version then -- this database was restored
    perform triggerd.import(_tenant, _key);
  elsif (_state ->> 'version')::bigint = _copy.version and (_state ->> 'rev')::bigint > _copy.rev and _copy.state <> '{}' then
    _after := triggerd.card_state((_copy.state - 'due' - 'locked') || _state || jsonb_build_object('column_id', _state -> 'column'), _copy.state);
    _patch := triggerd.patch(_copy.state, _after);
    _write := _write || triggerd.edit(_patch);
    update triggerd.copies c set state = _after, rev = (_state ->> 'rev')::bigint where c.kind = 'card' and c.key = _key;
  end if;
  if _write = '{}' then
    return null;
  end if;
  perform set_config('triggerd.receiving', _key, true);
  perform set_config('triggerd.touched', array[_key]::text, true) where triggerd.setting('triggerd.touched') is null;
  -- This note makes patch_at_commit run, even if the handler writes nothing.
  insert into triggerd.journal (kind, key, lane, actor, result, is_first)
  values ('card', _key, 'single cards', triggerd.bot(), _patch || case when jsonb_exists(_write, 'comment') then '{"comment": true}' else '{}' end::jsonb,
          triggerd.ask_for_patch(_key));
  return _write || jsonb_build_object('key', _key);
end $$;

-- check_received aborts the handler's transaction if another one has changed the card since receive.
-- The handler may have overwritten that change.
create or replace function triggerd.check_received(_key text) returns void language plpgsql set enable_seqscan = off set jit = off as $$
begin
  if exists (select from triggerd.journal where kind = 'card' and key = _key and not is_comparison and tx <> pg_current_xact_id()) then
    raise serialization_failure using message = 'triggerd: the card has changed meanwhile. Respond with an error, and the feed will retry';
  end if;
end $$;
