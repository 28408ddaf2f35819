<?php
// migrate.php prepare|exec FILE... runs each file through PDO. Laravel's DB::statement prepares, and DB::unprepared doesn't.
declare(strict_types=1);

$url = parse_url(getenv('DATABASE_URL'));
$db = new PDO("pgsql:host={$url['host']};port={$url['port']};dbname=" . substr($url['path'], 1), $url['user'], $url['pass'], [
    PDO::ATTR_EMULATE_PREPARES => false,
]);
$db->beginTransaction();
foreach (array_slice($argv, 2) as $name) {
    match ($argv[1]) {
        'prepare' => $db->prepare(file_get_contents($name))->execute(),
        'exec' => $db->exec(file_get_contents($name)),
    };
}
$db->commit();
