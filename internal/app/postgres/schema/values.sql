-- VALUES. The schema leaves out what triggerd would reject, so that the rest of a change applies.

-- is_place_id reports whether a text can be the id of a tenant, a board or a column.
create or replace function triggerd.is_place_id(_id text) returns boolean language sql immutable as $$
  select length(_id) between 1 and 64 and _id !~ '[^A-Za-z0-9_-]'
$$;

-- These functions depend on the database's encoding and collations:
--   spaces     the characters that triggerd takes for white space, as the content of a bracket expression
--   invisible  the control and format characters, likewise
--   folded     the text by which triggerd compares the ids of labels, or of people
declare
  _is_unicode boolean := current_setting('server_encoding') = 'UTF8';
  _ranges text := 'create or replace function triggerd.%I() returns text language sql immutable as %L';
  _spaces text := '[:space:]';
  _invisible text := '[:cntrl:]';
begin
  if _is_unicode then
    select _spaces || string_agg(chr(low) || '-' || chr(high), '') into _spaces
    from (values (133, 133), (160, 160), (5760, 5760), (8192, 8202), (8232, 8233), (8239, 8239), (8287, 8287), (12288, 12288)) r (low, high);
    select _invisible || string_agg(chr(low) || '-' || chr(high), '') into _invisible
    from (values (1536, 1541), (1564, 1564), (1757, 1757), (1807, 1807), (2192, 2193), (2274, 2274), (6158, 6158), (8203, 8203), (8234, 8238),
                 (8288, 8303), (65279, 65279), (65529, 65531), (69821, 69821), (69837, 69837), (78896, 78911), (113824, 113827),
                 (119155, 119162), (917505, 917505)) r (low, high);
  end if;
  execute format(_ranges, 'spaces', format('select %L', _spaces));
  execute format(_ranges, 'invisible', format('select %L', _invisible));
  execute format($folded$
    create or replace function triggerd.folded(_id text, _is_person boolean) returns text language sql immutable as $$
      select %s(replace(lower(upper(regexp_replace(_id collate %I,
        '^[' || triggerd.spaces() || case when _is_person then '@' else '' end || ']+|[' || triggerd.spaces() || ']+$', '', 'g'))), 'ß', 'ss')) collate "default"
    $$$folded$,
    case when _is_unicode then 'normalize' else '' end,
    coalesce((select name from unnest('{und-x-icu,pg_c_utf8,C.utf8,C.UTF-8,en_US.utf8}'::text[]) with ordinality c (name, place)
              where to_regcollation('pg_catalog.' || quote_ident(name)) is not null order by place limit 1), 'default'));
end;

-- is_name_id reports whether a text can be the id of a label or a person.
create or replace function triggerd.is_name_id(_id text) returns boolean language sql immutable as $$
  select octet_length(_id) <= 255 and _id ~ ('[^' || triggerd.spaces() || ']') and _id !~ '[[:cntrl:]]'
$$;

-- is_url reports whether a text is an HTTP or HTTPS address without credentials. Only its query may have a bare percent sign.
create or replace function triggerd.is_url(_url text) returns boolean language sql immutable as $$
  select octet_length(_url) <= 2048
    and translate(_url, chr(63) || '#', '//') ~* ('^(http|https)://([^][/:@%{}^' || chr(96) || ']+|[[][0-9a-f:.]+[]])(:[0-9]*){0,1}(/|$)')
    and translate(_url, chr(92), ' ') !~ ('[' || triggerd.spaces() || triggerd.invisible() || '<>"|]')
    and replace(_url, '$' || '{card.key}', '') !~ '[$][{]'
    and regexp_replace(regexp_replace(_url, '^([^#' || chr(63) || ']*)[' || chr(63) || '][^#]*', chr(92) || '1'), '%[0-9a-fA-F]{2}', '', 'g') !~ '%'
$$;

-- valid_time returns a date or time as it is, or null if triggerd would reject its year.
create or replace function triggerd.valid_time(_time text) returns text language sql immutable as $$
  select case when _time ~ '^(19|[2-9][0-9])[0-9][0-9]-[^B]*$' then _time end
$$;

-- list_of returns a JSON array as it is, and an empty one for any other value.
create or replace function triggerd.list_of(_value jsonb) returns jsonb language sql immutable as $$
  select case when jsonb_typeof(_value) = 'array' then _value else '[]' end
$$;

-- report records why values of a card or board are left out. _message is null or empty if none is.
create or replace function triggerd.report(_kind text, _key text, _tenant text, _message text) returns void language plpgsql as $$
begin
  if _message <> '' then
    insert into triggerd.left_out as l (kind, key, tenant, message) values (_kind, _key, _tenant, _message)
    on conflict (kind, key) do update set tenant = _tenant, message = _message where (l.tenant, l.message) <> (_tenant, _message);
  else
    delete from triggerd.left_out where kind = _kind and key = _key;
  end if;
end $$;

-- left_out_of_card describes the values of a row of the cards' query that the card's state lacks.
create or replace function triggerd.left_out_of_card(_card jsonb, _state jsonb) returns text language plpgsql immutable as $$
begin
  return concat_ws('; ',
    case when _card ->> 'column_id' <> _state ->> 'column' then 'column_id must have 1 to 64 letters, digits, hyphens and underscores' end,
    case when _card ->> 'url' <> '' and _state -> 'url' is null then 'url must be an http or https URL without credentials or spaces' end,
    case when _card ->> 'author' <> '' and not triggerd.is_name_id(_card ->> 'author') then 'author must have up to 255 bytes, and no control characters' end,
    (select string_agg(list || ' must be an array of at most 100 ids, each with up to 255 bytes and no control characters, that differ in more than case', '; ')
     from (values ('labels', 'label:'), ('assignees', 'assignee:')) lists (list, prefix)
     where jsonb_typeof(_card -> list) not in ('array', 'null')
       or exists (select from jsonb_array_elements_text(triggerd.list_of(_card -> list)) id where id <> '' and _state -> (prefix || id) is null)));
end $$;

-- entry_of returns a board's column, person or label with those fields that triggerd takes. Each text becomes a string.
create or replace function triggerd.entry_of(_list text, _entry jsonb) returns jsonb language sql immutable as $$
  select jsonb_strip_nulls(jsonb_build_object(
    'id', _entry ->> 'id',
    'name', left(_entry ->> 'name', 1024),
    'group', case when _list = 'labels' then left(_entry ->> 'group', 1024) end,
    'terminal', case when _list <> 'people' and jsonb_typeof(_entry -> 'terminal') = 'boolean' then _entry -> 'terminal' end))
$$;

-- board_list returns the entries of a board's columns, people or labels that triggerd takes, and describes the others.
create or replace function triggerd.board_list(_list text, _value jsonb, out entries jsonb, out left_out text) language plpgsql immutable as $$
declare
  _most integer := case _list when 'columns' then 100 when 'labels' then 1000 else 5000 end;
begin
  with given as (
    select entry, entry ->> 'id' as id, place from jsonb_array_elements(triggerd.list_of(_value)) with ordinality e (entry, place)
    where entry <> 'null' and entry ->> 'id' is distinct from ''),
  valid as (
    select distinct on (case when _list = 'columns' then id else triggerd.folded(id, _list = 'people') end) entry, place from given
    where case when _list = 'columns' then triggerd.is_place_id(id) else triggerd.is_name_id(id) end
    order by case when _list = 'columns' then id else triggerd.folded(id, _list = 'people') end, place)
  select coalesce(jsonb_agg(kept order by place), '[]'),
         case when count(*) < (select count(*) from given) or jsonb_typeof(_value) not in ('array', 'null')
              then format('%s must be an array of at most %s objects, each with a valid id of its own', _list, _most)
              when bool_or(jsonb_strip_nulls(entry) - array(select jsonb_object_keys(kept)) <> '{}')
              then format('an entry of %s has an unknown field, or a terminal that is no boolean', _list) end
    into entries, left_out
    from (select entry, place, triggerd.entry_of(_list, entry) as kept from valid order by place limit _most) first;
end $$;

-- board_change turns a row of the boards' query into the fields of a board change, and its tenant.
create or replace function triggerd.board_change(_board jsonb, out snapshot jsonb, out left_out text) language plpgsql immutable as $$
declare
  _list text;
  _kept record;
begin
  snapshot := (_board - 'id') || jsonb_build_object('tenant', _board ->> 'tenant', 'title', left(_board ->> 'title', 1024),
                                                   'time_zone', _board ->> 'time_zone', 'card_url', nullif(_board ->> 'card_url', ''));
  if not triggerd.is_url(snapshot ->> 'card_url') then
    snapshot := snapshot - 'card_url';
    left_out := 'card_url must be an http or https URL without credentials or spaces, and with no other variable than {key}';
  end if;
  foreach _list in array '{columns,people,labels}'::text[] loop
    continue when _board -> _list is null;
    _kept := triggerd.board_list(_list, _board -> _list);
    snapshot := snapshot || jsonb_build_object(_list, _kept.entries);
    left_out := nullif(concat_ws('; ', left_out, _kept.left_out), '');
  end loop;
  snapshot := coalesce(jsonb_strip_nulls(snapshot), '{}');
end $$;
