-- Describes the application's data and actions to triggerd. Run it with psql, and pass the application's address as app_url.

-- triggerd has no custom fields, so the priority and the flag "completed" are labels there.
-- A rule that removes all labels spares those with a group.
select triggerd.define('boards', format($$
  select b.id, b.team_id as tenant, b.title, team.time_zone,
    %L || '/?team=' || team.id || '&card={key}' as card_url,
    array(select jsonb_build_object('id', id, 'name', name, 'terminal', is_done)
          from list where board_id = b.id order by position, id) as columns,
    array(select jsonb_build_object('id', id, 'name', name)
          from member where team_id = team.id order by name, id) as people,
    array(select jsonb_build_object('id', id, 'name', name)
          from label where board_id = b.id order by name, id)
      || array(select jsonb_build_object('id', priority, 'name', priority, 'group', 'Priority')
               from unnest(array['low', 'medium', 'high']) priority)
      || jsonb_build_object('id', 'completed', 'name', 'Completed', 'group', 'Completion', 'terminal', true) as labels
  from board b join team on team.id = b.team_id $$, :'app_url'));

select triggerd.define('cards', $$
  select c.id, b.team_id as tenant, b.id as board, c.list_id as column_id,
    c.title, c.description as body, '#' || c.number as display_name,
    array(select label_id::text from card_label where card_id = c.id)
      || array[c.priority, case when c.completed then 'completed' end] as labels,
    array(select member_id from card_assignee where card_id = c.id) as assignees,
    (c.due_at::timestamptz at time zone team.time_zone)::date as due, c.locked,
    c.created_by as author, c.created_at,
    greatest(c.updated_at, (select max(created_at) from comment where card_id = c.id)) as active_at
  from card c join list l on l.id = c.list_id join board b on b.id = l.board_id
    join team on team.id = b.team_id
  where not c.archived $$);

select triggerd.watch('card', card => 'id', ignore => '{updated_at}');
select triggerd.watch('card_label', card => 'card_id');
select triggerd.watch('card_assignee', card => 'card_id');
select triggerd.watch('comment', card => 'card_id', comment => 'body');
select triggerd.watch('label', board => 'board_id');
select triggerd.watch('member', tenant => 'team_id');
select triggerd.watch('list', board => 'board_id', with_cards => true);
select triggerd.watch('board', board => 'id', with_cards => true);
-- Each new card updates card_count. Without ignore, triggerd would then compare all of the team's cards.
select triggerd.watch('team', tenant => 'id', with_cards => true, ignore => '{name, card_count}');

select triggerd.offer('archive-card', 'Archive the card');
select triggerd.offer('create-card', 'Create a card', inputs => '[
  {"name": "title", "title": "Title"},
  {"name": "board", "title": "Board", "type": "board"},
  {"name": "list", "title": "List", "type": "column"}]');
