-- IN THE APPLICATION'S TRANSACTION. It only inserts notes, so it has nothing to wait for.

-- setting returns one of the application's settings, or null.
create or replace function triggerd.setting(_name text) returns text language sql stable as $$
  select nullif(current_setting(_name, true), '')
$$;

-- bot returns the actor of changes that are no person's. They fire no ordinary rule.
create or replace function triggerd.bot() returns text language sql immutable as $$ select 'bot:application' $$;

-- is_loading_dump reports whether this session loads the output of pg_dump, which begins with these two settings.
-- An application's own connection may have kept them from a migration.
create or replace function triggerd.is_loading_dump() returns boolean language sql stable as $$
  select current_setting('check_function_bodies') = 'off' and current_setting('row_security') = 'off'
    and current_setting('application_name') in ('psql', 'pg_restore')
$$;

-- ask_for_patch adds a card to the setting triggerd.unpatched, and reports whether the card is the first.
create or replace function triggerd.ask_for_patch(_key text) returns boolean language plpgsql as $$
declare
  _keys text[] := coalesce(triggerd.setting('triggerd.unpatched'), '{}');
  _unused text;
begin
  if _keys = '{}' then
    set constraints triggerd.patch_at_commit deferred; -- even after SET CONSTRAINTS ALL IMMEDIATE
  end if;
  if _key <> all (_keys) then -- an assignment costs less than PERFORM
    _unused := set_config('triggerd.unpatched', (_keys || _key)::text, true);
  end if;
  return _keys = '{}';
end $$;

-- note_write leaves the note of a card's write. The transaction's cards after the first share a bulk id.
-- The setting triggerd.touched has the transaction's cards, or "many" if they are more than 100.
create or replace function triggerd.note_write(_relation regclass, _key text, _author text, _comment text, _is_new boolean,
  _moved jsonb, _moved_from jsonb, _is_only_move boolean) returns void language plpgsql as $$
declare
  _touched text := triggerd.setting('triggerd.touched');
  _actor text := triggerd.setting('triggerd.actor');
  _cause text := triggerd.setting('triggerd.cause');
  _bulk text := triggerd.setting('triggerd.bulk');
  _keys text[];
  _is_first boolean := false;
begin
  if triggerd.setting('triggerd.receiving') is not null then -- a rule's result is no person's change, and always has a patch
    _actor := triggerd.bot();
    _cause := null;
    _comment := left(_comment, 0);
    _moved := null;
    _moved_from := null;
    _is_only_move := false;
  end if;
  if _touched is null then
    _touched := set_config('triggerd.touched', array[_key]::text, true);
  elsif _touched = 'many' then
    _bulk := coalesce(_bulk, pg_current_xact_id()::text);
  else
    _keys := _touched;
    _bulk := coalesce(_bulk, case when _key <> _keys[1] then pg_current_xact_id()::text end);
    if _key = any (_keys) then
      _is_only_move := false; -- a nested trigger's write leaves its note first, so only a patch tells the outcome
    elsif cardinality(_keys) < 100 then
      _touched := set_config('triggerd.touched', (_keys || _key)::text, true);
    else
      _touched := set_config('triggerd.touched', 'many', true);
      if coalesce(_actor, _cause, case when _comment is null then _author end) is null then
        insert into triggerd.migrations values (pg_current_xact_id(), now(), _relation::text);
      end if;
    end if;
  end if;
  if not _is_only_move and _touched <> 'many' then
    _is_first := triggerd.ask_for_patch(_key);
  end if;
  insert into triggerd.journal (kind, key, lane, bulk, actor, cause, author, comment, moved, moved_from, is_only_move, is_new, is_first)
  values ('card', _key, case when _bulk is null then 'single cards'::triggerd.lane else 'bulk cards' end, _bulk,
          _actor, _cause, _author, _comment, _moved, _moved_from, _is_only_move, _is_new, _is_first);
end $$;

-- place_in returns the card's column and board in a row. _columns is from moved_columns.
create or replace function triggerd.place_in(_row jsonb, _columns text[]) returns jsonb language sql stable as $$
  select jsonb_build_object('column', _row ->> _columns[1], 'board', _row ->> _columns[2])
$$;

-- readable_columns returns some columns of a row that jsonb refuses as a whole, such as one with an escaped NUL in a json column.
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
      when undefined_column then null; -- broken_watches reports it
      when others then _values := _values || jsonb_build_object(_column, null);
    end;
  end loop;
  return _values;
end $$;

-- note is the trigger on the application's tables. It reads rows as JSON, so no migration makes it fail.
create or replace function triggerd.note() returns trigger language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _ignore constant text[] := tg_argv[2];
  _old jsonb;
  _new jsonb;
  _is_readable boolean := true;
begin
  if tg_op = 'TRUNCATE' then
    perform triggerd.note_all();
    return null;
  end if;
  begin -- this block writes nothing, so it uses up no transaction id
    _old := to_jsonb(old);
    _new := to_jsonb(new);
    if _old - _ignore = _new - _ignore then
      return null;
    end if;
  exception when others then
    _is_readable := false;
  end;

  declare -- an ignored write doesn't pay for these
    _kind constant text := tg_argv[0];
    _id_column constant text := tg_argv[1];
    _matching constant jsonb := tg_argv[3];
    _actor_column constant text := tg_argv[4];
    _comment_column constant text := tg_argv[5];
    _with_cards constant boolean := tg_argv[6];
    _is_own_table constant boolean := tg_argv[7];
    _places text[] := case when _kind = 'card' then triggerd.moved_columns(tg_relid, _id_column) end;
    _old_key text;
    _new_key text;
    _key text;
    _moved jsonb;
    _moved_from jsonb;
    _is_only_move boolean := false;
    _unused text;
  begin
    if not _is_readable then
      declare
        _needed constant text[] := tg_argv[8]::text[] || array_remove(_places, null);
      begin
        _old := case when tg_op <> 'INSERT' then triggerd.readable_columns(old, _needed) end;
        _new := case when tg_op <> 'DELETE' then triggerd.readable_columns(new, _needed) end;
      end;
    end if;
    _old_key := case when _old @> _matching then case when _kind = 'all' then '' else _old ->> _id_column end end;
    _new_key := case when _new @> _matching then case when _kind = 'all' then '' else _new ->> _id_column end end;
    foreach _key in array array[nullif(_old_key, _new_key), _new_key] loop
      -- The index of the journal could refuse a longer key, and triggerd takes none above 250 bytes.
      continue when _key is null or octet_length(_key) > 2000;
      if _kind <> 'card' then
        insert into triggerd.journal (kind, key, lane, with_cards)
        values (_kind, _key, case when _kind <> 'all' then 'boards'::triggerd.lane end, _with_cards);
        continue;
      elsif triggerd.is_loading_dump() then
        insert into triggerd.journal (kind, key, lane, is_comparison) values ('card', _key, 'bulk cards', true);
        continue;
      end if;
      if _places is not null and _key = _new_key then
        if _key is distinct from _old_key then
          _moved := triggerd.place_in(_new, _places);
        elsif _old -> _places[1] <> _new -> _places[1] or _old -> _places[2] <> _new -> _places[2] then
          _moved := triggerd.place_in(_new, _places);
          _moved_from := triggerd.place_in(_old, _places);
          _is_only_move := _is_readable and triggerd.moves_stand_alone() and _old - (_ignore || _places) = _new - (_ignore || _places);
        end if;
      end if;
      _unused := triggerd.note_write(tg_relid, _key, nullif(_new ->> _actor_column, ''),
        case when tg_op = 'INSERT' then nullif(left(_new ->> _comment_column, 4096), '') end,
        tg_op = 'INSERT' and _is_own_table, _moved, _moved_from, _is_only_move);
    end loop;
  end;
  return null;
end $$;
