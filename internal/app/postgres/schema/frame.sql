-- triggerd's schema for an application on PostgreSQL, version @VERSION@.
-- Run it as the owner of the application's tables. Running a later version upgrades the schema, and keeps its data.
do $triggerd$
declare
  _caller text := current_setting('role');
  _installed integer := 0;
  _readers text[];
  _applications text[];
  _linkers text[];
begin

if current_setting('server_version_num')::integer < 140000 then
  raise 'triggerd: the schema needs PostgreSQL 14 or later' using errcode = 'TD002';
end if;
if to_regnamespace('triggerd') is null then
  create schema triggerd;
end if;
if to_regprocedure('triggerd.version()') is not null then
  -- All objects must have one owner, because the functions run with its privileges.
  perform set_config('role', pg_get_userbyid(proowner), true) from pg_proc
  where oid = to_regprocedure('triggerd.version()') and pg_get_userbyid(proowner) <> current_user;
  _installed := triggerd.version();
end if;
if _installed > @VERSION@ then
  raise 'triggerd: the database has version % of the schema, and this is version @VERSION@. Print the schema with a later triggerd',
    _installed using errcode = 'TD002';
end if;

-- The roles that grant_reader and grant_application have named keep their grants. A role that may also call a private
-- function has that from default privileges. Such a role counts as the application's only if it writes a watched table.
with grants as (
  select r.oid, r.rolname::text as role, array_agg(f.proname::text) as functions
  from pg_proc f, aclexplode(f.proacl) acl join pg_roles r on r.oid = acl.grantee
  where f.pronamespace = 'triggerd'::regnamespace and acl.grantee <> f.proowner group by 1, 2)
select array_agg(role) filter (where 'collect' = any (functions) and 'note' <> all (functions)),
       array_agg(role) filter (where 'receive' = any (functions) and ('note' <> all (functions) or exists (
         select from pg_trigger where tgfoid = to_regprocedure('triggerd.note()') and has_table_privilege(grants.oid, tgrelid, 'insert, update')))),
       array_agg(role) filter (where 'link' = any (functions) and 'note' <> all (functions))
  into _readers, _applications, _linkers from grants;

-- The version is a function, so that a dump without data keeps it.
create or replace function triggerd.version() returns integer language sql stable as 'select @VERSION@';

@FILES@
perform set_config('role', _caller, true);
end $triggerd$;
