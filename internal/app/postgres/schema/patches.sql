-- AT THE APPLICATION'S COMMIT. A patch records what the transaction did to a card, so that the change keeps its order
-- and its actor. A patch is optional: without one, collect compares the card later.

-- noted_so_far sums up the visible notes of a card. patch is null if another transaction did more than its notes say,
-- or if there are so many notes that a long outage would slow down a busy card.
create or replace function triggerd.noted_so_far(_key text, out patch jsonb, out has_own_move boolean, out has_bare_move boolean)
language plpgsql stable as $$
begin
  with notes as (
    select j.id, j.tx = pg_current_xact_id() as is_own, j.tx, j.patch, j.moved, j.is_only_move from triggerd.journal j
    where j.kind = 'card' and j.key = _key and not j.is_comparison limit 200)
  select case when count(*) < 200 and not exists (
           select from notes n where not n.is_own group by n.tx having count(n.patch) = 0 and not bool_and(n.is_only_move))
         then coalesce(triggerd.merged(coalesce(notes.patch, jsonb_strip_nulls(moved)) order by id), '{}') end,
         bool_or(is_own and moved is not null), bool_or(not is_own and is_only_move)
    into patch, has_own_move, has_bare_move from notes;
end $$;

-- transaction_patch returns what this transaction has done to a card, or null if it can't tell.
--
-- It needs no lock. A patch commits with its writes, so in any one snapshot, the card minus its copy and the visible
-- notes is exactly this transaction's work. The function is stable, and so it has one snapshot. If two transactions
-- write the same row, the application's own row lock orders their patches. Otherwise the patches commute, and
-- collect corrects any remainder.
create or replace function triggerd.transaction_patch(_key text) returns jsonb language plpgsql stable as $$
declare
  _expected jsonb;
  _is_alone boolean;
  _noted jsonb := '{}';
  _has_own_move boolean := false;
  _has_bare_move boolean := false; -- another transaction's move has no patch, and may have changed the board or tenant
  _tenant text;
  _state jsonb;
  _patch jsonb;
begin
  select coalesce((select state from triggerd.copies where kind = 'card' and key = _key), '{}'),
         not exists (select from triggerd.journal
                     where kind = 'card' and key = _key and (tx <> pg_current_xact_id() or coalesce(patch, moved) is not null))
    into _expected, _is_alone;
  if not _is_alone then
    select * into _noted, _has_own_move, _has_bare_move from triggerd.noted_so_far(_key);
    _expected := jsonb_strip_nulls(_expected || _noted);
  end if;
  if _expected is null then
    return null;
  end if;
  if _expected -> 'tenant' is null then
    _tenant := triggerd.app_card_tenant(_key);
    if _tenant is null and not _has_bare_move then
      return '{}'; -- the card stays hidden, as a draft does
    elsif _has_bare_move or not exists (select from triggerd.tenants where id = _tenant) then
      return null;
    end if;
    _expected := '{}';
  end if;
  _state := triggerd.card_state(triggerd.app_card(_key), _expected);
  _patch := triggerd.patch(_expected, _state);
  if _expected = '{}' or _state = '{}' or not jsonb_exists_any(_patch, '{column,board,tenant}') then
    return _patch;
  end if;
  if not _has_own_move and triggerd.setting('triggerd.receiving') is null and triggerd.notes_moves() then
    -- Somebody else has moved the card, or its list or board.
    if _has_bare_move or exists (select from triggerd.journal where key = _expected ->> 'board' and kind in ('board', 'page') and with_cards) then
      return _patch - '{column,board,tenant}'::text[];
    elsif not jsonb_exists(_patch, 'tenant') then
      return _patch - 'column';
    end if;
  end if;
  return _patch || jsonb_build_object('column', _state -> 'column'); -- so that collect needn't look for the board
end $$;

-- transaction_patches returns the patches of some cards by key. It gives up if a query is broken, or a migration has locked a table.
-- Here and in other functions, the planner mustn't trust statistics that say that a table of this schema is empty.
create or replace function triggerd.transaction_patches(_keys text[]) returns jsonb language plpgsql
set lock_timeout = '20ms' set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan as $$
declare
  _patches jsonb := '{}';
  _key text;
begin
  foreach _key in array _keys loop
    _patches := _patches || jsonb_build_object(_key, triggerd.transaction_patch(_key));
  end loop;
  -- Rolling back releases the locks on the tables that only the query reads. The transaction may still have to wait,
  -- as for a deferred foreign key, and would then deadlock with a migration that waits for those tables.
  raise sqlstate 'TD000';
exception when others then
  return _patches;
end $$;

-- patch_at_commit notes the patches of the cards in the setting triggerd.unpatched.
create or replace function triggerd.patch_at_commit() returns trigger language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _keys text[] := triggerd.setting('triggerd.unpatched');
  _receiving text := triggerd.setting('triggerd.receiving');
  _unused text := set_config('triggerd.unpatched', '', true);
  _patches jsonb;
begin
  if _receiving is not null then
    perform triggerd.check_received(_receiving); -- only the handler's transaction is ever aborted
  elsif current_setting('transaction_isolation') = 'serializable' then
    return null; -- any read could make this or another transaction fail
  end if;
  if _keys is not null and triggerd.setting('triggerd.touched') is distinct from 'many' then
    _patches := triggerd.transaction_patches(_keys);
    insert into triggerd.journal (kind, key, patch) select 'card', key, value from jsonb_each(_patches) where value <> 'null';
  end if;
  return null;
end $$;

-- The deferred trigger is on the journal. On the application's tables, its pending events would make ALTER TABLE fail.
if not exists (select from pg_trigger where tgrelid = 'triggerd.journal'::regclass and tgname = 'patch_at_commit') then
  create constraint trigger patch_at_commit after insert on triggerd.journal deferrable initially deferred
    for each row when (new.is_first) execute function triggerd.patch_at_commit();
end if;
