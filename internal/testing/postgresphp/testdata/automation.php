<?php
// All that the application does for triggerd, apart from the guide's SQL, the banner and the routes.
declare(strict_types=1);

function openAutomations(PDO $db, string $team, string $user): string
{
    $name = run($db, 'select name from team join member on team_id = id where id = ? and person_id = ? and is_admin', $team, $user)->fetchColumn();
    if ($name === false) {
        return notFound();
    }
    return redirect(run($db, 'select triggerd.link(?, ?, name => ?)', $team, $user, $name)->fetchColumn());
}

function handler(PDO $db): string
{
    $db->beginTransaction();
    $work = json_decode(run($db, 'select triggerd.receive(?)', file_get_contents('php://input'))->fetchColumn() ?? 'null', true);
    if ($work !== null) {
        match ($work['action'] ?? null) {
            null => store($db, $work['key'], $work),
            'create-card' => createCard($db, $work['tenant'], $work['args']),
        };
    }
    $db->commit();
    return '';
}

function createCard(PDO $db, string $team, array $args): void
{
    if (run($db, 'select 1 from list join board on board.id = board_id where list.id = ? and team_id = ?', $args['list'], $team)->fetch()) {
        run($db, 'insert into task (list_id, title, created_at, updated_at) values (?, left(?, 200), ?, ?)', $args['list'], $args['title'], utc(), utc());
    } else {
        run($db, 'select triggerd.decline(?)', 'the team has no such list');
    }
}

function store(PDO $db, string $task, array $result): void
{
    if (isset($result['move'])) {
        run($db, 'update task set list_id = ? where id = ?', $result['move'], $task);
    }
    if (isset($result['assign']) || isset($result['unassign'])) {
        run($db, 'update task set assignee_id = ? where id = ?', $result['assign'][0] ?? null, $task);
    }
    if (isset($result['due'])) {
        $due = $result['due'] === '' ? null : utc("{$result['due']} 12:00", zoneOf($db, $task));
        run($db, 'update task set due_at = ? where id = ?', $due, $task);
    }
    foreach ($result['remove_labels'] ?? [] as $label) {
        run($db, 'delete from task_label where task_id = ? and label_id = ?', $task, $label);
    }
    foreach ($result['add_labels'] ?? [] as $label) {
        run($db, 'insert into task_label (task_id, label_id) values (?, ?) on conflict do nothing', $task, $label);
    }
    if (isset($result['comment'])) {
        run($db, 'insert into comment (task_id, body) values (?, ?)', $task, $result['comment']['text']);
    }
}
