"""seed.py CARDS creates a team whose administrator is its first person, and prints the ids as a testpg.Team."""
import json
import sys

import django

django.setup()

from kanban.models import Person, Task, Team


def ids(rows):
    return [str(row.id) for row in rows]


ann, bo = (Person.objects.create(name=name) for name in ("Ann", "Bo"))
team = Team.objects.create(name="Acme", zone="Asia/Tokyo")
team.people.add(ann, bo)
team.admins.add(ann)
board = team.board_set.create(title="Work")
lists = {name: board.list_set.create(name=name) for name in ("Todo", "Doing", "Review", "Done", "Full")}
fresh, checked = (board.label_set.create(name=name) for name in ("Fresh", "Checked"))
tasks = [Task.objects.create(list=lists["Todo"], title="Card", assignee=ann) for _ in range(int(sys.argv[1]))]
for task in tasks:
    task.labels.add(fresh)

print(json.dumps({
    "ID": str(team.id), "Board": str(board.id), **dict(zip(lists, ids(lists.values()))),
    "Labels": ids([fresh, checked]), "People": ids([ann, bo]), "Cards": ids(tasks),
}))
