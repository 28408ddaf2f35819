"""The features on MongoDB. Each function adds its rows to the table."""

import json
import os
import pathlib
import time
import urllib.parse

from form import Form
from seed import board, calm, card, provision, seed_tenants, send, settle, tenant
from world import BOT, COLUMNS, DIR, ONLY, Bot, Note, until

FEATURES = {}


def feature(function):
    FEATURES[function.__name__] = function
    return function


def pages(w, feature, who, *paths):
    for title, path in paths:
        w.read(f"{feature}: {title}", lambda: w.page(path, w.member if who == "member" else None))


def calls(w, feature, *paths):
    for title, path, *body in paths:
        w.read(f"{feature}: {title}", lambda: w.api(path, *body))


def commands(w, feature, *lines, **how):
    for line in lines:
        w.read(f"{feature}: `{line}`", lambda: w.cli(*line.split(), **{"ok": (0, 1, 2, 3), **how}))


DRAFTS = {
    "ordinary": {"on": {"board": "main", "to": "done"}, "do": {"add_labels": ["l1"]}},
    "for": {"on": {"board": "main", "to": "doing"}, "for": "3d", "do": {"add_labels": ["l2"]}},
    "idle": {"on": {"board": "main", "to": "todo"}, "idle": "14d", "do": {"add_labels": ["l3"]}},
    "sweep": {"on": {"board": "main", "schedule": "0 9 * * 1"}, "if": {"columns": ["done"]}, "do": {"add_labels": ["l4"]}},
}


@feature
def idle(w):
    w.measure("idle: five seconds", lambda: time.sleep(5))


@feature
def save(w):
    for kind, spec in DRAFTS.items():
        w.measure(f"save: {kind}, API", lambda: w.api("subscriptions", {"name": "m-" + kind, **spec}, token=w.member))
        if kind in ("for", "idle"):
            w.measure(f"save: {kind}, its timers start", lambda: (until(lambda: w.api(f"effects?limit=1&subscription=m-{kind}")["items"], "a timer"), calm(w)))
        w.measure(
            f"save: {kind}, delete",
            lambda: (w.api("subscriptions/m-" + kind, method="DELETE", token=w.member, If_Match="*"), settle(w) if kind in ("for", "idle") else 0),
        )


@feature
def editor(w):
    """The script asks for the form first, and then for the forecast."""
    pages(w, "editor", "member", ("new trigger", "triggers/new"), ("template", "templates/stale?board=main"))
    for kind, name in ("ordinary", "m-0"), ("idle", "m-8"), ("sweep", "m-9"), ("new", "new"):
        changed = {"if.columns": "done", "bot": "notify"} if kind == "new" else {"if.labels_all": "Label 3"}
        form = Form(w.page("triggers/" + name, w.member)).fields(**changed)
        if kind != "new":
            pages(w, "editor", "member", (f"open {kind}", "triggers/" + name))
        w.read(f"editor: form {kind}", lambda: w.page(f"triggers/{name}/preview", w.member, [*form, ("live", "1")]))
        w.read(f"editor: forecast {kind}", lambda: w.page(f"triggers/{name}/preview", w.member, [*form, ("live", "1"), ("forecast", "1")]))
        if kind != "new" and ONLY.search(f"editor: Save {kind}"):
            w.measure(f"editor: Save {kind}", lambda: save_form(w, name, form))
            settle(w)
    pages(w, "editor", "member", ("Upcoming below idle", "triggers/m-8?upcoming&live=1"))
    pages(w, "editor", "member", ("question before switching off", "triggers/m-8/disable"), ("question before a run for all", "triggers/m-0/run-all"))


def save_form(w, name, form):
    """Saves a trigger, and confirms the question about overdue timers."""
    page = w.page("triggers/" + name, w.member, form, ok=(422,))
    if 'name="overdue"' in page:
        w.page("triggers/" + name, w.member, Form(page).fields())
    elif w.status == 422:
        raise RuntimeError("the form was rejected")


@feature
def limited(w):
    """The editor's round trips for a customer who has runs_per_month, as the guide recommends. Look at the wall time."""

    def limit(**limits):
        w.api("/v1/tenants/big")
        w.api("/v1/tenants/big", {"member_limits": limits}, "PUT", If_Match=w.headers["ETag"])

    w.stop()
    w.up()  # forgets the time that earlier forecasts have used
    limit(runs_per_month=10000)
    form = [*Form(w.page("triggers/m-0", w.member)).fields(), ("live", "1"), ("add", "if.labels_none")]
    for nth in "first", "second":
        w.measure(f"limited: {nth} form", lambda: w.page("triggers/m-0/preview", w.member, form))
        w.measure(f"limited: {nth} forecast", lambda: w.page("triggers/m-0/preview", w.member, [*form, ("forecast", "1")]))
    limit()
    w.stop()
    w.up()


def link_session(w, tenant):
    """Accepts a link from the application. Each call of such a session also checks the member's access to the boards."""
    code = w.api("/v1/tokens", {"name": "u1", "tenant": tenant, "role": "member", "invitation": True, "ttl": "5m", "session_ttl": "1h"})
    return w.api("/v1/invitation/accept", {}, token=code["token"])["token"]


@feature
def triggers(w):
    pages(w, "triggers", "member", ("member's list", "triggers"))
    session = link_session(w, "big")
    w.read("triggers: member's list after a link", lambda: w.page("triggers", session))
    pages(w, "triggers", "operator", ("operator's list", "triggers"), ("the feed's page", "triggers/sync"))
    calls(w, "triggers", ("API list", "subscriptions?limit=100"))
    commands(w, "triggers", "triggers ls --tenant big", "triggers show m-tell --tenant big", "triggers log --tenant big", ok=(0,))


@feature
def history(w):
    pages(
        w,
        "history",
        "member",
        ("member's page", "runs"),
        ("by trigger", "runs?trigger=m-tell"),
        ("by quiet trigger", "runs?trigger=m-1"),
        ("by card", "runs?card=NW-7"),
        ("by words", "runs?card=no+such+words"),
        ("failed", "runs?state=failed"),
        ("done", "runs?state=done"),
    )
    pages(
        w,
        "history",
        "operator",
        ("operator's page", "runs"),
        ("by quiet bot", "runs?bot=notify&state=failed"),
        ("Overview", "overview"),
        ("Needs attention", "attention"),
        ("Bots", "bots"),
        ("a bot", "bots/app"),
    )
    commands(w, "history", "launches ls --tenant big", "runs ls --tenant big", "stats --tenant big", ok=(0,))


@feature
def why(w):
    pages(w, "why", "member", ("find a card by name", "triggers/m-8?find=NW-7"))
    title = card(2000 * w.scale - 8, 50 * w.scale)["title"]
    w.read("why: find a card by title", lambda: Note("finds no card" * ("No card found" in w.page("triggers/m-0?find=" + urllib.parse.quote(title), w.member))))
    calls(w, "why", ("API explain", "cards/key:T-7/explain"))


@feature
def plan(w):
    pages(w, "plan", "member", ("member's Upcoming", "upcoming"))
    calls(w, "plan", ("API, one card", "plan", {"card": "key:T-7"}))
    commands(w, "plan", "plan --tenant big", ok=(0,))


@feature
def boards(w):
    pages(w, "boards", "operator", ("board page", "boards/main"), ("search on the board", "boards/main?text=no+such+words"), ("card page", "cards/key:T-7"))
    calls(w, "boards", ("API search", "cards?text=no+such+words"), ("API by label", "cards?label=l3&limit=20"))
    w.measure("boards: a new person", lambda: w.api("board-changes", board("main", 50 * w.scale, int(time.time()), 1)))
    version = w.api("cards/key:T-1")["version"]
    w.measure(
        "boards: 20 moves and their launches",
        lambda: ([w.api("card-changes", {"key": "T-1", "version": version + 1 + i, "actor": "u1", "move": COLUMNS[i % 2]}) for i in range(20)], settle(w)),
    )


@feature
def apply(w):
    w.read("apply: provision the large tenant again", lambda: provision(w, tenant("big")))
    w.read("apply: `export`", lambda: pathlib.Path(DIR, "export.yaml").write_text(w.cli("export", "--tenant", "big")))
    with open(DIR + "/one.yaml", "w") as f:
        json.dump({"triggers": [{"name": "one", **DRAFTS["ordinary"]}]}, f)
    commands(w, "apply", "apply --dry-run export.yaml --tenant big", ok=(0,))
    w.measure("apply: `apply one.yaml`", lambda: w.cli("apply", "one.yaml", "--tenant", "big"))
    w.api("subscriptions/one", method="DELETE", If_Match="*")


A_TENTH = {"on": {"board": "main", "schedule": "0 9 1 1 *"}, "if": {"columns": ["done"]}}


def run_for_all(w, name):
    w.api(f"subscriptions/{name}/run", {"all": True}, token=w.member)
    until(lambda: w.api(f"effects?limit=1&subscription={name}")["items"], "the sweep")
    until(lambda: settle(w) or not w.api("progress").get("items"), "the sweep")


@feature
def sweep(w):
    """A sweep over a tenth of the cards, and its undo."""
    w.api("subscriptions", {"name": "m-label", **A_TENTH, "do": {"add_labels": ["l49"]}}, token=w.member)
    w.measure("sweep: label a tenth of the cards", lambda: run_for_all(w, "m-label"))

    def undo(path, query=""):
        while more := w.api(f"subscriptions/m-label/{path}{query}", {}, token=w.member).get("next"):
            query = "?continue=" + urllib.parse.quote(more)

    w.measure("sweep: preview its undo", lambda: undo("undo/dry-run"))
    w.measure("sweep: undo", lambda: (undo("undo"), settle(w)))
    pages(w, "sweep", "member", ("preview an undo of nothing", "triggers/m-1/undo"))


@feature
def cause(w):
    """A sweep launches an offered action for a tenth of the cards. The application's changes name those launches as their cause."""
    w.api("subscriptions", {"name": "m-archive", **A_TENTH, "bot": "notify"}, token=w.member)
    w.measure("cause: launch an offered action", lambda: run_for_all(w, "m-archive"))
    rows = list(w.db.trigger_effects.find({"subscription_id": {"$regex": "^m-archive"}, "card_id": {"$gt": ""}}, {"key": 1, "card_id": 1}))
    cards = {c["id"]: c for c in w.db.cards.find({"_id": {"$in": ["big/" + r["card_id"] for r in rows]}}, {"id": 1, "key": 1, "version": 1})}
    changes = [{"key": cards[r["card_id"]]["key"], "version": cards[r["card_id"]]["version"] + 1, "cause": r["key"], "add_labels": ["l48"]} for r in rows]
    w.measure("cause: a change for each launch", lambda: (send(w, changes), settle(w), Note(f"{len(changes)} changes"))[-1])


@feature
def retry(w):
    """A twentieth of the cards have a failed launch."""
    w.api("bots", {"name": "hook", "url": BOT + "/broken"})
    w.api(
        "subscriptions",
        {"name": "hook", "on": {"board": "main", "schedule": "0 9 1 1 *"}, "if": {"columns": ["blocked"]}, "when": "size(card.title) % 2 == 0", "bot": "hook"},
    )
    w.api("subscriptions/hook/run", {"all": True})
    until(lambda: w.api("effects?limit=1&subscription=hook")["items"], "the sweep")
    until(lambda: settle(w) or not w.api("progress").get("items"), "the sweep")
    pages(w, "retry", "operator", ("Needs attention", "attention"))
    pages(w, "retry", "member", ("member's list of triggers", "triggers"))
    Bot.broken = False
    w.measure(
        "retry: `launches retry --all --yes`", lambda: (w.cli(*["launches", "retry", "--all", "--state", "failed", "--yes", "--tenant", "big"]), settle(w))
    )
    Bot.broken = True


@feature
def fleet(w):
    seed_tenants(w)
    time.sleep(5)
    w.measure("fleet: idle for five seconds", lambda: time.sleep(5))
    w.measure("fleet: provision a tenant", lambda: provision(w, tenant("new")))
    w.measure("fleet: its first link and page", lambda: w.page("/w/new/triggers", link_session(w, "new")))
    pages(w, "fleet", "operator", ("Tenants page", "/workspaces"))
    calls(w, "fleet", ("causes", "/v1/effects/failures"), ("usage", "usage"), ("member-problems", "member-problems"))
    commands(w, "fleet", "version", "tenants ls", "status --tenant big", "status --fleet")
    w.read("fleet: /metrics", lambda: w.api("/metrics"))
    commands(w, "fleet", "doctor", "fsck", direct=True)


@feature
def restart(w):
    w.stop()
    w.measure("restart: until ready", w.up)
    w.measure("restart: the next five seconds", lambda: time.sleep(5))


@feature
def delete(w):
    w.measure("delete: the request", lambda: w.api("/v1/tenants/big?discard=true", method="DELETE", If_Match="*"))
    if os.environ.get("REAP"):  # the data stays for five minutes by design
        time.sleep(280)
        w.measure("delete: from 280 s until the data is gone", lambda: until(lambda: not w.db.tenants.find_one({"id": "big"}), "the deletion", 300, 1))
