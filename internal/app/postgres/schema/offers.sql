-- OFFERED ACTIONS. They are stored in a function, so that a dump without data keeps them.

-- store_offers replaces the function offers, which returns each action's title and inputs by its name.
create or replace function triggerd.store_offers(_offers jsonb) returns void language plpgsql as $$
begin
  execute format('create or replace function triggerd.offers() returns jsonb language sql stable as %L', format('select %L::jsonb', _offers));
end $$;

if to_regprocedure('triggerd.offers()') is null then
  perform triggerd.store_offers('{}');
end if;

-- is_title reports whether a text is one line that the editor can show.
create or replace function triggerd.is_title(_text text) returns boolean language sql immutable as $$
  select coalesce(length(btrim(_text)) > 0 and length(_text) <= 100 and _text !~ '[[:cntrl:]]', false)
$$;

-- input_problem returns what is wrong with one of an action's inputs, or null. _earlier has the inputs before it.
create or replace function triggerd.input_problem(_input jsonb, _earlier jsonb) returns text language sql immutable as $$
  select case
    when jsonb_typeof(_input) <> 'object' then ' must be a JSON object, such as {"name": "title", "title": "Title"}'
    when _input - '{name,title,type,optional}'::text[] <> '{}' then ' may have only name, title, type and optional'
    when jsonb_typeof(_input -> 'name') is distinct from 'string' or _input ->> 'name' !~ '^[A-Za-z_][A-Za-z0-9_]{0,62}$'
      then '.name must have 1 to 63 letters, digits and underscores, and not begin with a digit'
    when _earlier @> jsonb_build_array(jsonb_build_object('name', _input -> 'name')) then '.name is given twice'
    when jsonb_typeof(_input -> 'title') <> 'string' or not triggerd.is_title(coalesce(_input ->> 'title', 'none'))
      then '.title must be one line of 1 to 100 characters'
    when not '["text", "board", "column", "person", "label"]'::jsonb @> jsonb_build_array(coalesce(_input -> 'type', '"text"'))
      then '.type must be text, board, column, person or label'
    when _input ->> 'type' = 'board' and _earlier @> '[{"type": "board"}]' then '.type can be board for only one input'
    when jsonb_typeof(_input -> 'optional') <> 'boolean' then '.optional must be true or false'
  end
$$;

-- offer adds an action to the editor of all tenants, or replaces the action with that name.
create or replace function triggerd.offer(name text, title text, inputs jsonb default '[]', needs_card boolean default null)
returns void language plpgsql as $$
declare
  _inputs jsonb := coalesce(inputs, '[]');
  _earlier jsonb := '[]';
  _input jsonb;
  _offer jsonb;
  _problem text;
begin
  if coalesce(name, '') !~ '^[a-z0-9][a-z0-9-]{0,49}$' or name in ('app', 'app-problems') or name like '%-provided' then
    raise 'triggerd: the name of an action must have 1 to 50 lowercase letters, digits and hyphens, such as create-card. '
      'It must not be app or app-problems, or end in -provided' using errcode = 'TD002';
  end if;
  if not triggerd.is_title(title) then
    raise 'triggerd: the title of an action must be one line of 1 to 100 characters' using errcode = 'TD002';
  end if;
  if jsonb_typeof(_inputs) <> 'array' or jsonb_path_exists(_inputs, 'strict $[20]', silent => true) then
    raise 'triggerd: the inputs of an action must be a JSON array of at most 20 objects' using errcode = 'TD002';
  end if;
  for _input in select jsonb_array_elements(_inputs) loop
    _problem := triggerd.input_problem(_input, _earlier);
    if _problem is not null then
      raise 'triggerd: inputs[%]%', jsonb_array_length(_earlier), _problem using errcode = 'TD002';
    end if;
    _earlier := _earlier || jsonb_build_array(_input);
  end loop;
  if (select count(*) from jsonb_object_keys(triggerd.offers() - name)) >= 50 then
    raise 'triggerd: an application offers at most 50 actions. Call triggerd.withdraw for another one first' using errcode = 'TD002';
  end if;
  _offer := jsonb_build_object('title', title, 'inputs', _inputs) || jsonb_strip_nulls(jsonb_build_object('needs_card', needs_card));
  perform triggerd.store_offers(triggerd.offers() || jsonb_build_object(name, _offer));
end $$;

-- withdraw removes an action from all tenants, and reports whether the action was offered.
create or replace function triggerd.withdraw(name text) returns boolean language plpgsql as $$
begin
  if name is null or not jsonb_exists(triggerd.offers(), name) then
    return false;
  end if;
  perform triggerd.store_offers(triggerd.offers() - name);
  return true;
end $$;
