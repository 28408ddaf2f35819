<?php
// The application's database layer. Its times are in UTC, in columns without a zone.
declare(strict_types=1);

function connect(): PDO
{
    $url = parse_url(getenv('DATABASE_URL'));
    return new PDO("pgsql:host={$url['host']};port={$url['port']};dbname=" . substr($url['path'], 1), $url['user'], $url['pass']);
}

function run(PDO $db, string $sql, string|int|null ...$values): PDOStatement
{
    $statement = $db->prepare($sql);
    $statement->execute($values);
    return $statement;
}

function utc(string $time = 'now', string $zone = 'UTC'): string
{
    return gmdate('Y-m-d H:i:s', (new DateTimeImmutable($time, new DateTimeZone($zone)))->getTimestamp());
}

function zoneOf(PDO $db, string $task): string
{
    return run($db, 'select team.zone from task join list on list.id = task.list_id join board on board.id = list.board_id
        join team on team.id = board.team_id where task.id = ?', $task)->fetchColumn();
}
