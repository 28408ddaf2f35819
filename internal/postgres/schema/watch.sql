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
