-- GRANTS. The watches need none. Other roles get only functions, and so can't read the tables of either side.

-- grant_functions lets a role call some functions. It first takes away what PUBLIC has, because a dump without
-- privileges leaves every function open.
create or replace function triggerd.grant_functions(_role text, _functions text[]) returns void language plpgsql as $$
declare
  _function text;
begin
  if not exists (select from pg_roles where rolname = _role) then
    raise 'triggerd: the role % does not exist. Create it first', quote_nullable(_role) using errcode = 'TD002';
  end if;
  revoke all on all functions in schema triggerd from public;
  execute format('grant usage on schema triggerd to %I', _role);
  foreach _function in array _functions loop
    execute format('grant execute on function triggerd.%I to %I', _function, _role);
  end loop;
end $$;

-- grant_reader gives a role what triggerd needs.
create or replace function triggerd.grant_reader(role text) returns void language sql as $$
  select triggerd.grant_functions($1,
    '{version,collect,read,done,repair,reject,mark,versions,pending,import,prune,imported_tenants,backlog,stuck_keys,problems,advice}')
$$;

-- grant_application gives a role what the application needs, if it doesn't connect as the owner.
create or replace function triggerd.grant_application(role text) returns void language sql as $$
  select triggerd.grant_functions($1, '{version,receive,import,forget,problems}')
$$;

revoke all on all functions in schema triggerd from public;

-- After an upgrade, the roles also get the new functions.
perform case f.proname when 'collect' then triggerd.grant_reader(r.rolname) else triggerd.grant_application(r.rolname) end
from pg_proc f, aclexplode(f.proacl) acl join pg_roles r on r.oid = acl.grantee
where f.pronamespace = 'triggerd'::regnamespace and f.proname in ('collect', 'receive') and acl.grantee <> f.proowner;
