-- TABLES. They are private: use only the documented functions. None has a sequence, which would change lastval().

-- clock returns the time in microseconds. That is the position of a note or a change.
create or replace function triggerd.clock() returns bigint language sql as $$
  select (date_part('epoch', clock_timestamp()) * 1000000)::bigint
$$;

-- unsorted is a note's tenant until sort_notes has seen the note. unknown_tenant follows if the query failed then.
create or replace function triggerd.unsorted() returns text language sql immutable as $$ select '' $$;
create or replace function triggerd.unknown_tenant() returns text language sql immutable as $$ select chr(63) $$;

-- Even "create index if not exists" would lock out the application's writes, so an installed schema skips each block.
if to_regclass('triggerd.tenants') is null then

  -- The tenants whose boards and cards are copied.
  create table triggerd.tenants (
    id text primary key,
    first_note bigint not null default 0);      -- of the first import. Earlier notes fire nothing

  -- The last state of each card and board on which both sides agreed. A deleted one keeps its tenant and version.
  create table triggerd.copies (
    kind text,
    key text,
    tenant text,
    board text,
    version bigint not null default 0,
    rev bigint not null default 0,
    state jsonb not null default '{}',
    whole_at bigint not null default 0,         -- the position at which the card was last sent as a whole
    active_at timestamptz,                      -- a person's last change, which an import may have to replace
    primary key (kind, key));
  create index on triggerd.copies (tenant, kind);
  create index on triggerd.copies (board) where kind = 'card';

  -- Card changes and board changes, as the API takes them, until triggerd has applied them.
  create table triggerd.outbox (
    id bigint primary key,
    origin bigint not null,                     -- the position of the note that led to the change
    at timestamptz not null,
    tenant text not null,
    kind text not null,
    key text not null,
    version bigint not null,
    is_whole boolean not null,                  -- the change needs none of the earlier ones
    bytes integer not null,
    change jsonb not null,
    before jsonb                                -- the card before the change, without its body, for repair
  ) with (vacuum_truncate = false, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);
  create index on triggerd.outbox (key, kind);

  -- The keys whose query fails, or whose last change triggerd has rejected.
  create table triggerd.stuck (
    kind text,
    key text,
    tenant text not null,
    error text not null,
    since timestamptz not null default now(),
    retry_at timestamptz,                       -- set while the query fails
    is_rejected boolean not null default false, -- the next change must be an import
    primary key (kind, key));
  create index on triggerd.stuck (retry_at);
  create index on triggerd.stuck (tenant);

  -- The rules' comments that the handler has got.
  create table triggerd.comments (
    key text,
    id text,
    tenant text not null,
    at timestamptz not null default now(),
    primary key (key, id));
  create index on triggerd.comments (at);

  -- What the reader remembers between its calls. The table has at most one row.
  create table triggerd.reader (
    id boolean primary key default true check (id),
    last_tenant text not null default '',       -- the next turn begins after this tenant
    watches bigint);                            -- the latest result of watches_hash

end if;

if to_regclass('triggerd.journal') is null then

  -- A tenant's notes are collected in this order.
  create type triggerd.lane as enum ('boards', 'single cards', 'bulk cards', 'pages');

  -- The notes: what transactions have touched, and collect has yet to look at.
  create table triggerd.journal (
    -- Every note has these columns.
    id bigint not null default triggerd.clock(), -- the position, which notes may share
    at timestamptz not null default clock_timestamp(),
    kind text not null,                         -- card, board, tenant, all, or page (some cards of the board in key)
    key text not null,
    tenant text not null default triggerd.unsorted(), -- whose turn collects the note
    lane triggerd.lane,                         -- null for a note that gets no turn: a patch, a stuck one, or the kind all
    origin bigint,                              -- the position of the first note, if this note was made from another one
    bulk text,

    -- These describe a write of a card.
    tx xid8 not null default pg_current_xact_id(),
    began timestamptz not null default now(),   -- after a restore, only this tells two transactions apart
    backend integer not null default pg_backend_pid(),
    actor text,
    cause text,
    author text,                                -- the value of the watch's actor column
    comment text,                               -- empty for the comment of a rule
    moved jsonb,                                -- the written column and board, if the query returns them as they are
    moved_from jsonb,
    is_only_move boolean not null default false, -- moved is all that the write did
    is_new boolean not null default false,      -- the write inserted the card's own row
    is_first boolean not null default false,    -- this note arms patch_at_commit
    patch jsonb,                                -- what tx did to the card, beyond moved
    result jsonb,                               -- what receive asked tx to write

    -- These ask for a comparison with the queries.
    is_comparison boolean not null default false, -- the card's note stands for no write
    with_cards boolean not null default false,  -- also compare the board's or tenant's cards
    page text[],                                -- the keys of a page
    holder text,                                -- a tenant that has the key in triggerd, perhaps wrongly
    is_import boolean not null default false,
    request bigint,                             -- the position of the import that this note was made from
    is_probe boolean not null default false     -- send a change even if the card has none
  ) with (
    vacuum_truncate = false,                    -- truncation would lock out the application's inserts
    autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);
  create index on triggerd.journal (key, kind);
  create index on triggerd.journal (tenant, lane, id) where lane is not null;

  -- What one transaction did to one card.
  create type triggerd.step as (
    origin bigint,
    at timestamptz,
    bulk text,
    who jsonb,                                  -- the change's actor and cause. Empty for a person without a name
    is_exact boolean,                           -- moved and patch are all that the transaction did
    is_new boolean,
    moved jsonb,
    moved_from jsonb,
    patch jsonb,
    result jsonb,
    comments jsonb,
    backend integer);

  -- The transactions without an actor that have touched more than 100 cards.
  create table triggerd.migrations (tx xid8 not null, began timestamptz not null, relation text not null);
  create index on triggerd.migrations (began);

  -- The tenants that a card has left. The card returns to those, and is created in any other.
  create table triggerd.departures (key text, tenant text, primary key (tenant, key));

  -- The cards and boards with a value that triggerd can't take.
  create table triggerd.left_out (
    kind text,
    key text,
    tenant text not null,
    message text not null,
    since timestamptz not null default now(),
    primary key (kind, key));
  create index on triggerd.left_out (tenant);

  -- Each card's latest result of which the handler's transaction stored only a part.
  create table triggerd.unfinished (
    key text primary key,
    tenant text not null,
    at timestamptz not null,
    backend integer not null,
    missing jsonb not null,
    is_continued boolean not null default false); -- the handler wrote more after its commit
  create index on triggerd.unfinished (at);

  -- The server on which each tenant's copies were last known to agree with triggerd's.
  create table triggerd.verified (tenant text primary key, server text not null);

end if;

if to_regclass('triggerd.tickets') is null then

  -- The launches for the handler. A row is an open ticket while it has its launch, and afterwards the launch's mark.
  create table triggerd.tickets (
    id text primary key,                        -- the launch's idempotency key
    tenant text,                                -- null for a probe
    ticket bytea,                               -- its hash
    launch jsonb,
    until timestamptz not null,                 -- the end of the attempt
    retry bigint not null,
    declined text);
  create unique index on triggerd.tickets (ticket) where ticket is not null;
  create index on triggerd.tickets (until);
  create index on triggerd.tickets (tenant);

  -- The links that nobody has opened yet.
  create table triggerd.links (
    hash bytea primary key,
    tenant text not null,
    person text not null,
    name text,
    all_boards boolean not null,
    until timestamptz not null);

  -- The tenants that triggerd has yet to create or delete.
  create table triggerd.requests (tenant text not null, id bigint not null default triggerd.clock(), is_deletion boolean not null);
  create index on triggerd.requests (tenant);

  -- The tenants that the application has deleted, and not imported since. A backup of triggerd may still have them.
  create table triggerd.deleted (tenant text primary key);

  -- The members' problems of each tenant.
  create table triggerd.banners (tenant text primary key, read_at timestamptz not null, problems jsonb not null);

  alter table triggerd.reader add public_url text;

end if;
