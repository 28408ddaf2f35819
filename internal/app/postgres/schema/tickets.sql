-- TICKETS. triggerd stores a launch here, and posts only a random ticket to the handler. The handler's commit marks the launch.

create or replace function triggerd.hash(_secret text) returns bytea language sql immutable as $$
  select sha256(convert_to(_secret, 'UTF8'))
$$;

-- close_ticket ends a launch's attempt, and returns its outcome. It never waits.
--
--   locked       a handler's transaction is running
--   stored       a handler has committed
--   declined     a handler has committed after decline, whose message is returned too
--   rolled_back  a handler has received the ticket, and has not committed
--   unused       no handler has received the ticket
--
-- With a hash, it leaves the ticket of a later attempt open.
create or replace function triggerd.close_ticket(launch_key text, hash bytea, out outcome text, out message text)
language plpgsql security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _row triggerd.tickets;
  _was_locked boolean;
begin
  select * into _row from triggerd.tickets t where t.id = launch_key;
  if found and _row.launch is not null then
    select t.xmax::text <> '0' into _was_locked from triggerd.tickets t where t.id = launch_key;
    select * into _row from triggerd.tickets t where t.id = launch_key for update skip locked;
    if not found then
      outcome := 'locked';
      return;
    end if;
  end if;
  message := _row.declined;
  outcome := case when _row.declined is not null then 'declined'
                  when _row.id is not null and _row.launch is null then 'stored'
                  when _was_locked then 'rolled_back'
                  else 'unused' end;
  if (_row.launch is not null and _row.ticket = coalesce(hash, _row.ticket)) or (_row.launch is null and _row.id is not null and _row.tenant is null) then
    delete from triggerd.tickets t where t.id = launch_key;
  end if;
end $$;

-- open_ticket begins a launch's attempt, and returns the outcome "open". It closes the ticket of an earlier attempt first,
-- and returns that outcome if the launch must not be sent. The further outcomes are not_copied and not_offered.
-- retry is the time of a person's latest retry, which sends a declined action again. A probe has no tenant.
create or replace function triggerd.open_ticket(launch_key text, hash bytea, tenant text, launch jsonb, lasts interval, retry bigint,
  out outcome text, out message text)
language plpgsql security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _tenant text := open_ticket.tenant;
begin
  -- A ticket that a crash loses is merely unknown, and the handler's commit flushes this one.
  perform set_config('synchronous_commit', 'off', true);
  if exists (select from triggerd.tickets t where t.id = launch_key) then
    delete from triggerd.tickets t where t.id = launch_key and t.declined is not null and t.retry < open_ticket.retry;
    select * into outcome, message from triggerd.close_ticket(launch_key, null);
    if outcome in ('locked', 'stored', 'declined') then
      return;
    end if;
  end if;
  if _tenant is not null and not exists (select from triggerd.tenants where id = _tenant) then
    outcome := 'not_copied';
  elsif launch ->> 'action' is not null and not jsonb_exists(triggerd.offers(), launch ->> 'action') then
    outcome := 'not_offered';
  else
    insert into triggerd.tickets (id, tenant, ticket, launch, until, retry)
    values (launch_key, _tenant, hash, launch, clock_timestamp() + lasts, retry) on conflict do nothing;
    outcome := case when found then 'open' else 'locked' end;
  end if;
end $$;

-- limit_setting lowers one of PostgreSQL's timeouts for this transaction, so that it ends by a time.
create or replace function triggerd.limit_setting(_name text, _until timestamptz) returns void language plpgsql as $$
declare
  _left interval := greatest(_until - clock_timestamp(), '1 millisecond');
begin
  if current_setting(_name)::interval not between '1 millisecond' and _left then
    perform set_config(_name, ceil(extract(epoch from _left) * 1000)::text, true);
  end if;
end $$;

-- take_ticket marks the launch of a request's body, and returns its row as it was. It returns null unless the ticket is open.
create or replace function triggerd.take_ticket(_body text) returns triggerd.tickets language plpgsql as $$
declare
  _hash bytea := triggerd.hash(substring(left(_body, 200) from
    '^[[:space:]]*[{][[:space:]]*"ticket"[[:space:]]*:[[:space:]]*"([A-Z2-7]+)"[[:space:]]*[}][[:space:]]*$'));
  _row triggerd.tickets;
begin
  select * into _row from triggerd.tickets where ticket = _hash and until > clock_timestamp();
  if not found then
    return null;
  end if;
  if triggerd.setting('triggerd.launch') is not null then
    raise 'triggerd: receive each launch in a transaction of its own' using errcode = 'TD002';
  end if;
  -- After the attempt, this transaction can no longer commit. It then must not keep the tenant's other handlers waiting.
  perform triggerd.limit_setting('lock_timeout', _row.until), triggerd.limit_setting('idle_in_transaction_session_timeout', _row.until);
  perform triggerd.limit_setting('statement_timeout', _row.until);
  -- The tenant comes first, so that a handler that waits here doesn't keep triggerd from closing its ticket.
  perform from triggerd.tenants where id = _row.tenant for no key update;
  if not found and _row.tenant is not null then
    return null;
  end if;
  update triggerd.tickets set ticket = null, launch = null where id = _row.id and ticket = _hash and until > clock_timestamp();
  if not found then
    return null;
  end if;
  perform set_config('triggerd.launch', _row.id, true);
  return _row;
end $$;

-- receive takes the body of a request to the handler. It returns null, a result to write, or an action to perform.
-- The handler commits in each case.
create or replace function triggerd.receive(body text) returns jsonb language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _row triggerd.tickets := triggerd.take_ticket(body);
begin
  if _row.tenant is null then
    perform set_config('triggerd.probed_at', statement_timestamp()::text, true)
    where _row.id is not null and current_query() ~* '^[[:space:]]*select[^;]*receive[^;]*;*[[:space:]]*$';
    return null;
  end if;
  if _row.launch ->> 'action' is null then
    return triggerd.receive(_row.tenant, _row.launch) || jsonb_build_object('tenant', _row.tenant);
  end if;
  -- An action on a locked card gives way to the tenant's other cards.
  perform triggerd.limit_setting('lock_timeout', clock_timestamp() + interval '2 seconds');
  perform set_config('triggerd.cause', _row.id, true), set_config('triggerd.actor', '', true), set_config('triggerd.action', 'on', true);
  return _row.launch || jsonb_build_object('tenant', _row.tenant);
end $$;

-- decline rejects the action that receive has returned in this transaction. The rule's author reads the message.
create or replace function triggerd.decline(message text) returns void language plpgsql security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  if coalesce(btrim(message), '') = '' then
    raise 'triggerd: decline needs a message that tells the rule''s author what is wrong' using errcode = 'TD002';
  end if;
  update triggerd.tickets set declined = left(message, 1000)
  where id = triggerd.setting('triggerd.launch') and launch is null and until > now() and triggerd.setting('triggerd.action') is not null;
  if not found then
    raise 'triggerd: call decline in the transaction in which receive has returned an action' using errcode = 'TD002';
  end if;
end $$;

-- check_ticket aborts the handler's commit after the end of its attempt. That covers a replica that has died, and a handler
-- that has kept the ticket's row locked for too long. It declines a probe that is committed by the very call of receive.
create or replace function triggerd.check_ticket() returns trigger language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  if new.until <= clock_timestamp() then
    raise serialization_failure using message = 'triggerd: the handler has taken too long, and its ticket has expired. triggerd will retry';
  end if;
  if new.tenant is null and new.declined is null and triggerd.setting('triggerd.probed_at') = statement_timestamp()::text then
    update triggerd.tickets set declined = 'autocommit' where id = new.id;
  end if;
  return null;
end $$;

if not exists (select from pg_trigger where tgrelid = 'triggerd.tickets'::regclass and tgname = 'check_ticket') then
  create constraint trigger check_ticket after update on triggerd.tickets deferrable initially deferred
    for each row execute function triggerd.check_ticket();
end if;

-- is_stored reports whether a signed feed's handler has committed a result, or had nothing to store.
create or replace function triggerd.is_stored(tenant text, key text, version bigint, rev bigint, comment text) returns boolean
language plpgsql stable security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  _copy triggerd.copies;
begin
  select * into _copy from triggerd.copies c where c.kind = 'card' and c.key = is_stored.key;
  if _copy.tenant is distinct from tenant or _copy.state = '{}' then
    return true;
  end if;
  return (_copy.version <> version or _copy.rev >= rev)
    and (comment is null or exists (select from triggerd.comments c where c.key = is_stored.key and c.id = comment));
end $$;
