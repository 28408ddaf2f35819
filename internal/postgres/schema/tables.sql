-- TABLES. They are private: use only the documented functions.

-- Even "create index if not exists" would lock out the application's writes, so an installed schema skips the whole block.
if to_regclass('triggerd.notes') is null then

  -- The tenants whose boards and cards are copied.
  create table triggerd.tenants (
    id text primary key,
    first_note bigint not null default 0);      -- of the first import. Earlier notes create no card and add no comment

  -- What transactions have touched, and collect has yet to look at.
  create table triggerd.notes (
    id bigint generated always as identity primary key,
    tx xid8 not null default pg_current_xact_id(),
    at timestamptz not null default clock_timestamp(),
    -- card, board, tenant, all, page (some cards of the board in key), or watch (a broken watch has missed a write)
    kind text not null,
    key text not null,
    -- Whose turn collects the note. It is '' until sort_notes has seen the note, and '?' if the query failed then.
    tenant text not null default '',
    -- The order within a tenant: 0 tenants and boards, 1 single cards, 2 bulk work, 3 pages.
    -- A note without a lane gets no turn. It is a patch, is stuck, or has the kind all or watch.
    lane smallint,
    origin bigint,                              -- the id of the first note, if this note was made from another one
    actor text,
    cause text,
    bulk text,
    comment text,
    patch jsonb,                                -- what tx did to the card
    result jsonb,                               -- the patch that receive asked tx to write
    page text[],                                -- the keys of a page
    holder text,                                -- a tenant that has the key in triggerd, perhaps wrongly
    request bigint,                             -- the id of the note of the import that this note was made from
    is_new boolean not null default false,      -- tx inserted the card's own row
    is_import boolean not null default false,
    with_cards boolean not null default false,  -- also compare the board's or tenant's cards
    is_first boolean not null default false     -- this note arms at_commit
  ) with (
    vacuum_truncate = false,                    -- truncation would lock out the application's inserts
    autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);
  create index on triggerd.notes (key, kind);
  create index on triggerd.notes (tenant, lane, id) where lane is not null;

  -- The last state of each card and board on which both sides agreed. A deleted one keeps its tenant and version.
  create table triggerd.copies (
    kind text,
    key text,
    tenant text,
    board text,
    version bigint not null default 0,
    rev bigint not null default 0,
    state jsonb not null default '{}',
    whole_at bigint not null default 0,         -- the mark when the card was last sent as a whole
    active_at timestamptz,                      -- a person's last change, which an import may have to replace
    primary key (kind, key));
  create index on triggerd.copies (tenant, kind);
  create index on triggerd.copies (board) where kind = 'card';

  -- Card changes and board changes, as the API takes them, until triggerd has applied them.
  create table triggerd.outbox (
    id bigint generated always as identity primary key,
    origin bigint not null,                     -- the id of the note that led to the change
    at timestamptz not null,
    tenant text not null,
    kind text not null,
    key text not null,
    version bigint not null,
    is_whole boolean not null,                  -- the change needs none of the earlier ones
    bytes integer not null,
    change jsonb not null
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
    with_actor_at timestamptz,                  -- when triggerd last applied a person's change
    without_actor_at timestamptz);

end if;
