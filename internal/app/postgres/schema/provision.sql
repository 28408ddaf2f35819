-- PROVISIONING. With a handler, triggerd creates the imported tenants, and gives them the offered actions.

-- setup stores the replicas' public address, if they have one. It returns the offered actions, and the first request of
-- some tenants. The newest come first, because an old one may wait for a tenant that triggerd can't create.
create or replace function triggerd.setup(public_url text, max_requests integer, out offers jsonb, out requests jsonb)
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  if setup.public_url <> coalesce((select r.public_url from triggerd.reader r where id), '') and setup.public_url <> '' then
    insert into triggerd.reader (public_url) values (setup.public_url) on conflict (id) do update set public_url = excluded.public_url;
  end if;
  offers := triggerd.offers();
  requests := (select coalesce(jsonb_agg(r order by id), '[]') from (
    select * from (select distinct on (tenant) * from triggerd.requests order by tenant, id) firsts
    order by is_deletion desc, id desc limit max_requests) r);
end $$;

-- request_done deletes a request that triggerd has carried out. If the application has imported a deleted tenant again,
-- that import may have reached the former tenant, and is repeated.
create or replace function triggerd.request_done(tenant text, id bigint) returns void
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  _was_deletion boolean;
begin
  with done as (delete from triggerd.requests r where r.tenant = request_done.tenant and r.id = request_done.id returning is_deletion)
  select bool_or(is_deletion) into _was_deletion from done;
  if _was_deletion and exists (select from triggerd.tenants t where t.id = request_done.tenant) then
    perform triggerd.import(tenant);
  end if;
end $$;

-- store_problems replaces a tenant's problems, unless triggerd has read the stored ones later.
create or replace function triggerd.store_problems(tenant text, read_at timestamptz, problems jsonb) returns void
language sql security definer set search_path = pg_catalog, pg_temp as $$
  insert into triggerd.banners as b select t.id, $2, $3 from triggerd.tenants t where t.id = $1
  on conflict (tenant) do update set read_at = excluded.read_at, problems = excluded.problems where b.read_at <= excluded.read_at
$$;

-- member_problems returns the open problems that a tenant's members can fix, the oldest first.
create or replace function triggerd.member_problems(tenant text) returns table (id text, summary text)
language sql stable security definer set search_path = pg_catalog, pg_temp as $$
  select p.id, p.summary from triggerd.banners b, jsonb_to_recordset(b.problems) p (id text, summary text) where b.tenant = $1
$$;
