-- triggerd's schema for an application on PostgreSQL, version 1.
-- Run it as the owner of the application's tables. Running a later version upgrades the schema, and keeps its data.
do $triggerd$ begin

if current_setting('server_version_num')::integer < 140000 then
  raise 'triggerd: the schema needs PostgreSQL 14 or later' using errcode = 'TD002';
end if;
if to_regnamespace('triggerd') is null then
  create schema triggerd;
end if;
if to_regprocedure('triggerd.version()') is not null then
  if triggerd.version() > 1 then
    raise 'triggerd: the database has version % of the schema, and this is version 1. Print the schema with a later triggerd',
      triggerd.version() using errcode = 'TD002';
  end if;
end if;

-- The version is a function, so that a dump without data keeps it.
create or replace function triggerd.version() returns integer language sql stable as 'select 1';

-- TABLES. They are private: use only the documented functions.

-- Even "create index if not exists" would lock out the application's writes, so an installed schema skips the whole block.
if to_regclass('triggerd.notes') is null then

  -- The tenants whose boards and cards are copied.
  create table triggerd.tenants (
    id text primary key,
    first_note bigint not null default 0);      -- of the first import. Earlier notes create no card and add no comment

  -- What transactions have touched, and collect has yet to look at.
  create table triggerd.notes (
    id bigint generated always as identity primary key,
    tx xid8 not null default pg_current_xact_id(),
    at timestamptz not null default clock_timestamp(),
    -- card, board, tenant, all, page (some cards of the board in key), or watch (a broken watch has missed a write)
    kind text not null,
    key text not null,
    -- Whose turn collects the note. It is '' until sort_notes has seen the note, and '?' if the query failed then.
    tenant text not null default '',
    -- The order within a tenant: 0 tenants and boards, 1 single cards, 2 bulk work, 3 pages.
    -- A note without a lane gets no turn. It is a patch, is stuck, or has the kind all or watch.
    lane smallint,
    origin bigint,                              -- the id of the first note, if this note was made from another one
    actor text,
    cause text,
    bulk text,
    comment text,
    patch jsonb,                                -- what tx did to the card
    result jsonb,                               -- the patch that receive asked tx to write
    page text[],                                -- the keys of a page
    holder text,                                -- a tenant that has the key in triggerd, perhaps wrongly
    request bigint,                             -- the id of the note of the import that this note was made from
    is_new boolean not null default false,      -- tx inserted the card's own row
    is_import boolean not null default false,
    with_cards boolean not null default false,  -- also compare the board's or tenant's cards
    is_first boolean not null default false     -- this note arms at_commit
  ) with (
    vacuum_truncate = false,                    -- truncation would lock out the application's inserts
    autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);
  create index on triggerd.notes (key, kind);
  create index on triggerd.notes (tenant, lane, id) where lane is not null;

  -- The last state of each card and board on which both sides agreed. A deleted one keeps its tenant and version.
  create table triggerd.copies (
    kind text,
    key text,
    tenant text,
    board text,
    version bigint not null default 0,
    rev bigint not null default 0,
    state jsonb not null default '{}',
    whole_at bigint not null default 0,         -- the mark when the card was last sent as a whole
    active_at timestamptz,                      -- a person's last change, which an import may have to replace
    primary key (kind, key));
  create index on triggerd.copies (tenant, kind);
  create index on triggerd.copies (board) where kind = 'card';

  -- Card changes and board changes, as the API takes them, until triggerd has applied them.
  create table triggerd.outbox (
    id bigint generated always as identity primary key,
    origin bigint not null,                     -- the id of the note that led to the change
    at timestamptz not null,
    tenant text not null,
    kind text not null,
    key text not null,
    version bigint not null,
    is_whole boolean not null,                  -- the change needs none of the earlier ones
    bytes integer not null,
    change jsonb not null
  ) with (vacuum_truncate = false, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);
  create index on triggerd.outbox (key, kind);

  -- The keys whose query fails, or whose last change triggerd has rejected.
  create table triggerd.stuck (
    kind text,
    key text,
    tenant text not null,
    error text not null,
    since timestamptz not null default now(),
    retry_at timestamptz,                       -- set while the query fails
    is_rejected boolean not null default false, -- the next change must be an import
    primary key (kind, key));
  create index on triggerd.stuck (retry_at);
  create index on triggerd.stuck (tenant);

  -- The rules' comments that the handler has got.
  create table triggerd.comments (
    key text,
    id text,
    tenant text not null,
    at timestamptz not null default now(),
    primary key (key, id));
  create index on triggerd.comments (at);

  -- What the reader remembers between its calls. The table has at most one row.
  create table triggerd.reader (
    id boolean primary key default true check (id),
    last_tenant text not null default '',       -- the next turn begins after this tenant
    with_actor_at timestamptz,                  -- when triggerd last applied a person's change
    without_actor_at timestamptz);

end if;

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

-- THE APPLICATION'S QUERIES. They are stored in functions: unlike a view, a function blocks no migration,
-- and unlike a row, a function survives a dump without data.

-- generate_lookup creates a function that runs a statement for one key. _type is that of the column with the key.
create or replace function triggerd.generate_lookup(_name text, _returns text, _source jsonb, _type text, _statement text) returns void
language plpgsql as $generate$
declare
  _body text;
begin
  if _source ? 'query' then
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
  _by_id text := format(E'from (%s\n) q where q.id = triggerd_key', _source ->> 'query');
  _by_parent text := format(E'from (%s\n) q where q.%I = triggerd_key', _source ->> 'query', coalesce(_source ->> 'parent', 'id'));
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
  execute format(E'create view triggerd.probe as select * from (%s\n) q', _query);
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
  _optional text[] := case _what when 'cards' then '{title,body,display_name,labels,assignees,due,locked,author,created_at,active_at}'
                                 else '{title,columns,people,labels,card_url,one_assignee,time_zone}' end;
  _names text;
  _column text;
  _type text;
  _wanted text;
begin
  select string_agg(name, ', ') into _names from unnest(_required) name where not _types ? name;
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
      when _column in ('due', 'created_at', 'active_at') then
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
  _query text := rtrim(query, E'; \t\r\n');
  _path text := array_to_string(array(select quote_ident(name) from unnest(current_schemas(false)) name
                                      where name not like 'pg\_temp%') || 'pg_temp'::text, ', ');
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
  insert into triggerd.notes (kind, key, with_cards) values ('all', '', true);
end $$;

-- An upgrade generates the functions again. Until the first define, they only say that the query is missing.
if to_regprocedure('triggerd.app_card_source()') is null then
  perform triggerd.generate('card', '{"what": "cards"}');
  perform triggerd.generate('board', '{"what": "boards"}');
else
  perform triggerd.generate('card', triggerd.app_card_source());
  perform triggerd.generate('board', triggerd.app_board_source());
end if;

-- WATCHES. A watch is a trigger that calls triggerd.note, and its settings are the trigger's arguments.

-- is_own_table reports whether inserting a row creates a card: the column is the table's own key, and refers to no other table.
create or replace function triggerd.is_own_table(_relation regclass, _column text) returns boolean language plpgsql stable as $$
declare
  _number smallint := (select attnum from pg_attribute where attrelid = _relation and attname = _column);
begin
  if exists (select from pg_constraint where conrelid = _relation and contype = 'p' and conkey = array[_number]) then
    return true;
  end if;
  return exists (select from pg_index where indrelid = _relation and indisunique and _number = any (indkey) and (indisprimary or indnkeyatts = 1))
    and not exists (select from pg_constraint where conrelid = _relation and contype = 'f' and _number = any (conkey));
end $$;

-- missing_columns lists those of the columns that a table lacks, or returns null.
create or replace function triggerd.missing_columns(_relation regclass, _columns text[]) returns text language sql stable as $$
  select string_agg(name, ', ') from unnest(_columns) name
  where not exists (select from pg_attribute where attrelid = _relation and attname = name and attnum > 0)
$$;

-- watch makes each write to a table leave a note. Name the column with the id of the card, the board or the tenant.
--   with_cards  the table also affects the cards of that board or tenant, as a time zone does
--   ignore      columns whose updates don't matter
--   actor       the column with the person, if the setting triggerd.actor is empty
--   comment     the column whose text an insert adds as a comment
--   matching    only rows with these values count
create or replace function triggerd.watch(relation regclass, card text default null, board text default null, tenant text default null,
  with_cards boolean default false, ignore text[] default '{}', actor text default null, comment text default null,
  matching jsonb default '{}') returns void language plpgsql as $$
declare
  _kind text := case when card is not null then 'card' when board is not null then 'board' else 'tenant' end;
  _column text := coalesce(card, board, tenant);
  _ignore text[] := array_remove(coalesce(ignore, '{}'), null);
  _matching jsonb := coalesce(matching, '{}');
  _needed text[];
  _missing text;
begin
  if num_nonnulls(card, board, tenant) <> 1 then
    raise 'triggerd: the watch of % needs exactly one of card, board and tenant, as in card => ''id''', relation using errcode = 'TD002';
  end if;
  if (select relkind not in ('r', 'p') from pg_class where oid = relation) then
    raise 'triggerd: % is no table. Watch the tables that it reads', relation using errcode = 'TD002';
  end if;
  if comment is not null and card is null then
    raise 'triggerd: the watch of % has comment, so it needs card', relation using errcode = 'TD002';
  end if;
  if jsonb_typeof(_matching) <> 'object' then
    raise 'triggerd: in the watch of %, matching must be a JSON object of columns and values', relation using errcode = 'TD002';
  end if;
  _needed := array_remove(array[_column, actor, comment], null) || array(select jsonb_object_keys(_matching));
  _missing := triggerd.missing_columns(relation, _needed || _ignore);
  if _missing is not null then
    raise 'triggerd: the table % lacks these columns: %. Correct the call of triggerd.watch', relation, _missing using errcode = 'TD002';
  end if;
  if _column = any (_ignore) then
    raise 'triggerd: the watch of % can''t ignore %, which has its id', relation, _column using errcode = 'TD002';
  end if;
  -- The triggers are not deferred, and have no list of columns. Either would make some migrations fail.
  execute format('create or replace trigger %I after insert or update or delete on %s for each row
                  execute function triggerd.note(%L, %L, %L, %L, %L, %L, %L, %L, %L)', 'triggerd_' || _kind, relation,
                 _kind, _column, _ignore, _matching, coalesce(actor, ''), coalesce(comment, ''),
                 coalesce(with_cards, false), triggerd.is_own_table(relation, card), _needed);
  execute format('create or replace trigger triggerd_truncate after truncate on %s execute function triggerd.note()', relation);
  insert into triggerd.notes (kind, key, with_cards) values ('all', '', true);
end $$;

-- watches returns each watched table, and the columns that its watch needs but a migration has removed.
create or replace function triggerd.watches() returns table (relation regclass, missing text) language sql stable as $$
  select tgrelid::regclass,
         triggerd.missing_columns(tgrelid, convert_from(decode(needed, 'escape'), current_setting('server_encoding'))::text[])
  from pg_trigger, split_part(encode(tgargs, 'escape'), E'\\000', 9) needed
  where tgfoid = to_regprocedure('triggerd.note()') and tgnargs > 0 and tgparentid = 0 and tgenabled in ('O', 'A')
$$;

-- broken_watches describes the watches that name a missing column.
create or replace function triggerd.broken_watches() returns table (relation regclass, message text) language sql stable as $$
  select relation, format('The watch of %s names columns that the table no longer has: %s. Call triggerd.watch again.', relation, missing)
  from triggerd.watches() where missing is not null
$$;

-- IN THE APPLICATION'S TRANSACTION. It only inserts into notes, so it has nothing to wait for.

-- setting returns one of the application's settings, or null.
create or replace function triggerd.setting(_name text) returns text language sql stable as $$
  select nullif(current_setting(_name, true), '')
$$;

-- note_card leaves a card's note. The transaction's first one arms at_commit, and its other cards share a bulk id.
-- The setting triggerd.touched has the transaction's cards, or "many" if they are more than 100.
create or replace function triggerd.note_card(_key text, _actor text, _cause text, _comment text, _is_new boolean, _result jsonb default null)
returns void language plpgsql as $$
declare
  _touched text := triggerd.setting('triggerd.touched');
  _keys text[] := case when _touched is null then '{}' else nullif(_touched, 'many')::text[] end;
  _bulk text := triggerd.setting('triggerd.bulk');
  _unused text;
begin
  if _touched is null then
    set constraints triggerd.at_commit deferred; -- even after SET CONSTRAINTS ALL IMMEDIATE
  elsif _key is distinct from _keys[1] then
    _bulk := coalesce(_bulk, pg_current_xact_id()::text);
  end if;
  if _key <> all (_keys) then -- an assignment costs less than PERFORM
    _unused := set_config('triggerd.touched', case when cardinality(_keys) < 100 then (_keys || _key)::text else 'many' end, true);
  end if;
  insert into triggerd.notes (kind, key, lane, actor, cause, bulk, comment, result, is_new, is_first)
  values ('card', _key, case when _bulk is null then 1 else 2 end, _actor, _cause, _bulk, _comment, _result, _is_new, _touched is null);
end $$;

-- readable_columns returns some columns of a row that jsonb refuses as a whole, such as one with "\u0000" in a json column.
create or replace function triggerd.readable_columns(_row anyelement, _columns text[]) returns jsonb language plpgsql stable as $$
declare
  _values jsonb := '{}';
  _column text;
  _value jsonb;
begin
  foreach _column in array _columns loop
    begin
      execute format('select to_jsonb(($1).%I)', _column) into _value using _row;
      _values := _values || jsonb_build_object(_column, _value);
    exception
      when undefined_column then null; -- note reports the broken watch
      when others then _values := _values || jsonb_build_object(_column, null);
    end;
  end loop;
  return _values;
end $$;

-- note is the trigger on the application's tables. It reads rows as JSON, so no migration makes it fail. Its arguments:
--   0 kind, 1 the id's column, 2 ignore, 3 matching, 4 actor, 5 comment, 6 with_cards, 7 is_own_table, 8 the needed columns
create or replace function triggerd.note() returns trigger language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _old jsonb;
  _new jsonb;
  _key text;
  _actor text;
  _cause text;
  _comment text;
  _new_key text;
begin
  if tg_op = 'TRUNCATE' then
    insert into triggerd.notes (kind, key, with_cards) values ('all', '', true);
    return null;
  end if;
  begin -- this block writes nothing, so it uses up no transaction id
    _old := to_jsonb(old);
    _new := to_jsonb(new);
    if _old - tg_argv[2]::text[] = _new - tg_argv[2]::text[] then
      return null;
    end if;
  exception when others then
    _old := case when tg_op <> 'INSERT' then triggerd.readable_columns(old, tg_argv[8]::text[]) end;
    _new := case when tg_op <> 'DELETE' then triggerd.readable_columns(new, tg_argv[8]::text[]) end;
  end;
  if not coalesce(_new, _old) ?& tg_argv[8]::text[] then
    insert into triggerd.notes (kind, key, with_cards) values ('watch', '', true);
  end if;
  if triggerd.setting('triggerd.receiving') is null then -- a rule's result is nobody's change
    _actor := coalesce(triggerd.setting('triggerd.actor'), nullif(_new ->> tg_argv[4], ''));
    _cause := triggerd.setting('triggerd.cause');
    _comment := case when tg_op = 'INSERT' then nullif(left(_new ->> tg_argv[5], 4096), '') end;
  end if;
  _key := case when _old @> tg_argv[3]::jsonb then _old ->> tg_argv[1] end;
  _new_key := case when _new @> tg_argv[3]::jsonb then _new ->> tg_argv[1] end;
  foreach _key in array array[nullif(_key, _new_key), _new_key] loop
    -- The index of notes could refuse a longer key, and triggerd takes none above 250 bytes.
    continue when _key is null or octet_length(_key) > 2000;
    if tg_argv[0] = 'card' then
      perform triggerd.note_card(_key, _actor, _cause, _comment, tg_op = 'INSERT' and tg_argv[7]::boolean);
    else
      insert into triggerd.notes (kind, key, lane, actor, cause, with_cards) values (tg_argv[0], _key, 0, _actor, _cause, tg_argv[6]::boolean);
    end if;
  end loop;
  return null;
end $$;

-- pending_patch returns the sum of a card's patches. It returns null if another transaction has left a note without a
-- patch, or if there are so many notes that a long outage would slow down a busy card.
create or replace function triggerd.pending_patch(_key text) returns jsonb language plpgsql stable as $$
begin
  return (select coalesce(triggerd.merged(patch order by id), '{}')
          from (select id, patch, nullif(tx, pg_current_xact_id()) as other from triggerd.notes
                where kind = 'card' and key = _key and origin is null limit 200) pending
          having count(*) < 200 and count(distinct other) = count(distinct other) filter (where patch is not null));
end $$;

-- own_patch returns what this transaction has done to a card, or null if it can't tell.
--
-- It needs no lock. A patch commits with its writes, so in any one snapshot, the card minus its copy and the visible
-- patches is exactly this transaction's work. The function is stable, and so it has one snapshot. If two transactions
-- write the same row, the application's own row lock orders their patches. Otherwise the patches commute, and
-- collect corrects any remainder.
create or replace function triggerd.own_patch(_key text) returns jsonb language plpgsql stable as $$
declare
  _expected jsonb;
  _is_alone boolean;
begin
  select coalesce((select state from triggerd.copies where kind = 'card' and key = _key), '{}'),
         not exists (select from triggerd.notes where kind = 'card' and key = _key and (tx <> pg_current_xact_id() or patch is not null))
    into _expected, _is_alone;
  if not _is_alone then
    _expected := jsonb_strip_nulls(_expected || triggerd.pending_patch(_key));
  end if;
  if _expected is null then
    return null;
  end if;
  if _expected = '{}' then
    if not exists (select from triggerd.tenants where id = (select triggerd.app_card_tenant(_key))) then
      return null;
    end if;
  end if;
  return triggerd.patch(_expected, triggerd.state_of(triggerd.app_card(_key)));
end $$;

-- own_patches returns the patches of some cards by key. It gives up if a query is broken, or a migration has locked a table.
-- Here and in other functions, the planner mustn't trust statistics that say that a table of this schema is empty.
create or replace function triggerd.own_patches(_keys text[]) returns jsonb language plpgsql
set lock_timeout = '20ms' set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  _patches jsonb := '{}';
  _key text;
begin
  foreach _key in array _keys loop
    _patches := _patches || jsonb_build_object(_key, triggerd.own_patch(_key));
  end loop;
  -- Rolling back releases the locks on the tables that only the query reads. The transaction may still have to wait,
  -- as for a deferred foreign key, and would then deadlock with a migration that waits for those tables.
  raise sqlstate 'TD000';
exception when others then
  return _patches;
end $$;

-- at_commit records what this transaction did to each card, so that every move keeps its order and its actor.
-- It is optional: without a patch, collect compares the card later.
create or replace function triggerd.at_commit() returns trigger language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _touched text := triggerd.setting('triggerd.touched');
  _receiving text := triggerd.setting('triggerd.receiving');
  _unused text := set_config('triggerd.touched', '', true);
  _patches jsonb;
begin
  if _receiving is not null then
    perform triggerd.check_received(_receiving); -- only the handler's transaction is ever aborted
  elsif current_setting('transaction_isolation') = 'serializable' then
    return null; -- any read could make this or another transaction fail
  end if;
  if _touched <> 'many' then
    _patches := triggerd.own_patches(_touched::text[]);
    insert into triggerd.notes (kind, key, patch) select 'card', key, value from jsonb_each(_patches) where value <> 'null';
  end if;
  return null;
end $$;

-- The deferred trigger is on notes. On the application's tables, its pending events would make ALTER TABLE fail.
if not exists (select from pg_trigger where tgrelid = 'triggerd.notes'::regclass and tgname = 'at_commit') then
  create constraint trigger at_commit after insert on triggerd.notes deferrable initially deferred
    for each row when (new.is_first) execute function triggerd.at_commit();
end if;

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

-- COLLECTING. triggerd's reader calls collect, which decides whose notes come next.

-- tenant_of returns the tenant whose turn collects a key. It returns null if no imported tenant has or had the key,
-- and '?' if the query fails.
create or replace function triggerd.tenant_of(_kind text, _key text) returns text language plpgsql stable as $$
declare
  _tenant text := (select tenant from triggerd.copies where kind = _kind and key = _key);
begin
  if _tenant is not null then
    return _tenant;
  end if;
  begin
    _tenant := case _kind when 'card' then triggerd.app_card_tenant(_key) when 'board' then triggerd.app_board_tenant(_key) else _key end;
  exception
    when lock_not_available then raise;
    when others then return '?';
  end;
  return (select id from triggerd.tenants where id = _tenant);
end $$;

-- sort_notes gives some new notes their tenant, drops those of tenants that aren't imported, and returns how many keys
-- it has dropped. It also takes the newest notes of each lane, so that they needn't wait for another tenant's backlog.
-- If more notes may remain, it counts all keys, so that the reader doesn't pause.
create or replace function triggerd.sort_notes() returns integer language plpgsql as $$
declare
  _dropped integer;
begin
  with picked as (
    select new.* from unnest('{0,1,2}'::smallint[]) next_lane, lateral (
      (select id, kind, key from triggerd.notes where tenant = '' and lane = next_lane order by id limit 400)
      union
      (select id, kind, key from triggerd.notes where tenant = '' and lane = next_lane order by id desc limit 100)) new),
  owners as materialized (select kind, key, array_agg(id) as ids, triggerd.tenant_of(kind, key) as tenant from picked group by kind, key),
  dropped as (
    delete from triggerd.notes where id = any (array(
      select n.id from owners o, lateral (
        select id from triggerd.notes where kind = o.kind and key = o.key and holder is null for update skip locked) n
      where o.tenant is null))),
  unstuck as (
    delete from triggerd.stuck s using owners o
    where o.tenant is null and s.kind = o.kind and s.key = o.key and s.tenant = '?'),
  sorted as (
    update triggerd.notes set tenant = free.tenant
    from (select n.id, o.tenant from owners o, lateral (select id from triggerd.notes where id = any (o.ids) for update skip locked) n
          where o.tenant is not null) free
    where notes.id = free.id)
  select count(*) filter (where tenant is null or (select count(*) from picked) >= 400) into _dropped from owners;
  return _dropped;
end $$;

-- spread_all replaces the notes about everything with a note for each tenant. A broken watch keeps one note, for
-- which timers wait. Once the watch works again, that note is about everything too.
create or replace function triggerd.spread_all() returns void language plpgsql as $$
declare
  _kinds text[] := '{all,watch}';
  _first_miss bigint := (triggerd.wide_work('watch', '')).origin;
begin
  if _first_miss is not null then
    if exists (select from triggerd.broken_watches()) then
      delete from triggerd.notes where kind = 'watch' and key = '' and id > _first_miss;
      _kinds := '{all}';
    end if;
  end if;
  with gone as (delete from triggerd.notes where kind = any (_kinds) and key = '' returning id, at)
  insert into triggerd.notes (kind, key, tenant, lane, origin, at, with_cards)
  select 'tenant', t.id, t.id, 0, first.id, first.at, true
  from (select min(id) as id, min(at) as at from gone having count(*) > 0) first, triggerd.tenants t;
end $$;

-- collect_wide takes the notes of a tenant or a board. A tenant's notes become notes of its boards. A board is sent,
-- and its cards are listed in pages, because 100,000 notes at once would delay the other tenants.
create or replace function triggerd.collect_wide(_kind text, _key text, _tenant text) returns void language plpgsql as $$
declare
  _was_rejected boolean := triggerd.unstick(_kind, _key);
  _note record;
begin
  with gone as (delete from triggerd.notes where kind = _kind and key = _key returning *)
  select min(coalesce(origin, id)) as origin, min(at) as at, max(coalesce(bulk, tx::text)) as bulk,
         bool_or(is_import) as is_import, max(coalesce(request, id)) filter (where is_import) as request,
         bool_or(with_cards) as with_cards,
         (array_agg(actor order by id desc) filter (where with_cards))[1] as actor,
         (array_agg(cause order by id desc) filter (where with_cards))[1] as cause,
         array_agg(holder) filter (where holder is not null) as holders
    into _note from gone;
  if _note.origin is null then
    return;
  end if;
  if _kind = 'tenant' then
    insert into triggerd.notes (kind, key, tenant, lane, origin, at, actor, cause, bulk, is_import, request, with_cards)
    select 'board', key, _key, 0, _note.origin, _note.at, _note.actor, _note.cause, _note.bulk, _note.is_import, _note.request, _note.with_cards
    from (select unnest(triggerd.app_boards(_key)) union
          select key from triggerd.copies where kind = 'board' and tenant = _key and (state <> '{}' or _note.is_import)) boards (key);
    return;
  end if;
  perform triggerd.send_board(_key, _note.origin, _note.is_import or _was_rejected, _note.holders);
  if _note.with_cards then
    _tenant := coalesce((select tenant from triggerd.copies where kind = 'board' and key = _key), _tenant);
    insert into triggerd.notes (kind, key, tenant, lane, origin, at, actor, cause, bulk, is_import, request, with_cards, page)
    select 'page', _key, _tenant, 3, _note.origin, _note.at, _note.actor, _note.cause, _note.bulk, _note.is_import, _note.request, true,
           array_agg(key)
    from (select key, (row_number() over () - 1) / 200 as page
          from (select unnest(triggerd.app_cards(_key)) union
                select key from triggerd.copies where kind = 'card' and board = _key and (state <> '{}' or _note.is_import)) cards (key)
          where octet_length(key) <= 2000) numbered
    group by page;
  end if;
end $$;

-- open_page replaces a tenant's oldest page with a note for each of its cards, and reports whether there was a page.
create or replace function triggerd.open_page(_tenant text) returns boolean language plpgsql as $$
begin
  with gone as (
    delete from triggerd.notes where id = (select id from triggerd.notes where tenant = _tenant and lane = 3 order by id limit 1)
    returning *)
  insert into triggerd.notes (kind, key, tenant, lane, origin, at, actor, cause, bulk, is_import, request)
  select 'card', unnest(page), tenant, 2, origin, at, actor, cause, bulk, is_import, request from gone;
  return found;
end $$;

-- next_tenants returns the tenants with notes, beginning after the one whose turn was last.
create or replace function triggerd.next_tenants(_skip text[], _limit integer) returns text[] language plpgsql as $$
declare
  _last text := coalesce((select last_tenant from triggerd.reader where id), '');
  _tenant text := _last;
  _has_wrapped boolean := false;
  _tenants text[] := '{}';
begin
  while cardinality(_tenants) < _limit loop
    _tenant := (select tenant from triggerd.notes where lane is not null and tenant > _tenant order by tenant limit 1);
    exit when _has_wrapped and (_tenant is null or _tenant > _last);
    if _tenant is null then
      _has_wrapped := true;
      _tenant := '';
    elsif _tenant <> all (_skip) then
      -- Never wait for forget, whose transaction is the application's.
      perform from triggerd.tenants where id = _tenant for key share skip locked;
      if found or not exists (select from triggerd.tenants where id = _tenant) then
        _tenants := _tenants || _tenant;
      end if;
    end if;
  end loop;
  return _tenants;
end $$;

-- try_key collects one key, and reports whether that worked. A key that fails keeps its notes, but leaves its lane,
-- so that it starves no other key.
create or replace function triggerd.try_key(_kind text, _key text, _tenant text) returns boolean language plpgsql as $$
declare
  _error text;
begin
  -- Never wait for a handler: it may be waiting for the application.
  perform from triggerd.copies where kind = _kind and key = _key for update skip locked;
  if not found and exists (select from triggerd.copies where kind = _kind and key = _key) then
    return false;
  end if;
  begin
    if _kind = 'card' then
      perform triggerd.collect_card(_key);
    else
      perform triggerd.collect_wide(_kind, _key, _tenant);
    end if;
    return true;
  exception
    when lock_not_available then raise;
    when cardinality_violation then
      _error := sqlerrm || '. A query must return one row for each id, also across tenants';
    when others then
      _error := sqlerrm;
  end;
  update triggerd.notes set lane = null where kind = _kind and key = _key and lane is not null;
  insert into triggerd.stuck as s (kind, key, tenant, error, retry_at) values (_kind, _key, _tenant, left(_error, 1000), now() + interval '1 second')
  on conflict (kind, key) do update
    set error = excluded.error, retry_at = excluded.retry_at + least((now() - s.since) / 10, interval '9 seconds');
  return false;
end $$;

-- take_turns collects up to 50 keys, in equal shares for the tenants, and retries up to 10 stuck ones. Together they
-- stay below the 64 subtransactions that PostgreSQL tracks cheaply. It returns the number of keys and pages handled.
create or replace function triggerd.take_turns(_skip text[]) returns integer language plpgsql as $$
declare
  _deadline timestamptz := clock_timestamp() + interval '250 milliseconds';
  _tenants text[] := triggerd.next_tenants(_skip, 50);
  _share integer := 50 / greatest(cardinality(_tenants), 1);
  _handled integer := 0;
  _tenant text;
  _next record;
begin
  foreach _tenant in array _tenants loop
    if (select count(*) from (select from triggerd.notes where tenant = _tenant and lane < 3 limit _share) notes) < _share then
      _handled := _handled + triggerd.open_page(_tenant)::integer;
    end if;
  end loop;
  _tenant := null;
  for _next in
    (select kind, key, t.tenant, false as is_retry
     from unnest(_tenants) with ordinality t (tenant, place), lateral (
       select kind, key, row_number() over (order by min(lane), min(id)) as round
       from (select kind, key, lane, id from triggerd.notes where tenant = t.tenant and lane < 3 order by lane, id limit _share) notes
       group by kind, key) keys
     order by round, place)
    union all
    (select kind, key, tenant, true from triggerd.stuck where retry_at <= now() and tenant <> all (_skip) order by retry_at limit 10)
  loop
    _tenant := case when _next.is_retry then _tenant else _next.tenant end;
    -- A new failure counts as handled, so that the reader doesn't pause before the keys behind it.
    if triggerd.try_key(_next.kind, _next.key, _next.tenant) then
      _handled := _handled + 1;
    elsif not _next.is_retry and exists (select from triggerd.stuck where kind = _next.kind and key = _next.key and retry_at > now()) then
      _handled := _handled + 1;
    end if;
    exit when clock_timestamp() > _deadline;
  end loop;
  if cardinality(_tenants) > 1 and _tenant is not null then
    insert into triggerd.reader (last_tenant) values (_tenant) on conflict (id) do update set last_tenant = excluded.last_tenant;
  end if;
  return _handled;
end $$;

-- collect fills the outbox from some of the notes. The tenants in skip wait. The reader calls it in a transaction of
-- its own, and again at once if it has handled something.
create or replace function triggerd.collect(skip text[] default '{}', out version integer, out handled integer, out has_changes boolean)
language plpgsql security definer set search_path = pg_catalog, pg_temp set timezone = 'UTC'
set lock_timeout = '200ms' set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  _skip text[] := coalesce(skip, '{}');
  _waiting integer := (select count(*) from (select from triggerd.outbox where tenant <> all (_skip) order by id limit 500) changes);
begin
  if current_setting('transaction_isolation') <> 'read committed' then
    raise 'triggerd: collect needs the isolation level READ COMMITTED' using errcode = 'TD001';
  end if;
  version := triggerd.version();
  handled := 0;
  -- The outbox is read in order. It stays short, so that the turns decide who is next.
  if _waiting < 500 and pg_try_advisory_xact_lock('triggerd.notes'::regclass::oid::integer, 0) then
    begin
      perform triggerd.spread_all();
      handled := triggerd.sort_notes();
      handled := handled + triggerd.take_turns(_skip);
      delete from triggerd.comments where ctid = any (array(
        select ctid from triggerd.comments where at < now() - interval '30 days' limit 100 for update skip locked));
    exception when lock_not_available then
      handled := 0; -- a migration is running, and rolling back releases its tables
    end;
  end if;
  has_changes := _waiting > 0 or exists (select from triggerd.outbox where tenant <> all (_skip));
end $$;

-- THE OUTBOX. triggerd's reader reads each change, applies it, and calls done, repair or reject.

-- read returns the oldest changes: at least one, and then as many as fit into max_bytes.
create or replace function triggerd.read(max_rows integer, max_bytes bigint, skip text[] default '{}')
returns table (id bigint, tenant text, kind text, key text, version bigint, at timestamptz, change jsonb)
language sql stable security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
  select id, tenant, kind, key, version, at, change
  from (select *, sum(bytes) over (order by id) as total
        from (select * from triggerd.outbox where tenant <> all (coalesce(skip, '{}')) order by id limit max_rows) oldest) summed
  where total <= max_bytes or total = bytes
  order by id
$$;

-- note_import asks for the import of a card or board. If the query doesn't return the key for _holder, that tenant gets a deletion.
create or replace function triggerd.note_import(_kind text, _key text, _holder text, _origin bigint, _is_bulk boolean default false)
returns void language sql as $$
  insert into triggerd.notes (kind, key, tenant, lane, origin, holder, is_import)
  values (_kind, _key, coalesce(_holder, ''), case when _kind = 'board' then 0 when _is_bulk then 2 else 1 end, _origin, _holder, true)
$$;

-- done deletes changes that triggerd has applied.
create or replace function triggerd.done(ids bigint[]) returns void
language plpgsql security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _boards text[];
  _with_actor timestamptz;
  _without_actor timestamptz;
begin
  -- Locking the tenants first avoids a deadlock with forget.
  perform from triggerd.tenants where id = any (array(select tenant from triggerd.outbox where id = any (ids))) for key share;
  with gone as (delete from triggerd.outbox where id = any (ids) returning kind, key, is_whole, change)
  select array_agg(key) filter (where kind = 'board'),
         max(now()) filter (where not is_whole and change ? 'actor'),
         max(now()) filter (where not is_whole and not change ?| '{actor,cause,refusal}')
    into _boards, _with_actor, _without_actor from gone;
  if _boards is not null then -- a card may have been rejected because its board was missing
    perform triggerd.note_import('card', s.key, s.tenant, 0, true)
    from triggerd.stuck s join triggerd.copies c on c.kind = s.kind and c.key = s.key
    where s.kind = 'card' and s.is_rejected and c.board = any (_boards);
  end if;
  if coalesce(_with_actor, _without_actor) is not null then
    insert into triggerd.reader as r (with_actor_at, without_actor_at) values (_with_actor, _without_actor)
    on conflict (id) do update
      set with_actor_at = coalesce(_with_actor, r.with_actor_at), without_actor_at = coalesce(_without_actor, r.without_actor_at);
  end if;
end $$;

-- drop_change deletes a change that can't apply, and the key's later changes that depend on it.
-- is_replaced says that the outbox has a later change that needs none of them.
create or replace function triggerd.drop_change(_change triggerd.outbox, out dropped integer, out origin bigint, out is_replaced boolean)
language plpgsql as $$
declare
  _next_whole bigint := (select min(id) filter (where is_whole and id > _change.id) from triggerd.outbox
                         where kind = _change.kind and key = _change.key and tenant = _change.tenant);
begin
  with gone as (
    delete from triggerd.outbox o
    where o.kind = _change.kind and o.key = _change.key and o.tenant = _change.tenant
      and o.id >= _change.id and (o.id < _next_whole or _next_whole is null)
    returning o.origin)
  select count(*), min(gone.origin) into dropped, origin from gone;
  is_replaced := _next_whole is not null;
  update triggerd.outbox o set origin = least(o.origin, drop_change.origin) where id = _next_whole; -- timers keep waiting
end $$;

-- repair replaces a change whose version skips or reuses one, as after a restore, with an import.
create or replace function triggerd.repair(id bigint) returns void
language plpgsql security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _change triggerd.outbox;
  _drop record;
begin
  select * into _change from triggerd.outbox o where o.id = repair.id;
  if not triggerd.is_copied(_change.tenant) then -- the change is gone, or forget is deleting it
    return;
  end if;
  _drop := triggerd.drop_change(_change);
  if not _drop.is_replaced then
    perform triggerd.note_import(_change.kind, _change.key, _change.tenant, _drop.origin);
  end if;
end $$;

-- reject records why a change is invalid. The key is stuck until its next state, which is sent as an import.
create or replace function triggerd.reject(id bigint, reason text) returns void
language plpgsql security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _change triggerd.outbox;
  _drop record;
begin
  select * into _change from triggerd.outbox o where o.id = reject.id;
  if not triggerd.is_copied(_change.tenant) then -- the change is gone, or forget is deleting it
    return;
  end if;
  _drop := triggerd.drop_change(_change);
  if _drop.is_replaced or _change.change ? 'delete' then -- triggerd can't have a key whose deletion is invalid
    return;
  end if;
  if _drop.dropped > 1 then -- the next state exists already
    perform triggerd.note_import(_change.kind, _change.key, _change.tenant, _drop.origin);
  else
    insert into triggerd.stuck (kind, key, tenant, error, is_rejected) values (_change.kind, _change.key, _change.tenant, left(reason, 1000), true)
    on conflict (kind, key) do update set is_rejected = true;
  end if;
end $$;

-- TENANTS. Only the boards and cards of imported tenants are copied.

-- import begins to copy a tenant, and sends all its boards and cards. With card, it sends only that card again.
create or replace function triggerd.import(tenant text default null, card text default null) returns void
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _note bigint;
begin
  if (tenant is null and card is null) or tenant !~ '^[A-Za-z0-9_-]{1,64}$' then
    raise 'triggerd: import needs the id of a tenant, with 1 to 64 letters, digits, hyphens and underscores' using errcode = 'TD002';
  end if;
  if card is not null then
    perform triggerd.note_import('card', card, tenant, triggerd.mark());
    return;
  end if;
  insert into triggerd.notes (kind, key, tenant, lane, is_import, with_cards) values ('tenant', import.tenant, import.tenant, 0, true, true)
    returning id into _note;
  insert into triggerd.tenants (id, first_note) values (tenant, _note) on conflict do nothing;
end $$;

-- prune takes keys of cards or boards that a tenant has in triggerd, and returns how many of them the schema hasn't sent.
-- Each of those is then deleted in triggerd, or imported if the query returns it.
create or replace function triggerd.prune(tenant text, kind text, keys text[]) returns integer
language plpgsql security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _count integer;
begin
  if kind not in ('card', 'board') then
    raise 'triggerd: prune takes the kind ''card'' or ''board''' using errcode = 'TD002';
  end if;
  perform triggerd.note_import(prune.kind, unknown, prune.tenant, triggerd.mark(), true)
  from unnest(keys) unknown
  where (select c.tenant from triggerd.copies c where c.kind = prune.kind and c.key = unknown and c.state <> '{}') is distinct from prune.tenant;
  get diagnostics _count = row_count;
  return _count;
end $$;

-- forget ends the copying of a tenant, and deletes the schema's rows of that tenant. It sends nothing to triggerd.
create or replace function triggerd.forget(tenant text) returns void
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _tenant text := forget.tenant;
  _kinds text[];
  _keys text[];
begin
  -- This waits for the collect and the handlers that work on the tenant. Later ones leave the tenant alone.
  delete from triggerd.tenants where id = _tenant;
  if not found then
    return;
  end if;
  with copies as (delete from triggerd.copies c where c.tenant = _tenant returning kind, key),
  stuck as (delete from triggerd.stuck s where s.tenant = _tenant returning kind, key),
  keys as (table copies union table stuck union select kind, key from triggerd.notes n where n.tenant = _tenant),
  notes as (delete from triggerd.notes n using keys k where n.kind = k.kind and n.key = k.key returning n.kind, n.key)
  select array_agg(kind), array_agg(key) into _kinds, _keys from (select distinct kind, key from notes where kind in ('card', 'board')) noted;
  -- A card or board may have moved to another tenant since its last change.
  insert into triggerd.notes (kind, key, lane, with_cards)
  select kind, key, case kind when 'board' then 0 else 2 end, kind = 'board'
  from unnest(_kinds, _keys) noted (kind, key)
  where triggerd.tenant_of(kind, key) is not null;
  delete from triggerd.outbox o where o.tenant = _tenant;
  delete from triggerd.comments c where c.tenant = _tenant;
end $$;

-- imported_tenants returns a page of the imported tenants, in the order of their bytes.
create or replace function triggerd.imported_tenants(after text default '', max_rows integer default 1000) returns table (tenant text)
language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select id from triggerd.tenants where id collate "C" > after order by id collate "C" limit max_rows
$$;

-- WHAT TIMERS AND SAVINGS WAIT FOR. A note's id is its position, and whatever is made from the note keeps that position
-- as its origin. So a caller can wait for exactly the work that existed at a mark.

-- mark returns the highest position so far.
create or replace function triggerd.mark() returns bigint
language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select case when is_called then last_value else 0 end from triggerd.notes_id_seq
$$;

-- wide_work returns the lowest position of the notes and changes of a board or tenant that may affect its cards.
-- It also returns the error, if the cards wait for a failing query.
create or replace function triggerd.wide_work(_kind text, _key text, out origin bigint, out error text) language sql stable as $$
  select (select min(origin) from (
            select coalesce(origin, id) from triggerd.notes where kind = _kind and key = _key and (with_cards or lane is not null)
            union all
            select origin from triggerd.outbox where kind = _kind and key = _key) work (origin)),
         (select error from triggerd.stuck where kind = _kind and key = _key and retry_at is not null)
$$;

-- versions describes cards whose timers are due. pending_from is the lowest position of the work that may change the
-- card, or null if there is none. If there is none and triggerd has another version, one side was restored.
create or replace function triggerd.versions(tenant text, keys text[])
returns table (key text, version bigint, rev bigint, is_deleted boolean, pending_from bigint, mark bigint, error text, is_imported boolean)
language plpgsql stable security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _tenant text := versions.tenant;
  _of_tenant record := triggerd.wide_work('tenant', _tenant);
  _first_miss bigint := (triggerd.wide_work('watch', '')).origin;
  _shared bigint := least(_of_tenant.origin, (triggerd.wide_work('all', '')).origin, _first_miss);
  _error text := _of_tenant.error;
begin
  if _first_miss is not null then
    _error := coalesce(_error, (select min(message) from triggerd.broken_watches()));
  end if;
  return query
    with cards as materialized (
      select k as key, c.version, c.rev, c.board, c.is_deleted
      from unnest(keys) k left join lateral (
        select c.version, c.rev, c.board, c.state = '{}' as is_deleted from triggerd.copies c
        where c.kind = 'card' and c.key = k and c.tenant = _tenant limit 1) c on true),
    boards as materialized (
      select b.board, least(own.origin, pages.origin) as origin, own.error
      from (select distinct board from cards) b, triggerd.wide_work('board', b.board) own, triggerd.wide_work('page', b.board) pages)
    select c.key, coalesce(c.version, 0), coalesce(c.rev, 0), coalesce(c.is_deleted, true),
           least(_shared, b.origin, case when s.is_rejected then 0::bigint end,
                 (select min(coalesce(n.origin, n.id)) from triggerd.notes n where n.kind = 'card' and n.key = c.key),
                 (select min(o.origin) from triggerd.outbox o where o.kind = 'card' and o.key = c.key)),
           (select triggerd.mark()), coalesce(s.error, b.error, _error), exists (select from triggerd.tenants t where t.id = _tenant)
    from cards c
    left join boards b on b.board = c.board
    left join lateral (select s.error, s.is_rejected from triggerd.stuck s where s.kind = 'card' and s.key = c.key limit 1) s on true;
end $$;

-- pending reports whether a tenant has work from up to a mark that isn't stuck. Without a mark, it takes the present one.
-- A note whose tenant isn't known yet counts for every tenant.
create or replace function triggerd.pending(tenant text, out is_pending boolean, inout mark bigint default null, out is_imported boolean)
language plpgsql stable security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _tenant text := pending.tenant;
begin
  mark := coalesce(mark, triggerd.mark());
  is_imported := exists (select from triggerd.tenants where id = _tenant);
  is_pending := is_imported and (
    exists (select from triggerd.notes n where n.tenant in (_tenant, '', '?') and n.lane is not null and coalesce(n.origin, n.id) <= mark)
    or exists (select from triggerd.notes n where n.kind = 'all' and n.key = '' and n.id <= mark)
    or exists (select from triggerd.outbox o where o.tenant = _tenant and o.origin <= mark));
end $$;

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
  _patch jsonb;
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
  _copy := triggerd.collect_card(_key); -- the application's own writes go first, even those that no watch saw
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
    _after := triggerd.state_of((_copy.state - 'due' - 'locked') || _state || jsonb_build_object('column_id', _state -> 'column'));
    _patch := triggerd.patch(_copy.state, _after);
    _write := _write || triggerd.edit(_patch);
    update triggerd.copies c set state = _after, rev = (_state ->> 'rev')::bigint where c.kind = 'card' and c.key = _key;
  end if;
  if _write = '{}' then
    return null;
  end if;
  perform set_config('triggerd.receiving', _key, true);
  perform triggerd.note_card(_key, null, null, null, false, _patch); -- so that at_commit runs, even if the handler writes nothing
  return _write || jsonb_build_object('key', _key);
end $$;

-- check_received aborts the handler's transaction if another one has changed the card since receive.
-- The handler may have overwritten that change.
create or replace function triggerd.check_received(_key text) returns void language plpgsql set enable_seqscan = off set jit = off as $$
begin
  if exists (select from triggerd.notes where kind = 'card' and key = _key and origin is null and tx <> pg_current_xact_id()) then
    raise serialization_failure using message = 'triggerd: the card has changed meanwhile. Respond with an error, and the feed will retry';
  end if;
end $$;

-- STATUS. These functions only read.

-- backlog counts the work of each tenant that has some. The tenant '' stands for notes whose tenant isn't known yet.
create or replace function triggerd.backlog(tenant text default null)
returns table (tenant text, changes bigint, imports bigint, lag_seconds double precision, stuck bigint)
language sql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
  with work (owner, at, is_import, size, is_stuck) as (
    select n.tenant, n.at, n.is_import, coalesce(cardinality(n.page), 1), false from triggerd.notes n where n.lane is not null
    union all
    select o.tenant, o.at, o.change ? 'import', 1, false from triggerd.outbox o
    union all
    select s.tenant, null, null, 0, true from triggerd.stuck s)
  select replace(owner, '?', ''),
         coalesce(sum(size) filter (where not is_import), 0),
         coalesce(sum(size) filter (where is_import), 0),
         greatest(extract(epoch from clock_timestamp() - min(at) filter (where not is_import)), 0)::double precision,
         count(*) filter (where is_stuck)
  from work
  where $1 is null or owner = $1
  group by 1
  order by 1
$$;

-- stuck_keys returns each tenant's cards and boards that have been stuck the longest.
create or replace function triggerd.stuck_keys(tenant text default null, max_per_tenant integer default 10)
returns table (tenant text, kind text, key text, error text, since timestamptz, is_rejected boolean)
language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select replace(s.tenant, '?', ''), s.kind, s.key, s.error, s.since, s.retry_at is null
  from (select *, row_number() over (partition by tenant order by since, key) as place from triggerd.stuck where $1 is null or stuck.tenant = $1) s
  where place <= max_per_tenant
  order by 1, place
$$;

-- query_problem tries the query of the 'cards' or 'boards' without a key, and returns nulls if it runs.
create or replace function triggerd.query_problem(_what text, out code text, out message text) language plpgsql stable
set lock_timeout = '200ms' as $$
begin
  if _what = 'cards' then
    perform triggerd.app_card(null), triggerd.app_cards(null);
  else
    perform triggerd.app_board(null), triggerd.app_boards(null);
  end if;
exception
  when lock_not_available then
    null; -- a migration is running
  when sqlstate 'TD002' then
    code := 'missing_query';
    message := format('The query of the %1$s is missing. Call triggerd.define(%1$L, …).', _what);
  when insufficient_privilege then
    code := 'broken_query';
    message := format('The query of the %s fails: %s. The role %I must be able to read all rows of its tables, with BYPASSRLS if they force row-level security.',
                      _what, sqlerrm, current_user);
  when others then
    code := 'broken_query';
    message := format('The query of the %1$s fails: %2$s. Call triggerd.define(%1$L, …) again with a corrected query.', _what, sqlerrm);
end $$;

-- problems returns the queries and watches that don't work, as after a migration.
create or replace function triggerd.problems() returns table (code text, subject text, message text)
language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select p.code, what, p.message from unnest('{boards,cards}'::text[]) what, triggerd.query_problem(what) p where p.code is not null
  union all
  select 'broken_watch', relation::text, message from triggerd.broken_watches()
$$;

-- ADVICE for triggerd doctor. It reads the plans of the application's queries.

-- plan_of returns the plan that looks up rows of a query by one column. The planner is told to use every index that it
-- can, so the plan doesn't depend on how small the tables are today.
create or replace function triggerd.plan_of(_source jsonb, _select text, _column text, _type text) returns jsonb language plpgsql
set search_path = pg_catalog, pg_temp set lock_timeout = '200ms' set jit = off set max_parallel_workers_per_gather = 0
set enable_seqscan = off set enable_bitmapscan = off set enable_hashjoin = off set enable_mergejoin = off set enable_material = off as $$
declare
  _plan json;
begin
  perform set_config('search_path', _source ->> 'search_path', true);
  execute format(E'explain (verbose, format json) select %s from (%s\n) q where q.%I = (select null::%s)', _select, _source ->> 'query', _column, _type)
    into _plan;
  return _plan;
exception when others then
  return null; -- problems reports a missing or broken query
end $$;

-- scans returns the scans of tables in the plans of all look-ups, with each plan's conditions.
create or replace function triggerd.scans() returns table (what text, relation regclass, scan jsonb, conditions text) language sql as $$
  select source ->> 'what', format('%I.%I', scan ->> 'Schema', scan ->> 'Relation Name')::regclass, scan,
         (select string_agg(field ->> 'value', ' ') from jsonb_path_query(plan, 'strict $.** ? (@.type() == "object").keyvalue()') field
          where field ->> 'key' in ('Filter', 'Join Filter', 'Index Cond', 'Hash Cond', 'Merge Cond'))
  from unnest(array[triggerd.app_board_source(), triggerd.app_card_source()]) source,
       unnest(array[triggerd.plan_of(source, 'q.*', 'id', source ->> 'id_type'),
                    triggerd.plan_of(source, 'q.id', source ->> 'parent', source ->> 'parent_type')]) plan,
       jsonb_path_query(plan, 'strict $.** ? (exists (@."Relation Name"))') scan
$$;

-- mentions reports whether a plan's conditions compare a column with something other than a constant.
create or replace function triggerd.mentions(_conditions text, _alias text, _column text) returns boolean language plpgsql immutable as $$
declare
  _name text := regexp_replace(format('%I.%I', _alias, _column), '\W', '\\\&', 'g');
begin
  return coalesce(_conditions ~ ('(?<!\w)' || _name || '(\)::[\w ]+)? = [^''0-9]') or _conditions ~ (' = \(?' || _name || '(?!\w)'), false);
end $$;

-- unindexed_columns lists the columns by which a plan looks up a table that it scans as a whole, and that begin no index.
create or replace function triggerd.unindexed_columns(_relation regclass, _scan jsonb, _conditions text) returns setof text
language sql stable as $$
  with columns as (
    select a.attname::text as name,
           array(select c.relname::text from pg_index i join pg_class c on c.oid = i.indexrelid
                 where i.indrelid = _relation and i.indkey[0] = a.attnum and i.indisvalid) as indexes
    from pg_attribute a where a.attrelid = _relation and a.attnum > 0 and not a.attisdropped)
  select name from columns
  where indexes = '{}' and triggerd.mentions(_conditions, _scan ->> 'Alias', name)
    and not exists (select from columns where _scan ->> 'Index Name' = any (indexes) and triggerd.mentions(_scan ->> 'Index Cond', _scan ->> 'Alias', name))
$$;

-- advice returns what works, but probably not as the application intends.
create or replace function triggerd.advice() returns table (code text, subject text, message text)
language sql security definer set search_path = pg_catalog, pg_temp as $$
  with scans as materialized (select *, coalesce(pg_partition_root(relation), relation) as root from triggerd.scans())
  (select 'unwatched_table', root::text,
          format('The query of the %s reads %s, which no watch covers. A write to that table arrives only with the next change of the card or board. '
                 'Call triggerd.watch for the table, unless its writes can wait.', string_agg(distinct what, ' and the '), root)
   from scans where not exists (select from triggerd.watches() w where w.relation in (root, scans.relation))
   group by root order by 2)
  union all
  (select 'missing_index', root::text,
          format('The query of the %s looks up %s by %s without an index, which slows down the application''s writes or the imports. Create an index.',
                 string_agg(distinct what, ' and the '), root, string_agg(distinct name, ' and '))
   from scans, triggerd.unindexed_columns(relation, scan, conditions) name
   group by root order by 2)
  union all
  select 'no_actor', '', 'No recent change has an actor, so ordinary rules ignore the changes. Set triggerd.actor in the transaction of each person''s write.'
  from triggerd.reader
  where without_actor_at > now() - interval '7 days' and coalesce(with_actor_at, '-infinity') < without_actor_at - interval '1 day'
$$;

-- GRANTS. The watches need none. Other roles get only functions, and so can't read the tables of either side.

-- grant_functions lets a role call some functions. It first takes away what PUBLIC has, because a dump without
-- privileges leaves every function open.
create or replace function triggerd.grant_functions(_role text, _functions text[]) returns void language plpgsql as $$
declare
  _function text;
begin
  if not exists (select from pg_roles where rolname = _role) then
    raise 'triggerd: the role % does not exist. Create it first', quote_nullable(_role) using errcode = 'TD002';
  end if;
  revoke all on all functions in schema triggerd from public;
  execute format('grant usage on schema triggerd to %I', _role);
  foreach _function in array _functions loop
    execute format('grant execute on function triggerd.%I to %I', _function, _role);
  end loop;
end $$;

-- grant_reader gives a role what triggerd needs.
create or replace function triggerd.grant_reader(role text) returns void language sql as $$
  select triggerd.grant_functions($1,
    '{version,collect,read,done,repair,reject,mark,versions,pending,import,prune,imported_tenants,backlog,stuck_keys,problems,advice}')
$$;

-- grant_application gives a role what the application needs, if it doesn't connect as the owner.
create or replace function triggerd.grant_application(role text) returns void language sql as $$
  select triggerd.grant_functions($1, '{version,receive,import,forget,problems}')
$$;

revoke all on all functions in schema triggerd from public;

-- After an upgrade, the roles also get the new functions.
perform case f.proname when 'collect' then triggerd.grant_reader(r.rolname) else triggerd.grant_application(r.rolname) end
from pg_proc f, aclexplode(f.proacl) acl join pg_roles r on r.oid = acl.grantee
where f.pronamespace = 'triggerd'::regnamespace and f.proname in ('collect', 'receive') and acl.grantee <> f.proowner;

end $triggerd$;
