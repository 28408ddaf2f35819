-- Everything that the page shows of the team $1, as one JSON object.

with boards as (
  select * from board where team_id = $1
), cards as (
  select card.*, list.board_id
  from card join list on list.id = card.list_id join boards on boards.id = list.board_id
)
select json_build_object(
  'team', json_build_object(
    'members', array(select json_build_object('_id', id, 'name', name, 'isAdmin', is_admin) from member where team_id = $1 order by id),
    'problems', (select jsonb_object_agg(id, summary) from triggerd.member_problems($1))),
  'boards', array(
    select json_build_object(
      '_id', b.id, 'title', b.title,
      'lists', array(select json_build_object('_id', id, 'name', name, 'isDone', is_done) from list where board_id = b.id order by position, id),
      'labels', array(select json_build_object('_id', id, 'name', name) from label where board_id = b.id order by name, id))
    from boards b order by b.title, b.id),
  'cards', array(
    select json_build_object(
      '_id', c.id, 'board', c.board_id, 'list', c.list_id, 'number', c.number, 'title', c.title, 'description', c.description,
      'labels', array(select label_id from card_label where card_id = c.id order by label_id),
      'assignees', array(select member_id from card_assignee where card_id = c.id order by member_id),
      'priority', c.priority, 'completed', c.completed, 'locked', c.locked, 'archived', c.archived, 'dueAt', c.due_at)
    from cards c order by c.number),
  'comments', array(
    select json_build_object('card', card_id, 'author', author_id, 'text', body)
    from comment join cards on cards.id = comment.card_id order by comment.id))
