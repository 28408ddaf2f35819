-- The application of the system postgres. Its boards and cards are like those of the outbox.

create table board (id text primary key, tenant text not null);
create table task (
  id text primary key,
  board_id text not null references board,
  list text not null default 'c0',
  title text not null default 'Fix the door',
  body text not null,
  updated_at timestamptz not null default now());
create table comment (task_id text not null references task, body text not null);
create index on board (tenant);
create index on task (board_id);

select triggerd.define('boards', $$
  select id, tenant, 'Work' as title,
    array['{"id": "c0"}', '{"id": "c1"}', '{"id": "review"}', '{"id": "done", "terminal": true}']::jsonb[] as columns,
    array['{"id": "bug", "name": "Bug"}', '{"id": "late", "name": "Late"}', '{"id": "new", "name": "New"}']::jsonb[] as labels,
    array['{"id": "u1", "name": "Mona"}']::jsonb[] as people
  from board $$);

select triggerd.define('cards', $$
  select t.id, b.tenant, b.id as board, t.list as column_id, t.title, t.body, t.updated_at as active_at
  from task t join board b on b.id = t.board_id $$);

select triggerd.watch('board', board => 'id', with_cards => true);
select triggerd.watch('task', card => 'id', ignore => '{updated_at}');
select triggerd.watch('comment', card => 'task_id', comment => 'body');
