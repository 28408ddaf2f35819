-- STEPS. A step is what one transaction did to one card. Its "who" has the fields actor and cause of the change.

-- by_bot is the who of what no person did, such as a difference that a comparison discovers.
create or replace function triggerd.by_bot() returns jsonb language sql stable as $$
  select jsonb_build_object('actor', triggerd.bot())
$$;

create or replace function triggerd.is_bot(_who jsonb) returns boolean language sql immutable as $$
  select coalesce(starts_with(_who ->> 'actor', 'bot:'), false) and _who ->> 'cause' is null
$$;

-- is_person is also true without an actor.
create or replace function triggerd.is_person(_who jsonb) returns boolean language sql immutable as $$
  select not triggerd.is_bot(_who) and _who ->> 'cause' is null
$$;

-- shared_who returns the who of two changes that have merged. _first may be null.
create or replace function triggerd.shared_who(_first jsonb, _second jsonb) returns jsonb language sql stable as $$
  select case when _first is null or _first = _second then _second
              when triggerd.is_person(_first) or triggerd.is_person(_second) then '{}'
              else triggerd.by_bot() end
$$;

-- who_of returns a who. An actor that triggerd can't take becomes a person without a name.
create or replace function triggerd.who_of(_actor text, _cause text) returns jsonb language sql stable as $$
  select jsonb_strip_nulls(jsonb_build_object(
    'actor', case when triggerd.is_name_id(_actor) then _actor when starts_with(_actor, 'bot:') then triggerd.bot() end,
    'cause', left(_cause, 2000)))
$$;

-- steps_of turns notes of a card's writes into steps, in the order of their transactions.
-- A watch's actor column names the author of an inserted comment, and otherwise the actor.
create or replace function triggerd.steps_of(_notes triggerd.journal[]) returns triggerd.step[] language plpgsql stable as $$
begin
  return array(
    select row(origin, at, bulk, case when is_migration then '{"actor": "bot:migration"}' else triggerd.who_of(coalesce(actor, author), cause) end,
               is_exact, is_new, moved, moved_from, patch, result,
               (select jsonb_agg(jsonb_build_object('comment', text) || case when is_migration then '{"actor": "bot:migration"}'
                                 else triggerd.who_of(coalesce(c.actor, c.author), c.cause) end)
                from jsonb_to_recordset(comments) c (text text, actor text, author text, cause text)),
               backend)::triggerd.step
    from (
      select tx, began, max(id) as last_id, min(coalesce(origin, id)) as origin, max(at) as at, max(bulk) as bulk, max(backend) as backend,
             (array_agg(actor order by id desc) filter (where actor is not null))[1] as actor,
             (array_agg(cause order by id desc) filter (where cause is not null))[1] as cause,
             (array_agg(author order by id desc) filter (where author is not null and comment is null))[1] as author,
             bool_and(is_only_move) or (array_agg(patch is not null order by id desc))[1] as is_exact,
             bool_or(is_new) as is_new,
             (array_agg(moved order by id desc) filter (where moved is not null))[1] as moved,
             (array_agg(moved_from order by id) filter (where moved is not null))[1] as moved_from,
             triggerd.merged(patch order by id) as patch,
             triggerd.merged(result order by id) as result,
             jsonb_agg(jsonb_build_object('text', comment, 'actor', actor, 'author', author, 'cause', cause) order by id)
               filter (where comment is not null) as comments
      from unnest(_notes) group by tx, began) transactions,
      lateral (select coalesce(actor, author, cause) is null
                 and exists (select from triggerd.migrations m where m.began = transactions.began and m.tx = transactions.tx)) m (is_migration)
    order by last_id);
end $$;

-- step_of returns a step that has only a time and a who.
create or replace function triggerd.step_of(_origin bigint, _at timestamptz, _bulk text, _who jsonb, out step triggerd.step) language plpgsql as $$
begin
  step.origin := _origin;
  step.at := _at;
  step.bulk := _bulk;
  step.who := _who;
  step.is_new := false;
end $$;

-- head_of returns the fields that all changes of a step share.
create or replace function triggerd.head_of(_step triggerd.step) returns jsonb language sql stable as $$
  select jsonb_build_object('at', _step.at, 'bulk', case when triggerd.is_name_id(left(_step.bulk, 60)) then left(_step.bulk, 60) end) || _step.who
$$;

-- awaits_import reports whether a card that has no copy may just not have been imported yet.
create or replace function triggerd.awaits_import(_key text, _state jsonb) returns boolean language plpgsql stable as $$
begin
  return exists (select from triggerd.journal where kind = 'tenant' and key = _state ->> 'tenant' and is_import)
    or exists (select from triggerd.journal where kind = 'board' and key = _state ->> 'board' and is_import)
    or exists (select from triggerd.journal where kind = 'page' and key = _state ->> 'board' and is_import and _key = any (page))
    or not exists (select from triggerd.copies where kind = 'board' and key = _state ->> 'board' and tenant = _state ->> 'tenant' and state <> '{}');
end $$;

-- send_refusal takes back the fields of a step's result that the handler didn't store, and records what is missing.
create or replace function triggerd.send_refusal(inout _copy triggerd.copies, _step triggerd.step, _after jsonb) language plpgsql as $$
declare
  _stored jsonb;
  _missing jsonb;
begin
  select coalesce(jsonb_object_agg(key, _after -> key), '{}'), coalesce(jsonb_object_agg(key, value), '{}') into _stored, _missing
  from jsonb_each(_step.result - 'comment') where value is distinct from coalesce(_after -> key, 'null');
  if jsonb_exists(_step.result, 'comment') and _step.comments is null then
    _missing := _missing || '{"comment": true}';
  end if;
  if _missing <> '{}' then
    insert into triggerd.unfinished (key, tenant, at, backend, missing) values (_copy.key, _copy.tenant, _step.at, _step.backend, _missing)
    on conflict (key) do update set tenant = _copy.tenant, at = _step.at, backend = _step.backend, missing = _missing;
    _copy := triggerd.send_edit(_copy, _step.origin, (triggerd.head_of(_step) - 'actor') || '{"refusal": true}', jsonb_strip_nulls(_copy.state || _stored));
  end if;
end $$;

-- as_late_result recognizes the rest of a result, which a handler writes on the same connection after its transaction has
-- ended. That is no person's change, and its comment is the rule's.
create or replace function triggerd.as_late_result(inout _step triggerd.step, _copy triggerd.copies, _after jsonb) language plpgsql as $$
declare
  _missing jsonb := (select missing from triggerd.unfinished
                     where key = _copy.key and backend = _step.backend and _step.at between at and at + interval '5 seconds');
  _written jsonb;
begin
  if _missing is null then
    return;
  end if;
  _written := triggerd.patch(_copy.state, _after) || case when _step.comments is null then '{}' else '{"comment": true}' end::jsonb;
  if _written <> '{}' and _missing @> _written then
    update triggerd.unfinished set is_continued = true, missing = _missing - array(select jsonb_object_keys(_written)) where key = _copy.key;
    _step.who := triggerd.by_bot();
    _step.comments := null;
  end if;
end $$;

-- send_step sends the changes that take a card from its copy to the state _after, and then the step's comments.
-- _may_arrive is false if the step can only import a card that the tenant lacks.
create or replace function triggerd.send_step(_copy triggerd.copies, _step triggerd.step, _after jsonb, _live jsonb, _may_arrive boolean)
returns triggerd.copies language plpgsql as $$
declare
  _version bigint := _copy.version;
  _head jsonb;
  _comment jsonb;
begin
  if _step.who = '{}' then
    _step := triggerd.as_late_result(_step, _copy, _after);
  end if;
  _head := triggerd.head_of(_step);
  if _after <> '{}' and not triggerd.is_copied(_after ->> 'tenant') then
    _after := '{}';
  end if;
  if _copy.state <> '{}' and _copy.tenant is distinct from _after ->> 'tenant' then
    _copy := triggerd.leave(_copy, _step.origin, _head, array[_copy.tenant], _after ->> 'tenant');
    _copy.active_at := null;
  end if;
  if _after = '{}' then
    return _copy;
  elsif not triggerd.is_whole_card(_after) then
    raise 'the query of the cards returns no board or no column_id for this card. Correct the query, and call triggerd.define again';
  end if;
  _may_arrive := _may_arrive and _copy.state = '{}';
  if _may_arrive and not _step.is_new then
    _may_arrive := not triggerd.awaits_import(_copy.key, _after);
  end if;
  _copy.tenant := _after ->> 'tenant';
  _copy.board := _after ->> 'board';
  perform triggerd.send_board_first(_copy.tenant, _copy.board, _step.origin);

  if _copy.state = '{}' then
    _copy.active_at := case when triggerd.is_person(_step.who) then _step.at else _copy.active_at end;
    _copy := triggerd.send_arrival(_copy, _step.origin, _head, _after, _live, _may_arrive);
  else
    if _step.result is not null then
      _copy := triggerd.send_refusal(_copy, _step, _after);
    end if;
    _copy := triggerd.send_edit(_copy, _step.origin, _head, _after);
  end if;
  for _comment in select value from jsonb_array_elements(_step.comments) where value ->> 'comment' <> '' loop
    _copy := triggerd.send(_copy, _step.origin, (_head - 'actor' - 'cause') || _comment || jsonb_build_object('state', triggerd.summary(_after)));
  end loop;
  if triggerd.is_person(_step.who) then
    if _copy.version = _version and jsonb_exists(_step.who, 'actor') then -- work that the query doesn't show is activity too
      _copy := triggerd.send(_copy, _step.origin, _head || jsonb_build_object('state', triggerd.summary(_after)));
    end if;
    _copy.active_at := case when _copy.version <> _version then _step.at else _copy.active_at end;
  end if;
  return _copy;
end $$;
