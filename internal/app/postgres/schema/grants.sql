-- GRANTS. The watches need none. Other roles get only functions, and so can't read the tables of either side.

-- revoke_all takes from the other roles whatever they have on the schema and its objects, as through default privileges
-- or a dump without privileges. It leaves the functions in _kept to the roles that have them, but not to PUBLIC.
create or replace function triggerd.revoke_all(_kept text[]) returns void language plpgsql as $$
declare
  _grant record;
begin
  for _grant in
    select distinct object, case when acl.grantee = 0 then 'public' else acl.grantee::regrole::text end as grantee
    from (select 'function ' || oid::regprocedure, coalesce(proacl, acldefault('f', proowner)), proowner, proname = any (_kept)
          from pg_proc where pronamespace = 'triggerd'::regnamespace
          union all
          select 'table ' || oid::regclass, relacl, relowner, false from pg_class where relnamespace = 'triggerd'::regnamespace
          union all
          select 'schema triggerd', nspacl, nspowner, _kept <> '{}' from pg_namespace where nspname = 'triggerd' and pg_has_role(nspowner, 'usage')
         ) objects (object, acls, owner, is_kept), aclexplode(acls) acl
    where acl.grantee not in (owner, to_regrole(quote_ident(current_user))) and (acl.grantee = 0 or not is_kept)
  loop
    execute format('revoke all on %s from %s cascade', _grant.object, _grant.grantee);
  end loop;
end $$;

create or replace function triggerd.reader_functions() returns text[] language sql immutable as $$
  select '{version,collect,read,done,repair,reject,mark,versions,pending,import,prune,imported_tenants,backlog,stuck_keys,left_out_values,
           unverified_tenants,verify,copied,probe,problems,advice,open_ticket,close_ticket,is_stored,has_boards,read_link,use_link,
           import_once,setup,request_done,store_problems,waiting_cards,deleted_tenants}'::text[]
$$;

create or replace function triggerd.application_functions() returns text[] language sql immutable as $$
  select '{version,receive,decline,import,forget,problems,link,member_problems}'::text[]
$$;

-- grant_functions lets a role call the functions with some names.
create or replace function triggerd.grant_functions(_role text, _functions text[]) returns void language plpgsql as $$
declare
  _function regprocedure;
begin
  if not exists (select from pg_roles where rolname = _role) then
    raise 'triggerd: the role % does not exist. Create it first', quote_nullable(_role) using errcode = 'TD002';
  end if;
  perform triggerd.revoke_all(triggerd.reader_functions() || triggerd.application_functions());
  execute format('grant usage on schema triggerd to %I', _role);
  for _function in select oid from pg_proc where pronamespace = 'triggerd'::regnamespace and proname = any (_functions) loop
    execute format('grant execute on function %s to %I', _function, _role);
  end loop;
end $$;

-- grant_reader gives a role what triggerd needs.
create or replace function triggerd.grant_reader(role text) returns void language sql as $$
  select triggerd.grant_functions($1, triggerd.reader_functions())
$$;

-- grant_application gives a role what the application needs, if it doesn't connect as the owner.
create or replace function triggerd.grant_application(role text) returns void language sql as $$
  select triggerd.grant_functions($1, triggerd.application_functions())
$$;

perform triggerd.revoke_all('{}');
perform triggerd.grant_reader(role) from unnest(_readers) role;
perform triggerd.grant_application(role) from unnest(_applications) role;
-- An upgrade lets no further role sign people in, or delete tenants.
declare
  _role text;
begin
  for _role in select unnest(_applications) except select unnest(_linkers) loop
    execute format('revoke execute on function triggerd.link, triggerd.forget(text, boolean) from %I', _role);
  end loop;
end;
