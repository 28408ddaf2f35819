-- STATES AND PATCHES. A card's state is a flat object, such as {"tenant": "1", "column": "7", "label:3": true}.
-- So a patch is an object too, with null for "remove". The empty state means that triggerd has no such card.

create or replace aggregate triggerd.merged(jsonb) (sfunc = jsonb_concat, stype = jsonb);

-- patch returns what turns one state into another.
create or replace function triggerd.patch(_before jsonb, _after jsonb) returns jsonb language plpgsql immutable as $$
begin
  return (select coalesce(jsonb_object_agg(field, _after -> field), '{}')
          from jsonb_object_keys(_before || _after) field
          where _before -> field is distinct from _after -> field);
end $$;

-- ids returns the labels or assignees that have the given value in a state or patch.
create or replace function triggerd.ids(_state jsonb, _prefix text, _value jsonb default 'true') returns jsonb
language plpgsql immutable as $$
begin
  return (select jsonb_agg(substr(key, length(_prefix) + 1)) from jsonb_each(_state) where starts_with(key, _prefix) and value = _value);
end $$;

-- valid_time returns a date or time as it is, or null if triggerd would reject its year.
create or replace function triggerd.valid_time(_time text) returns text language sql immutable as $$
  select case when _time ~ '^(19|[2-9][0-9])[0-9][0-9]-[^B]*$' then _time end
$$;

-- members turns a list of labels or assignees into a part of a state. The loop costs a commit less than a query would.
create or replace function triggerd.members(_ids jsonb, _prefix text) returns jsonb language plpgsql immutable as $$
declare
  _members jsonb := '{}';
begin
  for i in 0 .. least(coalesce(jsonb_array_length(nullif(_ids, 'null')), 0), 1000) - 1 loop -- triggerd rejects more than 100
    continue when _ids ->> i is null;
    _members := _members || jsonb_build_object(_prefix || (_ids ->> i), true);
  end loop;
  return _members;
end $$;

-- state_of turns a row of the cards' query into a state. Empty values are absent.
create or replace function triggerd.state_of(_card jsonb) returns jsonb language plpgsql immutable as $$
begin
  return jsonb_strip_nulls(jsonb_build_object(
      'tenant', _card ->> 'tenant',
      'board', _card ->> 'board',
      'column', _card ->> 'column_id',
      'title', nullif(left(_card ->> 'title', 1024), ''),
      'body', nullif(left(_card ->> 'body', 262144), ''),
      'display_name', nullif(_card ->> 'display_name', ''),
      'locked', nullif(_card -> 'locked', 'false'),
      'due', left(triggerd.valid_time(_card ->> 'due'), 10)))
    || triggerd.members(_card -> 'labels', 'label:') || triggerd.members(_card -> 'assignees', 'assignee:');
end $$;

-- summary returns the field "state" of a card change, with which the feed skips the echo.
create or replace function triggerd.summary(_state jsonb) returns jsonb language plpgsql immutable as $$
begin
  return jsonb_build_object(
    'column', _state -> 'column',
    'due', _state -> 'due',
    'locked', _state ? 'locked',
    'labels', triggerd.ids(_state, 'label:'),
    'assignees', triggerd.ids(_state, 'assignee:'));
end $$;

-- edit turns a patch into the fields of a card change.
create or replace function triggerd.edit(_patch jsonb) returns jsonb language plpgsql immutable as $$
begin
  return jsonb_strip_nulls(jsonb_build_object(
      'board', _patch -> 'board',
      'move', _patch -> 'column',
      'add_labels', triggerd.ids(_patch, 'label:'),
      'remove_labels', triggerd.ids(_patch, 'label:', 'null'),
      'assign', triggerd.ids(_patch, 'assignee:'),
      'unassign', triggerd.ids(_patch, 'assignee:', 'null'),
      'locked', case when _patch ? 'locked' then _patch -> 'locked' = 'true' end))
    || (select coalesce(jsonb_object_agg(field, coalesce(_patch ->> field, '')), '{}')
        from unnest('{title,body,display_name,due}'::text[]) field
        where _patch ? field);
end $$;

-- snapshot_of turns a row of the boards' query into the fields of a board change, and its tenant. Each id becomes a string.
create or replace function triggerd.snapshot_of(_board jsonb) returns jsonb language plpgsql immutable as $$
declare
  _snapshot jsonb := (_board - 'id') || jsonb_build_object('tenant', _board ->> 'tenant', 'title', _board ->> 'title');
  _list text;
begin
  foreach _list in array '{columns,people,labels}'::text[] loop
    _snapshot := _snapshot || jsonb_build_object(_list, (
      select jsonb_agg(entry || jsonb_build_object('id', entry ->> 'id') order by place)
      from jsonb_array_elements(nullif(_board -> _list, 'null')) with ordinality entries (entry, place)
      where entry <> 'null'));
  end loop;
  return coalesce(jsonb_strip_nulls(_snapshot), '{}');
end $$;
