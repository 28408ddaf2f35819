-- FROM THE NOTES OF TENANTS AND BOARDS TO CHANGES. What such a note changes in cards is nobody's work: triggerd only discovers it.

-- take_wide_notes deletes the notes of a tenant or a board, and returns their sum. Its origin is null if there were none.
create or replace function triggerd.take_wide_notes(_kind text, _key text, out note triggerd.journal, out holders text[]) language plpgsql as $$
begin
  with gone as (delete from triggerd.journal where kind = _kind and key = _key returning *)
  select min(coalesce(origin, id)), min(at), max(coalesce(bulk, tx::text)), bool_or(with_cards), bool_or(is_import),
         max(coalesce(request, id)) filter (where is_import), array_agg(holder) filter (where holder is not null)
    into note.origin, note.at, note.bulk, note.with_cards, note.is_import, note.request, holders from gone;
end $$;

-- collect_tenant turns a tenant's notes into notes of its boards.
create or replace function triggerd.collect_tenant(_tenant text) returns void language plpgsql as $$
declare
  _note triggerd.journal := (triggerd.take_wide_notes('tenant', _tenant)).note;
begin
  perform triggerd.unstick('tenant', _tenant);
  insert into triggerd.journal (kind, key, tenant, lane, origin, at, bulk, is_import, request, with_cards)
  select 'board', key, _tenant, 'boards', _note.origin, _note.at, _note.bulk, _note.is_import, _note.request, _note.with_cards
  from (select unnest(triggerd.app_boards(_tenant)) union
        select key from triggerd.copies where kind = 'board' and tenant = _tenant and (state <> '{}' or _note.is_import)) boards (key)
  where _note.origin is not null;
end $$;

-- list_pages lists a board's cards in pages, because 100,000 notes at once would delay the other tenants.
create or replace function triggerd.list_pages(_board text, _note triggerd.journal, _with_deleted boolean) returns void language plpgsql as $$
begin
  insert into triggerd.journal (kind, key, tenant, lane, origin, at, bulk, is_import, request, with_cards, page)
  select 'page', _board, _note.tenant, 'pages', _note.origin, _note.at, _note.bulk, _note.is_import, _note.request, true, array_agg(key)
  from (select key, (row_number() over () - 1) / 200 as page
        from (select unnest(triggerd.app_cards(_board)) union
              select key from triggerd.copies where kind = 'card' and board = _board and (state <> '{}' or _with_deleted)) cards (key)
        where octet_length(key) <= 2000) numbered
  group by page;
end $$;

-- collect_board sends a board, and starts the comparison of its cards. While one is running, a single note waits behind its pages.
create or replace function triggerd.collect_board(_key text, _tenant text) returns void language plpgsql as $$
declare
  _was_rejected boolean := triggerd.unstick('board', _key);
  _former_tenant text := (select state ->> 'tenant' from triggerd.copies where kind = 'board' and key = _key);
  _taken record := triggerd.take_wide_notes('board', _key);
  _note triggerd.journal := _taken.note;
begin
  if _note.origin is null then
    return;
  end if;
  perform triggerd.send_board(_key, _note.origin, _note.is_import or _was_rejected, _taken.holders);
  if not _note.with_cards then
    return;
  end if;
  _note.tenant := coalesce((select tenant from triggerd.copies where kind = 'board' and key = _key), _tenant);
  if not _note.is_import and _former_tenant is distinct from _note.tenant then -- the board has appeared, and its cards are imported
    _note.is_import := true;
    _note.request := _note.origin;
  end if;
  if exists (select from triggerd.journal where kind = 'page' and key = _key) then
    insert into triggerd.journal (kind, key, tenant, lane, origin, at, bulk, is_import, request, with_cards)
    values ('board', _key, _note.tenant, 'pages', _note.origin, _note.at, _note.bulk, _note.is_import, _note.request, true);
  else
    perform triggerd.list_pages(_key, _note, (_taken.note).is_import);
  end if;
end $$;

-- open_page replaces a tenant's oldest page with a note for each of its cards. A board's note that has waited behind
-- pages returns to its lane instead. It reports whether it has done either.
create or replace function triggerd.open_page(_tenant text) returns boolean language plpgsql as $$
declare
  _oldest tid := (select ctid from triggerd.journal where tenant = _tenant and lane = 'pages' order by id limit 1);
begin
  update triggerd.journal set lane = 'boards' where ctid = _oldest and kind = 'board';
  if not found then
    with gone as (delete from triggerd.journal where ctid = _oldest returning *)
    insert into triggerd.journal (kind, key, tenant, lane, origin, at, bulk, is_comparison, is_import, request)
    select 'card', unnest(page), tenant, 'bulk cards', origin, at, bulk, true, is_import, request from gone;
  end if;
  return _oldest is not null;
end $$;
