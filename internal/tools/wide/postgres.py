"""The features of an application on PostgreSQL."""

import atexit
import os
import pathlib
import shutil
import signal
import subprocess
import time
import urllib.parse

from features import pages
from form import Form
from seed import rule, settle
from world import BOT, DIR, ENV, PORT, Bot, World, cpu, start, until

TABLES = """
create table team (id text primary key, name text, zone text default 'Europe/Berlin');
create table person (id text primary key, name text);
create table member (team_id text references team, person_id text references person, primary key (team_id, person_id));
create table board (id text primary key, team_id text references team, title text, archived bool default false);
create table list (id text primary key, board_id text references board, name text, position int, is_done bool default false);
create table label (id text primary key, board_id text references board, name text);
create table task (id int primary key, list_id text references list, title text, description text, assignee_id text, due_at timestamptz, position int,
  archived bool default false, created_at timestamptz default now(), updated_at timestamptz default now());
create table task_label (task_id int references task, label_id text references label, primary key (task_id, label_id));
create index on board (team_id); create index on list (board_id); create index on label (board_id); create index on task (list_id);
insert into team values ('big', 'Big');
insert into person select 'u' || i, 'Person ' || i from generate_series(0, SIZE) i;
insert into member select 'big', 'u' || i from generate_series(0, SIZE - 1) i;
insert into board values ('main', 'big', 'Main');
insert into list select c, 'main', initcap(c), n, c = 'done' from unnest('{backlog,todo,doing,review,blocked,done}'::text[]) with ordinality x(c, n);
insert into label select 'l' || i, 'main', 'Label ' || i from generate_series(0, SIZE - 1) i;
insert into task (id, list_id, title, description, assignee_id) select i, ('{backlog,todo,doing,review,blocked,done}'::text[])[i % 6 + 1], 'Task ' || i,
  repeat('Some words. ', 50), 'u' || i % SIZE from generate_series(1, SIZE * 40) i;
insert into task_label select id, 'l' || id / 7 % SIZE from task;
analyze;
"""
WATCHES = """select triggerd.define('boards', $$
  select b.id, b.team_id as tenant, b.title, team.zone as time_zone,
    array(select jsonb_build_object('id', id, 'name', name, 'terminal', is_done) from list where board_id = b.id order by position, id) as columns,
    array(select jsonb_build_object('id', id, 'name', name) from label where board_id = b.id order by id) as labels,
    array(select jsonb_build_object('id', p.id, 'name', p.name) from member m join person p on p.id = m.person_id
          where m.team_id = b.team_id order by p.id) as people
  from board b join team on team.id = b.team_id where not b.archived $$);
select triggerd.define('cards', $$
  select t.id, b.team_id as tenant, b.id as board, t.list_id as column_id, t.title, t.description as body, '#' || t.id as display_name,
    array(select label_id from task_label where task_id = t.id) as labels, array[t.assignee_id] as assignees,
    (t.due_at at time zone team.zone)::date as due, t.created_at, t.updated_at as active_at
  from task t join list l on l.id = t.list_id join board b on b.id = l.board_id join team on team.id = b.team_id
  where not t.archived and not b.archived $$);
select triggerd.watch('task', card => 'id', ignore => '{position, updated_at}');
select triggerd.watch('task_label', card => 'task_id');
select triggerd.watch('label', board => 'board_id');
select triggerd.watch('member', tenant => 'team_id');
select triggerd.watch('list', board => 'board_id', with_cards => true);
select triggerd.watch('board', board => 'id', with_cards => true);
select triggerd.watch('team', tenant => 'id', with_cards => true, ignore => '{name}');
select triggerd.offer('archive', 'Archive the card');"""


def on_postgres(scale):
    """The guide's application on PostgreSQL, with one board, beside a replica on the embedded file. "Database" is PostgreSQL here."""
    at, data, owner = PORT + 4, f"{DIR}/pg{scale}", {"user": "nobody"} if os.geteuid() == 0 else {}
    os.mkdir(data)
    if owner:
        os.chmod(DIR, 0o711)
        shutil.chown(data, "nobody")
    subprocess.run(["initdb", "-D", data, "-U", "app", "-A", "trust", "-E", "UTF8", "--no-sync"], env=ENV, cwd=data, check=True, capture_output=True, **owner)
    postgres = start(["postgres", "-D", data, "-p", str(at), "-k", "", "-h", "127.0.0.1", "-c", "fsync=off"], f"postgres{scale}.log", **owner)
    atexit.register(lambda: postgres.poll() is None and (postgres.send_signal(signal.SIGQUIT), postgres.wait()))
    url = f"postgres://app@127.0.0.1:{at}/postgres?sslmode=disable"
    until(lambda: "ready to accept connections" in pathlib.Path(DIR, f"postgres{scale}.log").read_text(), "PostgreSQL", 60)

    def sql(text):
        p = subprocess.run(["psql", url, "-XqAt", "-v", "ON_ERROR_STOP=1"], input=text, env=ENV, capture_output=True, text=True, check=False)
        if p.returncode:
            raise RuntimeError(p.stderr)
        return p.stdout.strip()

    def used():
        """The postmaster, and its ended and running children."""
        ticks = 0
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                with open(f"/proc/{pid}/stat") as f:
                    stat = f.read().rpartition(") ")[2].split()
                ticks += sum(map(int, stat[11:15])) if str(postgres.pid) in (pid, stat[1]) else 0
            except (OSError, IndexError):
                pass
        return ticks * 1000 / os.sysconf("SC_CLK_TCK")

    def write(text):
        sql(f"begin; select set_config('triggerd.actor', 'u1', true); {text}; commit;")
        until(lambda: sql("select not exists (select from triggerd.notes) and not exists (select from triggerd.outbox)") == "t", "the notes", step=1)

    def handle(body):
        """The application's route. It acknowledges the result, and writes nothing."""
        sql("select triggerd.receive('" + body.replace("'", "''") + "')")
        handled.append(body)

    def link():
        """Opens a link as a browser does, and returns the session's token."""
        address = urllib.parse.urlsplit(sql("select triggerd.link('big', 'u1', name => 'Big')"))
        fields = Form(w.page(address.path + "?" + address.query, "none")).fields()
        _, headers, _ = w.http(
            "POST",
            address.path,
            urllib.parse.urlencode(fields),
            {"Content-Type": "application/x-www-form-urlencoded", "Origin": f"http://{address.netloc}", "Sec-Fetch-Site": "same-origin"},
        )
        return next(c for c in headers.get_all("Set-Cookie", []) if c.startswith("triggerd=")).split(";")[0].removeprefix("triggerd=")

    def first_link():
        w.member = link()
        until(lambda: sql("select exists (select from triggerd.copies where kind = 'card')") == "t", "the import", step=1)
        write("select")
        settle(w)

    def results(name, rule, cards):
        w.api("subscriptions", {"name": name, "on": {"board": "main", "to": "blocked"}, **rule}, token=w.member)
        handled.clear()
        w.measure(
            f"SQL: handler, {name[2:]} for {cards} cards",
            lambda: (
                write(f"update task set list_id = 'blocked' where id in (select id from task where list_id = 'review' order by id limit {cards})"),
                until(lambda: len(handled) >= cards, "the handler"),
                settle(w),
            ),
        )
        w.api("subscriptions/" + name, method="DELETE", token=w.member, If_Match="*")

    handled, Bot.handler = [], handle
    flags = ["--application-postgres", url, "--application-handler", BOT + "/handler", "--public-url", f"http://127.0.0.1:{PORT + 2}"]
    w = World(scale, embedded=True, flags=flags, before=lambda w: sql(w.cli("postgres", "schema") + TABLES.replace("SIZE", str(50 * scale)) + WATCHES))
    w.db_cpu = used
    time.sleep(2)  # the replica stores its --public-url
    w.measure("SQL: first link, until imported", first_link)
    w.read("SQL: another link and its page", lambda: w.page("triggers", link()))
    w.read("SQL: `member_problems`", lambda: sql("select * from triggerd.member_problems('big')"))
    results("m-results", {"do": {"comment": "Blocked."}}, 50)
    results("m-actions", {"bot": "archive"}, 50)
    for title, text in [
        ("move a card", "update task set list_id = 'done' where id = 1"),
        ("a new person", f"insert into member values ('big', 'u{50 * scale}')"),
        ("rename a list", "update list set name = 'Next' where id = 'todo'"),
    ]:
        w.measure(f"SQL: {title}, until applied", lambda: write(text))
    w.measure("SQL: `doctor`", lambda: w.cli("doctor", "--application-postgres", url, ok=(0, 1, 2, 3)))
    for i in range(20 * scale - 2):
        w.api("subscriptions", {**(r := rule(i, 50 * scale)), "on": {**r["on"], "board": "main"}}, token=w.member)
    until(lambda: -cpu(w.server) + (time.sleep(2) or cpu(w.server)) < 80, "the timers")
    pages(w, "file", "member", ("list of triggers", "triggers"), ("open an ordinary trigger", "triggers/m-0"), ("History", "runs"))
    pages(w, "file", "operator", ("board page", "boards/main"))
    w.stop()
    w.measure("file: restart until ready", w.up)
    w.measure("SQL: `forget`", lambda: sql("select triggerd.forget('big')"))
    w.end()
    postgres.send_signal(signal.SIGQUIT)
    postgres.wait()
