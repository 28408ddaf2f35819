-- THE UPGRADE FROM VERSION 1, FIRST PART. It locks no table that the application's writes use, so transactions that have
-- begun with version 1 continue. Their table "notes" and their functions stay until adopt_notes drops them.

if _installed = 1 then
  alter table triggerd.outbox alter id drop identity, add before jsonb;
  alter table triggerd.reader drop with_actor_at, drop without_actor_at, add watches bigint;
  -- These have other arguments or results now.
  drop function triggerd.watch, triggerd.watches, triggerd.broken_watches, triggerd.read, triggerd.repair, triggerd.import, triggerd.forget,
    triggerd.collect_card, triggerd.collect_wide, triggerd.send_step, triggerd.sort_notes, triggerd.snapshot_of;
end if;
