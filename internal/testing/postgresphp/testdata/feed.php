<?php
// The feed's handler. The application has one customer, and so one secret.
declare(strict_types=1);

function isSigned(string $body): bool
{
    $id = $_SERVER['HTTP_WEBHOOK_ID'] ?? '';
    $timestamp = $_SERVER['HTTP_WEBHOOK_TIMESTAMP'] ?? '';
    if (str_contains($id, '.') || !ctype_digit($timestamp) || abs(time() - (int) $timestamp) > 300) {
        return false;
    }
    $key = base64_decode(substr(getenv('FEED_SECRET'), strlen('whsec_')));
    $wanted = 'v1,' . base64_encode(hash_hmac('sha256', "$id.$timestamp.$body", $key, true));
    $signatures = explode(' ', $_SERVER['HTTP_WEBHOOK_SIGNATURE'] ?? '');
    return array_filter($signatures, fn (string $given) => hash_equals($wanted, $given)) !== [];
}

function feed(PDO $db, string $tenant, string $body): int
{
    if (!isSigned($body)) {
        return 401;
    }
    $db->beginTransaction();
    $result = json_decode(run($db, 'select triggerd.receive(?, ?::jsonb)', $tenant, $body)->fetchColumn() ?? 'null', true);
    if ($result !== null) {
        store($db, $result['key'], $result);
    }
    $db->commit();
    return 200;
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
