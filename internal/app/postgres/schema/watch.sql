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
  where not exists (select from pg_attribute where attrelid = _relation and attname = name::name and attnum > 0)
$$;

-- virtual_columns lists those of the columns in which a trigger sees no value, or returns null.
create or replace function triggerd.virtual_columns(_relation regclass, _columns text[]) returns text language sql stable as $$
  select string_agg(attname, ', ') from pg_attribute where attrelid = _relation and attname = any (_columns) and attgenerated = 'v'
$$;

-- note_all makes triggerd compare all boards and cards again.
create or replace function triggerd.note_all() returns void language sql as $$
  insert into triggerd.journal (kind, key, with_cards) values ('all', '', true)
$$;

-- watch makes each write to a table leave a note. Name the column with the id of the card, the board or the tenant.
--   all_tenants  the rows name none of those, and affect all tenants
--   with_cards   the table also affects the cards of that board or tenant, as a time zone does
--   ignore       columns whose updates don't matter
--   actor        the column with the person, if the setting triggerd.actor is empty
--   comment      the column whose text an insert adds as a comment
--   matching     only rows with these values count
create or replace function triggerd.watch(relation regclass, card text default null, board text default null, tenant text default null,
  with_cards boolean default false, ignore text[] default '{}', actor text default null, comment text default null,
  matching jsonb default '{}', all_tenants boolean default false) returns void language plpgsql as $$
declare
  _kind text := case when card is not null then 'card' when board is not null then 'board' when tenant is not null then 'tenant' else 'all' end;
  _column text := coalesce(card, board, tenant);
  _ignore text[] := array_remove(coalesce(ignore, '{}'), null);
  _matching jsonb := coalesce(matching, '{}');
  _needed text[];
  _names text;
begin
  if num_nonnulls(card, board, tenant, nullif(all_tenants, false)) <> 1 then
    raise 'triggerd: the watch of % needs exactly one of card, board, tenant and all_tenants, as in card => ''id''', relation using errcode = 'TD002';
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
  _names := triggerd.missing_columns(relation, _needed || _ignore);
  if _names is not null then
    raise 'triggerd: the table % lacks these columns: %. Correct the call of triggerd.watch', relation, _names using errcode = 'TD002';
  end if;
  _names := triggerd.virtual_columns(relation, _needed);
  if _names is not null then
    raise 'triggerd: a trigger can''t read these virtual columns of %: %. Generate them as STORED', relation, _names using errcode = 'TD002';
  end if;
  if _column = any (_ignore) then
    raise 'triggerd: the watch of % can''t ignore %, which has its id', relation, _column using errcode = 'TD002';
  end if;
  perform triggerd.lock_watches();
  -- The triggers are not deferred, and have no list of columns. Either would make some migrations fail.
  -- The declarations of note name the arguments.
  execute format('create or replace trigger %I after insert or update or delete on %s for each row
                  execute function triggerd.note(%L, %L, %L, %L, %L, %L, %L, %L, %L)', 'triggerd_' || _kind, relation,
                 _kind, coalesce(_column, ''), _ignore, _matching, coalesce(actor, ''), coalesce(comment, ''),
                 coalesce(with_cards, false), triggerd.is_own_table(relation, card), _needed);
  execute format('create or replace trigger triggerd_truncate after truncate on %s execute function triggerd.note()', relation);
  perform triggerd.remember_watches(array[relation]);
  perform triggerd.note_all();
end $$;

-- unwatch removes and forgets the watches of a table, which may have been dropped.
create or replace function triggerd.unwatch(relation text) returns void language plpgsql as $$
declare
  _parts text[] := parse_ident(relation);
  _schemas text[] := case when cardinality(_parts) = 1 then current_schemas(false)::text[] else array[_parts[1]] end;
  _name text := triggerd.qualified_name(to_regclass(relation));
  _trigger text;
begin
  perform triggerd.lock_watches();
  perform triggerd.remember_watches('{}');
  select coalesce(_name, min(r.name)) into _name from triggerd.remembered_watches() r
  where r.name = any (array(select format('%I.%I', schema, _parts[cardinality(_parts)]) from unnest(_schemas) schema));
  if not exists (select from triggerd.remembered_watches() r where r.name = _name)
    and not exists (select from triggerd.watches() w where w.name = _name)
  then
    raise 'triggerd: the table % has no watch', relation using errcode = 'TD002';
  end if;
  for _trigger in select tgname from triggerd.note_triggers() where tgrelid = to_regclass(relation) and tgparentid = 0 loop
    begin
      execute format('drop trigger %I on %s', _trigger, _name);
    exception when insufficient_privilege then -- only the table's owner may drop a trigger, but TRIGGER allows replacing it
      execute format('create or replace trigger %I after update on %s for each row when (false) execute function triggerd.note()', _trigger, _name);
    end;
  end loop;
  perform triggerd.store_watches((select jsonb_agg(r) from triggerd.remembered_watches() r where r.name <> _name));
end $$;
