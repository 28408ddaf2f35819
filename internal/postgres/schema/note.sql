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
