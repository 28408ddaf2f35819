-- FROM A CARD'S NOTES TO ITS CHANGES.

-- noted_state returns a card after what a step has noted. is_decided is false if the noted move leads to no known column,
-- or without a patch to another board, which may change further fields.
create or replace function triggerd.noted_state(_copy triggerd.copies, _step triggerd.step, _live jsonb, out state jsonb, out is_decided boolean)
language plpgsql as $$
declare
  _place jsonb;
begin
  state := case when _step.patch is null then _copy.state else jsonb_strip_nulls(_copy.state || _step.patch) end;
  is_decided := true;
  if state -> 'tenant' is null then
    state := '{}';
    is_decided := _step.patch is not null;
  elsif not triggerd.is_whole_card(state) then
    state := _copy.state;
    is_decided := false;
  elsif _step.moved is not null and _step.patch -> 'column' is null then
    _place := triggerd.place_of(_copy, _step.moved, _live, _step.origin);
    state := state || coalesce(_place, '{}');
    is_decided := _place is not null and (_step.patch is not null or _place -> 'board' = _copy.state -> 'board');
  end if;
end $$;

-- state_before returns the present card without the work of some later steps, or null if that can't be told.
create or replace function triggerd.state_before(_copy triggerd.copies, _later triggerd.step[], _live jsonb, _origin bigint)
returns jsonb language plpgsql as $$
declare
  _state jsonb := triggerd.card_state(_live, _copy.state);
  _patched jsonb;
  _from jsonb;
begin
  if _later = '{}' then
    return _state;
  end if;
  select triggerd.merged(patch), (array_agg(moved_from order by ordinality) filter (where moved is not null))[1] into _patched, _from
  from unnest(_later) with ordinality;
  _state := jsonb_strip_nulls(_state || (select coalesce(jsonb_object_agg(field, _copy.state -> field), '{}') from jsonb_object_keys(_patched) field));
  if _from is not null and _state <> '{}' then
    _state := _state || triggerd.place_of(_copy, _from, _live, _origin);
  end if;
  return case when triggerd.is_whole_card(_state) then _state end;
end $$;

-- send_steps sends what each step has noted. Whatever the steps did beyond that merges, and is compared with the present
-- card at the last step that did more. merged is a step for what remains to be compared, or null.
-- With _is_partial, further steps follow, so nothing is compared.
create or replace function triggerd.send_steps(inout _copy triggerd.copies, _steps triggerd.step[], _live jsonb, _is_partial boolean,
  _is_imported boolean, out merged triggerd.step) language plpgsql as $$
declare
  _last_inexact integer := 0;
  _step triggerd.step;
  _noted record;
  _who jsonb;
  _after jsonb;
begin
  for i in 1 .. cardinality(_steps) loop
    _last_inexact := case when _steps[i].is_exact then _last_inexact else i end;
  end loop;
  for i in 1 .. cardinality(_steps) loop
    _step := _steps[i];
    _noted := triggerd.noted_state(_copy, _step, _live);
    if _copy.state = '{}' and merged.comments is not null then -- those waited for the card
      _step.comments := merged.comments || coalesce(_step.comments, '[]');
      merged.comments := null;
    end if;
    if _step.is_exact and _noted.is_decided then
      _copy := triggerd.send_step(_copy, _step, _noted.state, _live, _step.is_new or not _is_imported);
      continue;
    end if;

    -- A card that the tenant lacks arrives at its insert, or at the move that made it visible, so that its later moves count.
    _after := null;
    if not _is_partial and (i = _last_inexact or (_copy.state = '{}' and (_step.is_new or i > _last_inexact))) then
      _after := triggerd.state_before(_copy, _steps[i + 1 : ], _live, _step.origin);
    end if;
    if _after is not null and i < _last_inexact and triggerd.is_bot(_step.who) then
      -- A bot's creation fires nothing, so what a person may have added since merges with the later steps instead.
      _after := _after - array(select field from jsonb_object_keys(_after) field where field ~ '^(label|assignee):');
      _copy := triggerd.send_step(_copy, _step, _after, _live, _step.is_new or not _is_imported);
      merged := triggerd.step_of(_step.origin, _step.at, _step.bulk, _step.who);
      continue;
    end if;
    _who := triggerd.shared_who(merged.who, _step.who);
    _step.is_new := _step.is_new or coalesce(merged.is_new, false);
    if _after is not null and _who = _step.who then
      _copy := triggerd.send_step(_copy, _step, _after, _live, _step.is_new or not _is_imported);
      merged := null;
      continue;
    end if;

    merged := triggerd.step_of(coalesce(merged.origin, _step.origin), _step.at, _step.bulk, _who);
    merged.is_new := _step.is_new;
    if _copy.state = '{}' then
      merged.comments := _step.comments;
    else
      _step.result := null; -- without a patch, nothing shows what was refused
      _copy := triggerd.send_step(_copy, _step, _noted.state, _live, not _is_imported);
    end if;
    if _after is not null then
      _copy := triggerd.send_step(_copy, merged, _after, _live, merged.is_new or not _is_imported);
      merged := null;
    end if;
  end loop;
end $$;

-- take_notes deletes a card's notes, and returns them with the card's row in the query. One statement reads both, so that
-- they are of one snapshot. If the notes are of more than _most transactions, it takes only the first of those.
create or replace function triggerd.take_notes(_key text, _most integer, out notes triggerd.journal[], out live jsonb, out is_partial boolean)
language plpgsql as $$
declare
  _first xid8[];
begin
  if exists (select from triggerd.journal where kind = 'card' and key = _key offset _most) and _most is not null then
    _first := array(select tx from triggerd.journal where kind = 'card' and key = _key and not is_comparison
                    group by tx order by max(id) limit _most + 1);
  end if;
  is_partial := coalesce(cardinality(_first) > _most, false);
  with gone as (
    delete from triggerd.journal j
    where kind = 'card' and key = _key and (not is_partial or (tx = any (_first[ : _most]) and not is_comparison))
    returning j)
  select coalesce(array_agg(j), '{}'), (select triggerd.app_card(_key)) into notes, live from gone;
  if octet_length(live ->> 'body') > 262144 then
    live := live || jsonb_build_object('body', left(live ->> 'body', 262144));
  end if;
end $$;

-- collect_card turns a card's notes into changes: one for each transaction, and a last one for whatever still differs
-- from the application's card. After a rejected change, it imports the card, and sends only the steps' comments.
-- _most limits the number of transactions, and may be null.
create or replace function triggerd.collect_card(_key text, _most integer) returns triggerd.copies language plpgsql as $$
declare
  _copy triggerd.copies := triggerd.lock_copy('card', _key);
  _was_rejected boolean := triggerd.unstick('card', _key);
  _former_tenant text := _copy.state ->> 'tenant';
  _whole_at bigint := _copy.whole_at;
  _rev bigint := _copy.rev;
  _taken record := triggerd.take_notes(_key, case when _copy.state <> '{}' and not _was_rejected then _most end);
  _first_note bigint := 0;
  _asked record;
  _steps triggerd.step[];
  _sent record;
  _merged triggerd.step;
  _discovery triggerd.step;
  _after jsonb;
begin
  if _copy.state = '{}' then
    _first_note := coalesce((select first_note from triggerd.tenants where id = _taken.live ->> 'tenant'), 0);
  end if;
  select triggerd.steps_of(array_agg(n) filter (where not is_comparison and id >= _first_note)) as steps,
         coalesce(min(coalesce(origin, id)), 0) as origin, coalesce(max(at), now()) as at, max(bulk) as bulk,
         array_agg(holder) filter (where holder is not null) as holders,
         -- A tenant's import skips a card that was sent as a whole since. It could undo a result that is on its way.
         coalesce(bool_or(is_import and (request is null or request > _copy.whole_at)), false) or _was_rejected as is_import,
         coalesce(bool_or(is_import and request is null), false) or _was_rejected as replaces,
         bool_or(is_probe) as is_probe,
         bool_or(not triggerd.is_name_id(coalesce(actor, author))) as has_invalid_actor
    into _asked from unnest(_taken.notes) n;
  _steps := _asked.steps;
  _discovery := triggerd.step_of(_asked.origin, _asked.at, _asked.bulk, triggerd.by_bot());

  if _was_rejected then
    select jsonb_agg(comment) into _discovery.comments from unnest(_steps), jsonb_array_elements(comments) comment;
    select max(at) into _copy.active_at from (select at from unnest(_steps) where triggerd.is_person(who) union select _copy.active_at) times;
    _steps := '{}';
  end if;
  if _steps <> '{}' then
    _sent := triggerd.send_steps(_copy, _steps, _taken.live, _taken.is_partial, _asked.is_import);
    _copy := _sent._copy;
    _merged := _sent.merged;
  end if;
  if _taken.is_partial then
    insert into triggerd.journal (id, at, kind, key, tenant, lane, bulk, actor, cause, began)
    select _merged.origin, _merged.at, 'card', _key, _copy.tenant, 'bulk cards', _merged.bulk, _merged.who ->> 'actor', _merged.who ->> 'cause', _merged.at
    where _merged.who is not null;
    perform triggerd.save_copy(_copy);
    return _copy;
  end if;

  _after := triggerd.card_state(_taken.live, _copy.state);
  if _was_rejected and _after ->> 'tenant' = _copy.tenant then
    _copy.state := '{}'; -- triggerd has another state, so the card arrives again
  end if;
  if _merged.who is not null and (_after <> _copy.state or _merged.comments is not null) then
    _copy := triggerd.send_step(_copy, _merged, _after, _taken.live, _merged.is_new or not _asked.is_import);
  elsif _after <> _copy.state then
    _copy := triggerd.send_step(_copy, _discovery, _after, _taken.live, false);
  end if;

  if _asked.is_import then -- triggerd may have a card that the query lacks, whatever the copy says
    _copy := triggerd.leave(_copy, _asked.origin, triggerd.head_of(_discovery),
                            array_remove(_asked.holders || _copy.tenant, _former_tenant), _copy.state ->> 'tenant');
  end if;
  if _copy.state <> '{}' and _asked.is_import and _copy.whole_at <= _whole_at then
    -- With base, triggerd keeps its card if that has this version, and so keeps a result that is on its way.
    _copy := triggerd.send(_copy, _asked.origin, triggerd.head_of(_discovery) || triggerd.import_of(_copy.state, _taken.live, _copy.active_at)
      || jsonb_build_object('base', case when not _asked.replaces then jsonb_build_object('version', _copy.version, 'rev', _rev) end));
  elsif _copy.state <> '{}' and _asked.is_probe then
    _copy := triggerd.send(_copy, _asked.origin, triggerd.head_of(_discovery) || jsonb_build_object('state', triggerd.summary(_copy.state)));
  end if;
  perform triggerd.report('card', _key, _copy.tenant, case when _copy.state <> '{}' then concat_ws('; ',
    nullif(triggerd.left_out_of_card(_taken.live, _copy.state), ''),
    case when _asked.has_invalid_actor then 'the actor must have up to 255 bytes, and no control characters' end) end);
  perform triggerd.save_copy(_copy);
  return _copy;
end $$;
