<?php
// The test writes the printed schema and the guide's blocks into these files.
declare(strict_types=1);

require 'db.php';

$db = connect();
foreach (['tables', 'migration', 'define', 'watch', 'offer', 'grant'] as $name) {
    $db->exec(file_get_contents("$name.sql"));
}
