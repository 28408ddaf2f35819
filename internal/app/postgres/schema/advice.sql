-- ADVICE for triggerd doctor: what works, but probably not as the application intends.

create or replace function triggerd.advice_on_tables() returns table (code text, subject text, message text) language sql as $$
  with scans as materialized (select *, coalesce(pg_partition_root(relation), relation) as root from triggerd.scans()),
  watches as materialized (select * from triggerd.watches())
  (select 'unwatched_table', root::text,
          format('The query of the %s reads %s, which no watch covers. A write to that table arrives only with the next change of %s. '
                 'Unless its writes can wait, call triggerd.watch for the table, with all_tenants if its rows name no card, board or tenant.',
                 string_agg(distinct what, ' and the '), root,
                 case when bool_or(what = 'cards') then 'the card' else 'the board''s own tables, and not with that of a card' end)
   from scans where not exists (select from watches w where w.relation in (root, scans.relation))
   group by root order by 2)
  union all
  (select distinct 'watch_without_cards', root::text,
          format('The query of the cards reads %s, but its watch lacks with_cards. If a write to that table changes cards, '
                 'their next editors are credited with the change. Call triggerd.watch again, with with_cards => true.', root)
   from scans where what = 'cards' and (select bool_and(kind <> 'card' and not with_cards) from watches w where w.relation in (root, scans.relation))
   order by 2)
  union all
  (select 'missing_index', root::text,
          format('The query of the %s looks up %s by %s without an index, which slows down the application''s writes or the imports. Create an index.',
                 string_agg(distinct what, ' and the '), root, string_agg(distinct name, ' and '))
   from scans, triggerd.unindexed_columns(relation, scan, conditions) name
   group by root order by 2)
$$;

-- matches_query reports whether the query returns any of some ids in a watch's column. It returns null without an id.
create or replace function triggerd.matches_query(_relation regclass, _kind text, _column text, _matching jsonb) returns boolean
language plpgsql set lock_timeout = '200ms' as $$
declare
  _ids text[];
  _id text;
begin
  execute format('select array_agg(distinct r ->> $1) from (
                    (select to_jsonb(t) from %1$s t limit 200) union all (select to_jsonb(t) from %1$s t tablesample system (1) limit 200)) rows (r)
                  where r @> $2 and r ->> $1 is not null', _relation)
    into _ids using _column, _matching;
  foreach _id in array coalesce(_ids, '{}') loop
    if (case _kind when 'card' then triggerd.app_card_tenant(_id) when 'board' then triggerd.app_board_tenant(_id)
                   else triggerd.app_boards(_id)::text end) is not null then
      return true;
    end if;
  end loop;
  return case when _ids is not null then false end;
exception when others then
  return null; -- problems reports a broken query
end $$;

create or replace function triggerd.advice_on_watches() returns table (code text, subject text, message text) language sql as $$
  select 'unmatched_watch', name,
         format('The watch of %s takes the id of a %s from the column %s, but the query returns none of the sampled ids. '
                'So writes to that table fire nothing. Watch a column with the ids that the query returns.', name, kind, id_column)
  from triggerd.watches() where kind <> 'all' and not triggerd.matches_query(relation, kind, id_column, matching) order by 2
$$;

-- advice_on_values looks at a sample of the copies for values that stand for "none".
create or replace function triggerd.advice_on_values() returns table (code text, subject text, message text) language sql as $$
  with cards as materialized (select key, board, state - 'body' as state from triggerd.copies where kind = 'card' and state <> '{}' limit 2000),
  used as (select board, list, id, count(*) as cards
           from cards, (values ('labels', 'label:'), ('people', 'assignee:')) lists (list, prefix),
                jsonb_array_elements_text(triggerd.ids(state, prefix)) id
           group by 1, 2, 3),
  listed as materialized (select key as board, state from triggerd.copies where kind = 'board' and key in (select board from used))
  (select 'epoch_date', 'due',
          format('Cards are due on 1970-01-01, such as the card %s, and rules take them for overdue. If that stands for no date, '
                 'let the query return null, as with nullif.', min(key))
   from cards where state ->> 'due' in ('1969-12-31', '1970-01-01') having count(*) > 0)
  union all
  (select 'unlisted_id', list,
          format('Cards have the id %s, which their boards don''t list among their %s. If that stands for none, let the query return null, as with nullif.',
                 (array_agg(quote_literal(id) order by cards desc, id))[1], list)
   from used join listed using (board)
   where jsonb_exists(state, list) and not state -> list @> jsonb_build_array(jsonb_build_object('id', id))
   group by list order by list)
$$;

create or replace function triggerd.advice_on_writes() returns table (code text, subject text, message text) language sql as $$
  (select 'migration', relation,
          format('At %s UTC, a transaction without an actor touched more than 100 cards, through %s. It counted as a migration, and fired no ordinary rule. '
                 'If it was a person''s, set triggerd.actor in such transactions.', to_char(began at time zone 'UTC', 'YYYY-MM-DD HH24:MI:SS'), relation)
   from triggerd.migrations where began > now() - interval '7 days' order by began desc limit 10)
  union all
  select 'late_result', '',
         format('The handler has written a result after the transaction of triggerd.receive had ended, as for the card %s. '
                'Histories then show a refusal. Write the whole result in that transaction.', max(key))
  from triggerd.unfinished where is_continued and at > now() - interval '7 days' having count(*) > 0
$$;

create or replace function triggerd.advice() returns table (code text, subject text, message text)
language sql security definer set search_path = pg_catalog, pg_temp as $$
  select * from triggerd.advice_on_tables()
  union all select * from triggerd.advice_on_watches()
  union all select * from triggerd.advice_on_values()
  union all select * from triggerd.advice_on_writes()
$$;
