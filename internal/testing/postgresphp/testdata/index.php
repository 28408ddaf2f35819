<?php
// The routes. A request sets the actor once, and then writes in autocommit. The header X-User stands in for a session.
declare(strict_types=1);

require 'db.php';
require 'automation.php';

function redirect(string $url): string
{
    header("Location: $url");
    return '';
}

function notFound(): string
{
    http_response_code(404);
    return 'There is no such page.';
}

function showTeam(PDO $db, string $team): string
{
    $problems = run($db, 'select summary from triggerd.member_problems(?)', $team)->fetchAll(PDO::FETCH_COLUMN);
    return implode(array_map(fn (string $summary) => '<p class="banner">' . htmlspecialchars($summary) . '</p>', $problems));
}

function createTask(PDO $db, array $form): string
{
    run($db, 'insert into task (list_id, title, created_at, updated_at) values (?, ?, ?, ?)', $form['list'], $form['title'], utc(), utc());
    $id = $db->lastInsertId();
    run($db, 'insert into task_label (task_id, label_id) values (?, ?)', $id, $form['label']);
    run($db, 'update task set due_at = ? where id = ?', utc($form['due'], zoneOf($db, $id)), $id);
    return $id;
}

function moveTasks(PDO $db, array $form): string
{
    $moved = 0;
    foreach ($form['tasks'] as $id) {
        $moved += run($db, 'update task set list_id = ?, updated_at = ? where id = ?', $form['list'], utc(), $id)->rowCount();
    }
    return (string) $moved;
}

function addComment(PDO $db, array $form, string $user): string
{
    return (string) run($db, 'insert into comment (task_id, author_id, body) values (?, ?, ?)', $form['task'], $user, $form['text'])->rowCount();
}

set_exception_handler(function (Throwable $error): void {
    http_response_code(500);
    error_log((string) $error);
    echo $error->getMessage();
});

$db = connect();
$user = $_SERVER['HTTP_X_USER'] ?? '';
run($db, "select set_config('triggerd.actor', ?, false)", $user);
$path = $_SERVER['REQUEST_URI'];
$team = explode('/', $path)[2] ?? '';
echo match ($path) {
    '/tasks' => createTask($db, $_POST),
    '/moves' => moveTasks($db, $_POST),
    '/comments' => addComment($db, $_POST, $user),
    "/teams/$team" => showTeam($db, $team),
    "/teams/$team/automations" => openAutomations($db, $team, $user),
    '/triggerd' => handler($db),
};
