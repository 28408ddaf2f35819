-- SORTING. A new note has no tenant, because the application's transaction would have to query for it.

-- tenant_of returns the tenant whose turn collects a key. It returns null if no imported tenant has or had the key,
-- and unknown_tenant if the query fails.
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
    when others or query_canceled then return triggerd.unknown_tenant();
  end;
  return coalesce((select id from triggerd.tenants where id = _tenant),
                  (select t.id from triggerd.journal j join triggerd.tenants t on t.id = j.patch ->> 'tenant' -- the card has come and gone
                   where j.kind = _kind and j.key = _key limit 1));
end $$;

-- unsorted_keys returns the keys of the oldest new notes of each lane. It also takes the newest, so that they needn't
-- wait for another tenant's backlog.
create or replace function triggerd.unsorted_keys() returns table (kind text, key text, notes bigint) language plpgsql stable as $$
begin
  return query
    select new.kind, new.key, count(*) from unnest('{boards,single cards,bulk cards}'::triggerd.lane[]) next_lane, lateral (
      (select j.kind, j.key, j.id from triggerd.journal j where tenant = triggerd.unsorted() and lane = next_lane order by id limit 400)
      union
      (select j.kind, j.key, j.id from triggerd.journal j where tenant = triggerd.unsorted() and lane = next_lane order by id desc limit 100)) new
    group by 1, 2 order by min(next_lane), max(new.id) desc;
end $$;

-- sort_key gives a key's new notes their tenant. If no imported tenant has the key, it drops the notes, and returns false.
-- One statement finds the tenant and the notes, so that it drops no note that the query has not seen.
create or replace function triggerd.sort_key(_kind text, _key text) returns boolean language plpgsql as $$
declare
  _tenant text;
  _notes tid[];
begin
  select triggerd.tenant_of(_kind, _key),
         array(select ctid from triggerd.journal where kind = _kind and key = _key and holder is null)
    into _tenant, _notes;
  if _tenant is null then
    delete from triggerd.journal where ctid = any (array(select ctid from triggerd.journal where ctid = any (_notes) for update skip locked));
    delete from triggerd.stuck where kind = _kind and key = _key and tenant = triggerd.unknown_tenant();
  else
    update triggerd.journal set tenant = _tenant where ctid = any (array(
      select ctid from triggerd.journal where ctid = any (_notes) and tenant = triggerd.unsorted() and lane is not null for update skip locked));
  end if;
  return _tenant is not null;
end $$;

-- sort_notes sorts some keys, and returns how many it has dropped. If more notes may remain, it counts all keys, so that
-- the reader doesn't pause.
create or replace function triggerd.sort_notes(_deadline timestamptz) returns integer language plpgsql as $$
declare
  _next record;
  _keys integer := 0;
  _notes integer := 0;
  _dropped integer := 0;
begin
  for _next in select * from triggerd.unsorted_keys() loop
    _keys := _keys + 1;
    _notes := _notes + _next.notes;
    if not triggerd.sort_key(_next.kind, _next.key) then
      _dropped := _dropped + 1;
    end if;
    if clock_timestamp() > _deadline then
      return _keys;
    end if;
  end loop;
  return case when _notes >= 400 then _keys else _dropped end;
end $$;

-- spread_all replaces the notes about everything with a note for each tenant that has none like it.
create or replace function triggerd.spread_all() returns void language plpgsql as $$
begin
  with gone as (delete from triggerd.journal where kind = 'all' and key = '' returning id, at, with_cards)
  insert into triggerd.journal (kind, key, tenant, lane, origin, at, with_cards)
  select 'tenant', t.id, t.id, 'boards', first.id, first.at, first.with_cards
  from (select min(id) as id, min(at) as at, bool_or(with_cards) as with_cards from gone having count(*) > 0) first, triggerd.tenants t
  where not exists (select from triggerd.journal j where j.kind = 'tenant' and j.key = t.id and j.with_cards >= first.with_cards);
end $$;
