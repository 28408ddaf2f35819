-- THE APPLICATION'S QUERIES. They are stored in functions: unlike a view, a function blocks no migration,
-- and unlike a row, a function survives a dump without data.

-- subquery returns a query as the table q. The line break ends a comment.
create or replace function triggerd.subquery(_query text) returns text language sql immutable as $$
  select '(' || _query || chr(10) || ') q'
$$;

-- generate_lookup creates a function that runs a statement for one key. _type is that of the column with the key.
create or replace function triggerd.generate_lookup(_name text, _returns text, _source jsonb, _type text, _statement text) returns void
language plpgsql as $generate$
declare
  _body text;
begin
  if jsonb_exists(_source, 'query') then
    -- The key is cast to the column's type, and not the reverse, so that the application's index serves.
    -- A key that isn't the text of such a value matches no row.
    _body := format($$
#variable_conflict use_column
declare
  triggerd_key %1$s;
begin
  begin
    triggerd_key := $1::%1$s;
  exception when data_exception then
    return null;
  end;
  if triggerd_key::text <> $1 then
    return null;
  end if;
  return (%2$s);
end $$, _type, _statement);
  else
    _body := format($$begin raise 'the query of the %1$s is missing. Call triggerd.define(''%1$s'', …)' using errcode = 'TD002'; end$$,
                    _source ->> 'what');
  end if;
  -- Without row_security = off, a policy could hide a card, and triggerd would delete its copy.
  execute format($$create or replace function triggerd.%I(text) returns %s language plpgsql stable
                   set search_path = %s set timezone = 'UTC' set row_security = off as %L$$,
                 _name, _returns, coalesce(_source ->> 'search_path', 'pg_catalog, pg_temp'), _body);
end $generate$;

-- generate creates the functions for the query of the cards, or of the boards:
--   app_card(key)         the card's row as JSON, or null
--   app_card_tenant(key)  only its tenant, which costs less
--   app_cards(board)      the keys of a board's cards; app_boards takes a tenant
--   app_card_source()     the argument _source, for advice and for upgrades
create or replace function triggerd.generate(_kind text, _source jsonb) returns void language plpgsql as $$
declare
  _name text := 'app_' || _kind;
  _by_id text := format('from %s where q.id = triggerd_key', triggerd.subquery(_source ->> 'query'));
  _by_parent text := format('from %s where q.%I = triggerd_key', triggerd.subquery(_source ->> 'query'), coalesce(_source ->> 'parent', 'id'));
begin
  perform triggerd.generate_lookup(_name, 'jsonb', _source, _source ->> 'id_type', 'select to_jsonb(q) ' || _by_id);
  perform triggerd.generate_lookup(_name || '_tenant', 'text', _source, _source ->> 'id_type', 'select q.tenant::text ' || _by_id);
  perform triggerd.generate_lookup(_name || 's', 'text[]', _source, _source ->> 'parent_type', 'select array_agg(q.id::text) ' || _by_parent);
  execute format('create or replace function triggerd.%I() returns jsonb language sql stable as %L',
                 _name || '_source', format('select %L::jsonb', _source));
end $$;

-- column_types returns the type of each column of a query. A domain counts as its base type, and any integer as bigint,
-- so that a later migration may widen an id.
create or replace function triggerd.column_types(_what text, _query text) returns jsonb language plpgsql as $$
declare
  _types jsonb;
  _hint text;
begin
  execute 'create view triggerd.probe as select * from ' || triggerd.subquery(_query);
  select jsonb_object_agg(a.attname, case when base in ('int2'::regtype, 'int4'::regtype) then 'bigint' else format_type(base, -1) end)
    into _types
    from pg_attribute a join pg_type t on t.oid = a.atttypid, coalesce(nullif(t.typbasetype, 0), t.oid) base
    where a.attrelid = to_regclass('triggerd.probe');
  drop view triggerd.probe;
  return coalesce(_types, '{}');
exception when others then
  get stacked diagnostics _hint = pg_exception_hint;
  raise 'triggerd: the query of the % is invalid: %. Correct the query, and call triggerd.define again', _what, sqlerrm
    using errcode = 'TD002', hint = coalesce(nullif(_hint, ''), 'The query must be one SELECT that runs by itself.');
end $$;

-- check_columns raises an error if a query lacks a column, or has one of an unknown name or a wrong type.
create or replace function triggerd.check_columns(_what text, _types jsonb) returns void language plpgsql as $$
declare
  _required text[] := case _what when 'cards' then '{id,tenant,board,column_id}' else '{id,tenant}' end;
  _optional text[] := case _what when 'cards' then '{title,body,display_name,url,labels,assignees,due,locked,author,created_at,active_at}'
                                 else '{title,columns,people,labels,card_url,one_assignee,time_zone}' end;
  _names text;
  _column text;
  _type text;
  _wanted text;
begin
  select string_agg(name, ', ') into _names from unnest(_required) name where not jsonb_exists(_types, name);
  if _names is not null then
    raise 'triggerd: the query of the % lacks these columns: %. Add them, or name them with AS', _what, _names using errcode = 'TD002';
  end if;
  select string_agg(name, ', ') into _names from jsonb_object_keys(_types - _required - _optional) name;
  if _names is not null then
    raise 'triggerd: the query of the % has unknown columns: %. Remove them, or rename them with AS to one of: %',
      _what, _names, array_to_string(_optional, ', ') using errcode = 'TD002';
  end if;
  for _column, _type in select * from jsonb_each_text(_types) loop
    _wanted := case
      when _column in ('locked', 'one_assignee') then
        case when _type <> 'boolean' then 'a boolean' end
      when _column = 'due' then -- only the application knows the time zone in which a timestamp means its day
        case when _type <> 'date' then 'a date in the board''s time zone, as from (due_at::timestamptz at time zone team.zone)::date' end
      when _column in ('created_at', 'active_at') then
        case when _type <> 'date' and _type not like 'timestamp% zone' then 'a date or a timestamp' end
      when _what = 'boards' and _column in ('columns', 'people', 'labels') then
        case when _type not in ('json', 'jsonb', 'json[]', 'jsonb[]') then 'an array of JSON objects, as from array(select jsonb_build_object(…))' end
      when _column in ('labels', 'assignees') then
        case when _type not in ('json', 'jsonb') and _type not like '%[]' then 'an array of ids, as from array(select …)' end
      when _type in ('json', 'jsonb', 'boolean', 'bytea') or _type like '%[]' then
        'a text, a number or a UUID'
      end;
    if _wanted is not null then
      raise 'triggerd: in the query of the %, the column % has the type %. Make it %', _what, _column, _type, _wanted using errcode = 'TD002';
    end if;
  end loop;
end $$;

-- define checks and stores the query for 'boards' or 'cards'. triggerd then compares all boards and cards again.
create or replace function triggerd.define(what text, query text) returns void language plpgsql as $$
declare
  _kind text := case what when 'cards' then 'card' when 'boards' then 'board' end;
  _parent text := case what when 'cards' then 'board' else 'tenant' end;
  _query text := rtrim(query, '; ' || chr(9) || chr(10) || chr(13));
  _path text := array_to_string(array(select quote_ident(name) from unnest(current_schemas(false)) name
                                      where not starts_with(name, 'pg_temp')) || 'pg_temp'::text, ', ');
  _types jsonb;
  _problem text;
begin
  if _kind is null then
    raise 'triggerd: define takes ''boards'' or ''cards'', and not %', quote_nullable(what) using errcode = 'TD002';
  end if;
  _types := triggerd.column_types(what, _query);
  perform triggerd.check_columns(what, _types);
  perform triggerd.generate(_kind, jsonb_build_object('what', what, 'query', _query, 'search_path', _path,
    'id_type', _types -> 'id', 'parent', _parent, 'parent_type', _types -> _parent));
  _problem := (triggerd.query_problem(what)).message;
  if _problem is not null then
    raise 'triggerd: %', _problem using errcode = 'TD002';
  end if;
  if _kind = 'card' then
    perform triggerd.generate_moved_columns(triggerd.plan_of_place());
  end if;
  perform triggerd.note_all();
end $$;

-- An upgrade generates the functions again. Until the first define, they only say that the query is missing.
if to_regprocedure('triggerd.app_card_source()') is null then
  perform triggerd.generate('card', '{"what": "cards"}');
  perform triggerd.generate('board', '{"what": "boards"}');
else
  perform triggerd.generate('card', triggerd.app_card_source());
  perform triggerd.generate('board', triggerd.app_board_source());
end if;
