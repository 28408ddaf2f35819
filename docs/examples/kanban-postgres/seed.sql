-- A customer whose cards predate the integration.

set time zone 'America/Los_Angeles';

insert into team (id, name, time_zone, card_count) values ('northwind', 'Northwind', 'America/Los_Angeles', 5);

insert into member (id, team_id, name, is_admin) values
  ('u1', 'northwind', 'Mona', true),
  ('u2', 'northwind', 'Ravi', false),
  ('u3', 'northwind', 'Ines', false);

insert into board (id, team_id, title) values ('website', 'northwind', 'Website');

insert into list (id, board_id, name, position, is_done) values
  ('todo', 'website', 'To do', 0, false),
  ('doing', 'website', 'Doing', 1, false),
  ('review', 'website', 'Review', 2, false),
  ('done', 'website', 'Done', 3, true);

insert into label (id, board_id, name) values ('bug', 'website', 'Bug'), ('design', 'website', 'Design');

insert into card (id, number, list_id, title, priority, completed, due_at, created_by) values
  ('c1', 1, 'todo', 'Fix the login on Safari', 'high', false, current_date + 2 + time '18:00', 'u1'),
  ('c2', 2, 'todo', 'Write the pricing page', 'low', false, null, 'u1'),
  ('c3', 3, 'doing', 'Draw the new icons', null, false, current_date + 7 + time '18:00', 'u1'),
  ('c4', 4, 'review', 'Speed up the search', 'medium', false, null, 'u1'),
  ('c5', 5, 'done', 'Renew the certificate', null, true, null, 'u1');

insert into card_label (card_id, label_id) values ('c1', 'bug'), ('c3', 'design');

insert into card_assignee (card_id, member_id) values ('c3', 'u3'), ('c4', 'u2'), ('c5', 'u1');
