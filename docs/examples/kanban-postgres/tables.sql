-- The application's tables. The page chooses the ids of new boards and cards, so ids are texts.

create domain id as text check (value ~ '^[A-Za-z0-9_-]{1,64}$');

create table team (
  id id primary key default gen_random_uuid(),
  name text not null,
  time_zone text not null,
  card_count integer not null default 0
);

create table member (
  id id primary key default gen_random_uuid(),
  team_id id not null references team on delete cascade,
  name text not null,
  is_admin boolean not null default false
);
create index on member (team_id);

create table board (
  id id primary key default gen_random_uuid(),
  team_id id not null references team on delete cascade,
  title text not null
);
create index on board (team_id);

create table list (
  id id primary key default gen_random_uuid(),
  board_id id not null references board on delete cascade,
  name text not null,
  position integer not null,
  is_done boolean not null default false
);
create index on list (board_id);

create table label (
  id id primary key default gen_random_uuid(),
  board_id id not null references board on delete cascade,
  name text not null
);
create index on label (board_id);

create table card (
  id id primary key default gen_random_uuid(),
  list_id id not null references list on delete cascade,
  number integer not null,
  title text not null,
  description text not null default '',
  priority text check (priority in ('low', 'medium', 'high')),
  completed boolean not null default false,
  locked boolean not null default false,
  archived boolean not null default false,
  due_at timestamptz,
  removed_due_at timestamptz, -- has the time of day for an undo, which restores only the date
  created_by id references member on delete set null,
  created_at timestamptz not null default now(),
  updated_at timestamptz not null default now()
);
create index on card (list_id);

create table card_label (
  card_id id references card on delete cascade,
  label_id id references label on delete cascade,
  primary key (card_id, label_id)
);
create index on card_label (label_id);

create table card_assignee (
  card_id id references card on delete cascade,
  member_id id references member on delete cascade,
  primary key (card_id, member_id)
);
create index on card_assignee (member_id);

create table comment (
  id bigint generated always as identity primary key,
  card_id id not null references card on delete cascade,
  author_id id references member on delete set null, -- null for a rule's comment
  body text not null,
  created_at timestamptz not null default now()
);
create index on comment (card_id);
