-- TENANTS. Only the boards and cards of imported tenants are copied.

-- import begins to copy a tenant, and sends all its boards and cards. With card, it sends only that card again.
-- It reports whether the tenant is new to the schema.
create or replace function triggerd.import(tenant text default null, card text default null) returns boolean
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _note bigint;
begin
  if (tenant is null and card is null) or tenant !~ '^[A-Za-z0-9_-]{1,64}$' then
    raise 'triggerd: import needs the id of a tenant, with 1 to 64 letters, digits, hyphens and underscores' using errcode = 'TD002';
  end if;
  if card is not null then
    perform triggerd.note_import('card', card, tenant, triggerd.mark());
    return false;
  end if;
  insert into triggerd.journal (kind, key, tenant, lane, is_import, with_cards) values ('tenant', import.tenant, import.tenant, 'boards', true, true)
    returning id into _note;
  insert into triggerd.requests (tenant, is_deletion) values (import.tenant, false);
  delete from triggerd.deleted d where d.tenant = import.tenant;
  insert into triggerd.tenants (id, first_note) values (tenant, _note) on conflict do nothing;
  if not found then
    return false;
  end if;
  insert into triggerd.verified values (import.tenant, triggerd.server()) on conflict do nothing;
  return true;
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
-- It reports whether the schema had the tenant.
create or replace function triggerd.forget(tenant text) returns boolean
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _tenant text := forget.tenant;
  _kinds text[];
  _keys text[];
begin
  -- This waits for the collect and the handlers that work on the tenant. Later ones leave the tenant alone.
  delete from triggerd.tenants where id = _tenant;
  if not found then
    return false;
  end if;
  with copies as (delete from triggerd.copies c where c.tenant = _tenant returning kind, key),
  stuck as (delete from triggerd.stuck s where s.tenant = _tenant returning kind, key),
  keys as (table copies union table stuck union select kind, key from triggerd.journal n where n.tenant = _tenant),
  notes as (delete from triggerd.journal n using keys k where n.kind = k.kind and n.key = k.key returning n.kind, n.key)
  select array_agg(kind), array_agg(key) into _kinds, _keys from (select distinct kind, key from notes where kind in ('card', 'board')) noted;
  -- A card or board may have moved to another tenant since its last change.
  insert into triggerd.journal (kind, key, lane, with_cards, is_comparison)
  select kind, key, case kind when 'board' then 'boards'::triggerd.lane else 'bulk cards' end, kind = 'board', true
  from unnest(_kinds, _keys) noted (kind, key)
  where triggerd.tenant_of(kind, key) is not null;
  delete from triggerd.outbox o where o.tenant = _tenant;
  delete from triggerd.comments c where c.tenant = _tenant;
  delete from triggerd.departures d where d.tenant = _tenant;
  delete from triggerd.left_out l where l.tenant = _tenant;
  delete from triggerd.unfinished u where u.tenant = _tenant;
  delete from triggerd.verified v where v.tenant = _tenant;
  delete from triggerd.banners b where b.tenant = _tenant;
  delete from triggerd.requests r where r.tenant = _tenant and not r.is_deletion;
  delete from triggerd.tickets t where t.tenant = _tenant and t.launch is not null; -- the marks stay, because triggerd may repeat a launch
  return true;
end $$;

-- With and_delete, forget also makes triggerd delete the tenant. This is a function of its own, so that it has its own grant.
create or replace function triggerd.forget(tenant text, and_delete boolean) returns boolean
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _was_copied boolean := triggerd.forget(tenant);
begin
  if and_delete and tenant ~ '^[A-Za-z0-9_-]{1,64}$' then
    delete from triggerd.links l where l.tenant = forget.tenant;
    delete from triggerd.tickets t where t.tenant = forget.tenant;
    insert into triggerd.requests (tenant, is_deletion) values (forget.tenant, true);
    insert into triggerd.deleted values (forget.tenant) on conflict do nothing;
  end if;
  return _was_copied;
end $$;

-- deleted_tenants returns those of some tenants that the application has deleted.
create or replace function triggerd.deleted_tenants(ids text[]) returns setof text
language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select tenant from triggerd.deleted where tenant = any (ids)
$$;

-- imported_tenants returns a page of the imported tenants, in the order of their bytes.
create or replace function triggerd.imported_tenants(after text default '', max_rows integer default 1000) returns table (tenant text)
language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select id from triggerd.tenants where id collate "C" > after order by id collate "C" limit max_rows
$$;
