"""story.py TEAM works on a team that has the rules check and greet. An assertion fails if a result is missing or wrong."""
import json
import os
import sys
import threading
import time
import urllib.request
from contextlib import contextmanager
from datetime import datetime, timezone

import django

django.setup()

from django.db import connection, migrations, models, transaction
from django.db.migrations.loader import MigrationLoader
from kanban.automation import act_as
from kanban.models import Comment, Task, Team


def api(path):
    headers = {"Authorization": "Bearer " + os.environ["TRIGGERD_TOKEN"]}
    request = urllib.request.Request(os.environ["TRIGGERD_SERVER"] + path, headers=headers)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        raise AssertionError(error.read()) from error


def until(what, condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, "waited for " + what
        time.sleep(0.1)


def move(task, column, person):
    with acting_as(person):
        task.list = column
        task.save(update_fields=["list", "updated_at"])


def copies_agree():
    ours = {str(t.id): (str(t.list_id), sorted(str(label.id) for label in t.labels.all())) for t in Task.objects.all()}
    cards = api(f"/v1/tenants/{team.id}/cards?limit=100")["items"]
    return ours == {card["key"]: (card["column"], sorted(card.get("labels") or [])) for card in cards}


@contextmanager
def acting_as(person):
    with transaction.atomic():
        act_as(person)
        yield


team = Team.objects.get(id=sys.argv[1])
ann, bo = team.people.order_by("name")
board = team.board_set.get()
todo, review, done = (board.list_set.get(name=name) for name in ("Todo", "Review", "Done"))
fresh, checked = (board.label_set.get(name=name) for name in ("Fresh", "Checked"))
tasks = list(todo.task_set.all())
until("the import", copies_agree)

workers = [threading.Thread(target=move, args=(task, review, ann)) for task in tasks]
for worker in workers:
    worker.start()
for worker in workers:
    worker.join()
results = Task.objects.filter(list=done, labels=checked, assignee=bo, due_at=datetime(2031, 1, 2, 3, tzinfo=timezone.utc)).exclude(labels=fresh)
until("the rule's results", lambda: results.count() == len(tasks) and Comment.objects.count() >= len(tasks))

# A later migration changes rows, and then the type of a column that the query reads.
later = migrations.Migration("0003", "kanban")
later.operations = [
    migrations.RunSQL("update task set title = title || '!'"),
    migrations.AlterField("task", "title", models.TextField()),
]
with connection.schema_editor() as editor:
    later.apply(MigrationLoader(connection).project_state(), editor)

with acting_as(bo):
    Task.objects.create(list=todo, title="New").labels.add(fresh)
until("the new card's comment", Comment.objects.filter(body="Welcome.").exists)
with acting_as(ann):
    tasks[0].delete()
    checked.delete()
until("the deletions", copies_agree)

comments = sorted(Comment.objects.values_list("body", flat=True))
assert comments == ["Checked."] * 7 + ["Welcome."], comments
