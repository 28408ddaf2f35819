-- THE STATE OF THE WATCHES. The schema remembers each watch by its table's name, so that it notices a missing trigger.
-- The list is in a function, which a dump without data keeps, and a dump of only data leaves out.

-- qualified_name returns a table's name with its schema.
create or replace function triggerd.qualified_name(_relation regclass) returns text language sql stable as $$
  select format('%I.%I', n.nspname, c.relname) from pg_class c join pg_namespace n on n.oid = c.relnamespace where c.oid = _relation
$$;

-- note_triggers returns the triggers that call note, including those of partitions.
create or replace function triggerd.note_triggers()
returns table (id oid, changed_by xid, tgname name, tgrelid oid, tgparentid oid, is_enabled boolean, arguments text[]) language sql stable as $$
  select t.oid, t.xmin, t.tgname, t.tgrelid, t.tgparentid, t.tgenabled in ('O', 'A'),
         array(select convert_from(decode(argument, 'escape'), current_setting('server_encoding'))
               from string_to_table(encode(t.tgargs, 'escape'), chr(92) || '000') argument)
  from pg_depend d join pg_trigger t on t.oid = d.objid
  where d.refclassid = 'pg_proc'::regclass and d.refobjid = to_regprocedure('triggerd.note()') and d.classid = 'pg_trigger'::regclass
$$;

-- watches returns the watches whose triggers exist.
create or replace function triggerd.watches()
returns table (relation regclass, name text, kind text, id_column text, matching jsonb, with_cards boolean, needed text[], arguments text[])
language sql stable as $$
  select tgrelid::regclass, triggerd.qualified_name(tgrelid), arguments[1], arguments[2], arguments[4]::jsonb, arguments[7]::boolean,
         arguments[9]::text[], arguments
  from triggerd.note_triggers() where tgparentid = 0 and arguments <> '{}'
$$;

-- lock_watches makes the transactions that change the list take turns.
create or replace function triggerd.lock_watches() returns void language sql as $$
  select pg_advisory_xact_lock('triggerd.journal'::regclass::oid::integer, 1)
$$;

-- store_watches generates remembered_watches, which returns the list.
create or replace function triggerd.store_watches(_watches jsonb) returns void language plpgsql as $$
begin
  execute format('create or replace function triggerd.remembered_watches() returns table (name text, kind text, arguments text[])
                  language sql stable as %L',
                 format('select * from jsonb_to_recordset(%L) w (name text, kind text, arguments text[])', coalesce(_watches, '[]')));
end $$;

if to_regprocedure('triggerd.remembered_watches()') is null then
  perform triggerd.store_watches((select jsonb_agg(w order by name, kind) from (select name, kind, arguments from triggerd.watches()) w));
end if;

-- expected_watches returns the remembered watches under the present names of their tables. A table counts as renamed if
-- its name is gone, and a table that is not remembered has the same watch.
create or replace function triggerd.expected_watches() returns table (name text, kind text, arguments text[]) language sql stable as $$
  select coalesce((select min(w.name) from triggerd.watches() w
                   where to_regclass(r.name) is null and w.arguments = r.arguments
                     and w.name not in (select name from triggerd.remembered_watches())), r.name),
         r.kind, r.arguments
  from triggerd.remembered_watches() r
$$;

-- remember_watches adds the watches of some tables to the list, and follows renamed tables.
create or replace function triggerd.remember_watches(_relations regclass[]) returns void language plpgsql as $$
declare
  _watches jsonb;
begin
  with added as (select name, kind, arguments from triggerd.watches() where relation = any (_relations))
  select jsonb_agg(w order by name, kind) into _watches
  from (table added union select * from triggerd.expected_watches() where (name, kind) not in (select name, kind from added)) w;
  if _watches is distinct from (select jsonb_agg(r order by name, kind) from triggerd.remembered_watches() r) then
    perform triggerd.store_watches(_watches);
  end if;
end $$;

-- broken_watches describes the watches that miss writes.
create or replace function triggerd.broken_watches() returns table (name text, message text) language plpgsql stable as $$
begin
  return query
    with present as materialized (select * from triggerd.watches())
    select e.name, case when to_regclass(e.name) is null
      then format('The watched table %s no longer exists. Call triggerd.unwatch(%L), and watch the table that replaces it.', e.name, e.name)
      else format('The table %s has lost its watch, as a recreated table does. Call triggerd.watch again, or triggerd.unwatch(%L).', e.name, e.name) end
    from triggerd.expected_watches() e where (e.name, e.kind) not in (select w.name, w.kind from present w)
    union
    select disabled, format('The watch of %s is disabled. Enable the table''s triggers, or call triggerd.watch again.', disabled)
    from triggerd.note_triggers() t, triggerd.qualified_name(t.tgrelid) disabled where not t.is_enabled and t.arguments <> '{}'
    union
    select w.name, format('The watch of %s names columns that the table no longer has: %s. Call triggerd.watch again.', w.name, missing)
    from present w, triggerd.missing_columns(w.relation, w.needed) missing where missing is not null
    union
    select w.name, format('The watch of %s names virtual columns, which a trigger can''t read: %s. Generate them as STORED.', w.name, virtual)
    from present w, triggerd.virtual_columns(w.relation, w.needed) virtual where virtual is not null;
end $$;

-- watches_hash changes whenever a table may have changed without its watch: if a trigger was disabled even for a moment,
-- if a watched or noted column was altered, and if a partition was truncated, attached or detached.
create or replace function triggerd.watches_hash() returns bigint language plpgsql stable as $$
begin
  return (select hashtextextended(coalesce(string_agg(concat_ws(' ', t.id, t.changed_by, c.relfilenode, array(
                   select a.xmin from pg_attribute a where a.attrelid = t.tgrelid and a.attname = any (t.arguments[9]::text[]) order by a.attnum)),
                 ',' order by t.id), ''), triggerd.notes_moves()::integer)
          from triggerd.note_triggers() t join pg_class c on c.oid = t.tgrelid where t.arguments <> '{}');
end $$;

-- notice_missed_writes compares all boards and cards if the watches may have missed a write since its last call.
create or replace function triggerd.notice_missed_writes() returns void language plpgsql as $$
declare
  _hash bigint := triggerd.watches_hash();
  _former bigint := (select watches from triggerd.reader where id);
  _plan jsonb;
begin
  if _hash is not distinct from _former or (select min(id) from triggerd.tenants) is null then
    return;
  end if;
  insert into triggerd.reader (watches) values (_hash) on conflict (id) do update set watches = _hash;
  if _former is not null then
    perform triggerd.note_all();
  end if;
  if pg_try_advisory_xact_lock('triggerd.journal'::regclass::oid::integer, 1) then -- otherwise a migration is storing the list
    perform triggerd.remember_watches('{}');
    _plan := case when not triggerd.notes_moves() then triggerd.plan_of_place() end; -- the column may have been renamed beneath a view
    perform triggerd.generate_moved_columns(_plan) where _plan is not null;
  end if;
end $$;
