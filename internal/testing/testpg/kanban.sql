-- A small kanban application, and all the SQL that connects it to triggerd.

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

-- Give every list an order. Otherwise a board seems to change when it hasn't.
select triggerd.define('boards', $$
  select b.id, b.team_id as tenant, b.title, 'https://app.example/tasks/${card.key}' as card_url,
    true as one_assignee, team.zone as time_zone,
    array(select jsonb_build_object('id', id, 'name', name, 'terminal', is_done) from list where board_id = b.id order by position, id) as columns,
    array(select jsonb_build_object('id', id, 'name', name) from label where board_id = b.id order by id) as labels,
    array(select jsonb_build_object('id', p.id, 'name', p.name) from member m join person p on p.id = m.person_id
          where m.team_id = b.team_id order by p.id) as people
  from board b join team on team.id = b.team_id where not b.archived $$);

select triggerd.define('cards', $$
  select t.id, b.team_id as tenant, b.id as board, t.list_id as column_id, t.title, t.description as body, '#' || t.id as display_name,
    array(select label_id from task_label where task_id = t.id) as labels, array[t.assignee_id] as assignees,
    (t.due_at at time zone team.zone)::date as due, t.created_by as author, t.created_at, t.updated_at as active_at
  from task t join list l on l.id = t.list_id join board b on b.id = l.board_id join team on team.id = b.team_id
  where not t.archived and not b.archived $$);

select triggerd.watch('task', card => 'id', ignore => '{position, updated_at}');
select triggerd.watch('task_label', card => 'task_id');
select triggerd.watch('comment', card => 'task_id', comment => 'body', actor => 'author_id');
select triggerd.watch('label', board => 'board_id');
select triggerd.watch('member', tenant => 'team_id');
-- The cards' query reads these three tables too.
select triggerd.watch('list', board => 'board_id', with_cards => true);
select triggerd.watch('board', board => 'id', with_cards => true);
select triggerd.watch('team', tenant => 'id', with_cards => true, ignore => '{name}');
-- A person's row names no tenant, so a new name arrives only with the board's next snapshot.

grant select, insert, update, delete on all tables in schema public to kanban_app;
select triggerd.grant_application('kanban_app');
select triggerd.grant_reader('kanban_reader');
