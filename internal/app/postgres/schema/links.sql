-- LINKS. The application sends its user to triggerd with a random code, whose hash triggerd looks up here.

-- link returns a URL that signs a person in as a member of a tenant. It works once, within five minutes.
create or replace function triggerd.link(tenant text, person text, name text default null, all_boards boolean default false) returns text
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _server text := (select public_url from triggerd.reader where id);
  _code text := 'trg_member_link_' || replace(gen_random_uuid()::text || gen_random_uuid()::text, '-', '');
begin
  if coalesce(tenant, '') !~ '^[A-Za-z0-9_-]{1,64}$' then
    raise 'triggerd: link needs the id of a tenant, with 1 to 64 letters, digits, hyphens and underscores' using errcode = 'TD002';
  end if;
  if not triggerd.is_title(person) then
    raise 'triggerd: link needs the id of a person, with 1 to 100 characters on one line' using errcode = 'TD002';
  end if;
  if _server is null then
    raise 'triggerd: link doesn''t know triggerd''s address yet. Start triggerd serve with --application-postgres and --public-url'
      using errcode = 'TD002';
  end if;
  if not triggerd.has_boards(tenant) then
    raise 'triggerd: the query of the boards returns no board of the tenant %, so link has nothing to open', tenant using errcode = 'TD002';
  end if;
  insert into triggerd.links values (triggerd.hash(_code), tenant, person, left(name, 1000), coalesce(all_boards, false), clock_timestamp() + '5 minutes');
  return _server || '/sign-in/invitation' || chr(63) || 'code=' || _code;
end $$;

-- has_boards reports whether the application has a board of a tenant.
create or replace function triggerd.has_boards(tenant text) returns boolean
language plpgsql stable security definer set search_path = pg_catalog, pg_temp as $$
begin
  return coalesce(cardinality(triggerd.app_boards(tenant)), 0) > 0;
end $$;

-- read_link returns a link that still works. is_deleting says that the application has asked for the tenant's deletion.
create or replace function triggerd.read_link(hash bytea)
returns table (tenant text, person text, name text, all_boards boolean, seconds_left double precision, is_imported boolean, is_deleting boolean)
language sql security definer set search_path = pg_catalog, pg_temp as $$
  select l.tenant, l.person, coalesce(l.name, ''), l.all_boards, extract(epoch from l.until - clock_timestamp())::double precision,
         exists (select from triggerd.tenants t where t.id = l.tenant),
         exists (select from triggerd.requests r where r.tenant = l.tenant and r.is_deletion)
  from triggerd.links l where l.hash = $1 and l.until > clock_timestamp()
$$;

-- use_link deletes a link that triggerd has turned into an invitation.
create or replace function triggerd.use_link(hash bytea) returns void language sql security definer set search_path = pg_catalog, pg_temp as $$
  delete from triggerd.links l where l.hash = $1
$$;

-- import_once imports a tenant that the schema doesn't copy. If triggerd lacks the tenant's boards, it also imports a copied
-- tenant, unless that is under way.
create or replace function triggerd.import_once(tenant text, lacks_boards boolean) returns void
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _tenant text := import_once.tenant;
begin
  perform pg_advisory_xact_lock('triggerd.links'::regclass::oid::integer, hashtext(_tenant));
  if exists (select from triggerd.tenants where id = _tenant) and (not lacks_boards
     or exists (select from triggerd.requests r where r.tenant = _tenant)
     or exists (select from triggerd.journal j where j.tenant = _tenant and j.lane = 'boards' and j.is_import)) then
    return;
  end if;
  perform triggerd.import(_tenant);
end $$;
