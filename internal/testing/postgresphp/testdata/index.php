<?php
// The routes. A user's request sets the actor once, and then writes in autocommit.
declare(strict_types=1);

require 'db.php';
require 'actor.php'; // the test takes it from the guide
require 'feed.php';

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
$path = $_SERVER['REQUEST_URI'];
if (str_starts_with($path, '/feed/')) {
    http_response_code(feed($db, substr($path, strlen('/feed/')), file_get_contents('php://input')));
    exit;
}
$user = $_POST['user'];
actAs($db, $user);
echo match ($path) {
    '/tasks' => createTask($db, $_POST),
    '/moves' => moveTasks($db, $_POST),
    '/comments' => addComment($db, $_POST, $user),
};
