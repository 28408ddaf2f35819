-- The tables of a small kanban application.

create table team (id bigint generated always as identity primary key, name text not null, zone text not null default 'UTC');
create table person (id uuid primary key default gen_random_uuid(), name text not null);
create table member (
  team_id bigint references team on delete cascade,
  person_id uuid references person on delete cascade,
  primary key (team_id, person_id));
create table board (
  id uuid primary key default gen_random_uuid(),
  team_id bigint not null references team on delete cascade,
  title text not null,
  archived boolean not null default false);
create table list (
  id bigint generated always as identity primary key,
  board_id uuid not null references board on delete cascade,
  name text not null,
  position integer not null default 0,
  is_done boolean not null default false);
create table label (id bigint generated always as identity primary key, board_id uuid not null references board on delete cascade, name text not null);
create table task (
  id bigint generated always as identity primary key,
  list_id bigint not null references list on delete cascade,
  position integer not null default 0,
  title varchar(200) not null,
  description text,
  assignee_id uuid references person on delete set null,
  due_at timestamptz,
  archived boolean not null default false,
  created_by uuid,
  created_at timestamptz not null default now(),
  updated_at timestamptz not null default now());
create table task_label (
  task_id bigint references task on delete cascade,
  label_id bigint references label on delete cascade,
  primary key (task_id, label_id));
create table comment (
  id uuid primary key default gen_random_uuid(),
  task_id bigint not null references task on delete cascade,
  author_id uuid,
  body text not null);
create index on board (team_id);
create index on list (board_id);
create index on label (board_id);
create index on task (list_id);
create index on task_label (label_id);
create index on comment (task_id);

grant select, insert, update, delete on all tables in schema public to kanban_app;
