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

-- chosen_members is members for a list with unusual ids. It takes the first 100 that triggerd can tell apart.
-- Those in the state _before come first, so that a further id replaces none.
create or replace function triggerd.chosen_members(_ids jsonb, _prefix text, _before jsonb) returns jsonb language sql immutable as $$
  select coalesce(jsonb_object_agg(_prefix || id, true), '{}')
  from (select id
        from (select distinct on (folded) id, is_new
              from jsonb_array_elements_text(_ids) id, triggerd.folded(id, _prefix = 'assignee:') folded,
                   lateral (select _before -> (_prefix || id) is null) n (is_new)
              where triggerd.is_name_id(id) and folded <> ''
              order by folded, is_new, id) valid
        order by is_new, id limit 100) first
$$;

-- members turns a list of labels or assignees into a part of a state. The loop costs a commit less than a query would.
create or replace function triggerd.members(_ids jsonb, _prefix text, _before jsonb) returns jsonb language plpgsql immutable as $$
declare
  _members jsonb := '{}';
  _id text;
begin
  for i in 0 .. jsonb_array_length(triggerd.list_of(_ids)) - 1 loop
    _id := _ids ->> i;
    if i = 100 or length(_id) > 255 or _id ~ '[^0-9a-z_-]' then
      return triggerd.chosen_members(_ids, _prefix, _before);
    elsif _id <> '' then
      _members := _members || jsonb_build_object(_prefix || _id, true);
    end if;
  end loop;
  return _members;
end $$;

-- card_state turns a row of the cards' query into a state. Empty values are absent, and so are those that triggerd
-- can't take. Instead of such a column, the card keeps that of its state _before.
create or replace function triggerd.card_state(_card jsonb, _before jsonb) returns jsonb language plpgsql immutable as $$
declare
  _state jsonb := jsonb_strip_nulls(jsonb_build_object(
    'tenant', _card ->> 'tenant',
    'board', _card ->> 'board',
    'column', case when not triggerd.is_place_id(_card ->> 'column_id') then coalesce(_before ->> 'column', _card ->> 'column_id')
                   else _card ->> 'column_id' end,
    'title', nullif(left(_card ->> 'title', 1024), ''),
    'body', nullif(left(_card ->> 'body', 262144), ''),
    'display_name', nullif(left(_card ->> 'display_name', 1024), ''),
    'locked', nullif(_card -> 'locked', 'false'),
    'due', left(triggerd.valid_time(_card ->> 'due'), 10)));
begin
  if _card ->> 'url' <> '' then
    _state := _state || case when triggerd.is_url(_card ->> 'url') then jsonb_build_object('url', _card ->> 'url') else '{}' end;
  end if;
  return _state || triggerd.members(_card -> 'labels', 'label:', _before) || triggerd.members(_card -> 'assignees', 'assignee:', _before);
end $$;

-- is_whole_card reports whether a state has all that a card needs. Patches that crossed may add up to less.
create or replace function triggerd.is_whole_card(_state jsonb) returns boolean language sql immutable as $$
  select jsonb_exists_all(_state, '{tenant,board,column}')
$$;

-- summary returns the field "state" of a card change, with which the feed skips the echo.
create or replace function triggerd.summary(_state jsonb) returns jsonb language plpgsql immutable as $$
begin
  return jsonb_build_object(
    'column', _state -> 'column',
    'due', _state -> 'due',
    'locked', jsonb_exists(_state, 'locked'),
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
      'locked', case when jsonb_exists(_patch, 'locked') then _patch -> 'locked' = 'true' end))
    || (select coalesce(jsonb_object_agg(field, coalesce(_patch ->> field, '')), '{}')
        from unnest('{title,body,display_name,due,url}'::text[]) field
        where jsonb_exists(_patch, field));
end $$;

-- whole_card returns the fields of "create" and "import".
create or replace function triggerd.whole_card(_state jsonb) returns jsonb language plpgsql immutable as $$
begin
  return triggerd.summary(_state) || jsonb_build_object(
    'board', _state -> 'board', 'title', _state -> 'title', 'body', _state -> 'body', 'display_name', _state -> 'display_name', 'url', _state -> 'url');
end $$;
