-- All the SQL that connects the application to triggerd.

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

select triggerd.grant_application('kanban_app');
select triggerd.grant_reader('kanban_reader');
