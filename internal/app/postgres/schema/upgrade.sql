-- THE UPGRADE FROM VERSION 1, SECOND PART.

-- copy_notes copies version 1's notes to the journal, and gives the copied ones the lane -1. A write without an actor was a bot's then.
create or replace function triggerd.copy_notes() returns void language plpgsql as $$
begin
  with marked as (update triggerd.notes set lane = -1 where lane is distinct from -1)
  insert into triggerd.journal (id, at, kind, key, tenant, lane, origin, bulk, tx, began, actor, cause, comment, is_new, patch, result,
                                is_comparison, with_cards, page, holder, is_import, request)
  select id, at, replace(kind, 'watch', 'all'), key, tenant, (enum_range(null::triggerd.lane))[lane + 1], origin, bulk, tx, 'epoch',
         coalesce(actor, max(actor) over work, case when max(cause) over work is null then triggerd.bot() end),
         cause, comment, is_new, patch, result, origin is not null, with_cards, page, holder, is_import, request
  from triggerd.notes n where lane is distinct from -1
    -- A transaction that spans the upgrade also leaves patches here for its later writes, which the journal has.
    and (patch is null or exists (select from triggerd.notes w where w.kind = n.kind and w.key = n.key and w.tx = n.tx and w.patch is null))
  window work as (partition by tx, kind, key);
end $$;

-- show_notes creates a view of the waiting notes, for a person who looks into a backlog.
create or replace function triggerd.show_notes() returns void language sql as $$
  create view triggerd.notes as select at, kind, key, tenant, lane, actor from triggerd.journal
$$;

-- adopt_notes takes over the notes of the transactions that were running during the upgrade. Once all of those have ended,
-- it drops what version 1 has left.
create or replace function triggerd.adopt_notes() returns void language plpgsql as $$
begin
  if (select relkind from pg_class where oid = to_regclass('triggerd.notes')) is distinct from 'r' then
    return;
  end if;
  perform triggerd.copy_notes();
  delete from triggerd.notes where lane = -1 and kind <> 'upgraded';
  if not exists (select from triggerd.notes where kind = 'upgraded') then
    insert into triggerd.notes (kind, key, lane) values ('upgraded', '', -1); -- its transaction is later than those
  elsif exists (select from triggerd.notes where kind = 'upgraded' and (tx < pg_snapshot_xmin(pg_current_snapshot()) or at < now() - interval '1 day')) then
    lock table triggerd.notes nowait;
    perform triggerd.copy_notes();
    drop table triggerd.notes;
    drop function triggerd.note_card, triggerd.at_commit, triggerd.own_patches, triggerd.own_patch, triggerd.pending_patch, triggerd.state_of,
      triggerd.members(jsonb, text);
    perform triggerd.show_notes(), triggerd.revoke_all(triggerd.reader_functions() || triggerd.application_functions());
  end if;
exception when lock_not_available then
  null; -- the next call tries again
end $$;

if _installed = 1 then
  perform triggerd.copy_notes(); -- the notes also stay, because a running transaction needs them for its patch
  update triggerd.outbox set change = change || triggerd.by_bot() where kind = 'card' and not jsonb_exists_any(change, '{actor,cause,refusal}');
  insert into triggerd.departures select key, tenant from triggerd.copies where kind = 'card' and state = '{}' and tenant is not null;
  insert into triggerd.verified select id, triggerd.server() from triggerd.tenants;
  perform triggerd.note_import(kind, key, tenant, 0, true) from triggerd.stuck where is_rejected; -- its value is left out now
elsif to_regclass('triggerd.notes') is null then
  perform triggerd.show_notes();
end if;
