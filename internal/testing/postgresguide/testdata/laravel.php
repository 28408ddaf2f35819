<?php
// A Laravel application, from Debian's packages, with the guide's triggerd.php among the routes of its API.
declare(strict_types=1);

require 'Illuminate/autoload.php';

use Illuminate\Config\Repository;
use Illuminate\Database\DatabaseServiceProvider;
use Illuminate\Foundation\Application;
use Illuminate\Http\Request;
use Illuminate\Support\Facades\{DB, Facade, Route};

function write(array $work): void
{
    if (isset($work['action'])) {
        createCard($work['tenant'], $work['args']);
        return;
    }
    if (isset($work['move'])) {
        DB::table('task')->where('id', $work['key'])->update(['list_id' => $work['move']]);
    }
    if (isset($work['comment'])) {
        DB::table('comment')->insert(['task_id' => $work['key'], 'body' => $work['comment']['text']]);
    }
}

function createCard(string $team, array $args): void
{
    $lists = DB::table('list')->join('board', 'board.id', 'board_id')->where('team_id', $team);
    if ($lists->where('list.id', $args['list'])->exists()) {
        DB::table('task')->insert(['list_id' => $args['list'], 'title' => $args['title']]);
    } else {
        DB::select('select triggerd.decline(?)', ['the team has no such list']);
    }
}

$request = Request::capture();
$app = new Application(__DIR__);
$app->instance('request', $request);
$app->instance('config', new Repository([
    'database' => ['default' => 'pgsql', 'connections' => ['pgsql' => ['driver' => 'pgsql', 'url' => getenv('DATABASE_URL')]]],
]));
Facade::setFacadeApplication($app);
$app->register(DatabaseServiceProvider::class);
$app->boot();

Route::prefix('api')->group(__DIR__ . '/triggerd.php');
Route::post('/moves', function (Request $request) {
    $user = (object) ['id' => $request->header('X-User')];
    foreach (explode(',', $request->input('lists')) as $list) {
        actingAs($user, fn () => DB::table('task')->where('id', $request->input('task'))->update(['list_id' => $list]));
    }
});
Route::dispatch($request)->send();
