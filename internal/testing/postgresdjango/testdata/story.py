"""A customer is provisioned, saves two rules, and works. An assertion fails if a result is missing or wrong."""
import json
import os
import threading
import time
import urllib.request
from datetime import datetime, timezone

import django

django.setup()

from django.db import connection, migrations, models
from django.db.migrations.loader import MigrationLoader
from kanban.actor import acting_as
from kanban.models import Comment, Person, Task, Team
from kanban.signatures import secret_of


def api(path, body=None):
    headers = {"Authorization": "Bearer " + os.environ["TRIGGERD_TOKEN"], "Content-Type": "application/json"}
    request = urllib.request.Request(os.environ["TRIGGERD_SERVER"] + path, body and json.dumps(body).encode(), headers)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        raise AssertionError(error.read()) from error


def provision(team, rules):
    tenant = str(team.id)
    file = {"tenants": [{
        "id": tenant, "name": team.name,
        "bots": [{"name": "app", "url": f"{os.environ['APP_URL']}/feed/{tenant}", "secret": {"env": "SECRET"}}],
        "triggers": [{"name": "sync", "feed": True, "compact": True, "bot": "app"}, *rules],
    }]}
    api("/v1/apply", {"file": json.dumps(file), "secrets": [{"env": "SECRET", "text": secret_of(tenant)}]})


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


ann, bo = (Person.objects.create(name=name) for name in ("Ann", "Bo"))
team = Team.objects.create(name="Acme", zone="Asia/Tokyo")
team.people.add(ann, bo)
board = team.board_set.create(title="Work")
todo, review, done = (board.list_set.create(name=name) for name in ("To do", "Review", "Done"))
fresh, checked = (board.label_set.create(name=name) for name in ("Fresh", "Checked"))
tasks = [Task.objects.create(list=todo, title=f"Task {n}", assignee=ann) for n in range(8)]
for task in tasks:
    task.labels.add(fresh)

provision(team, [])
with connection.cursor() as cursor:
    cursor.execute("select triggerd.import(%s)", [str(team.id)])
until("the import", copies_agree)
provision(team, [
    {"name": "check", "on": {"board": str(board.id), "to": str(review.id)},
     "do": {"move": str(done.id), "add_labels": ["Checked"], "remove_labels": ["Fresh"], "assign": ["Bo"], "due": "2031-01-02", "comment": "Checked."}},
    {"name": "greet", "on": {"kinds": ["card.created"]}, "do": {"comment": "Welcome."}},
])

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
