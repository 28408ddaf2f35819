"""The data of a large customer, and of a fleet of small ones."""

import json
import random
import time

from world import BOT, COLUMNS, ENV, WORDS, until


def tenant(name, *triggers):
    """The guide's file for provisioning a customer."""
    return {
        "id": name,
        "name": name.title(),
        "bots": [
            {"name": "app", "url": BOT + "/feed", "secret": {"env": "SECRET"}},
            {"name": "notify", "title": "Notify", "for_members": True, "url": BOT + "/ok", "secret": {"env": "SECRET"}},
        ],
        "triggers": [
            {"name": "sync", "feed": True, "compact": True, "bot": "app"},
            {
                "name": "problems",
                "title": "Report problems",
                "bot": "app",
                "when": "event.problem.by_member",
                "on": {"kinds": ["triggerd.problem_opened", "triggerd.problem_cleared"]},
            },
            *triggers,
        ],
    }


def provision(w, *tenants):
    return w.api("/v1/apply", {"file": json.dumps({"tenants": tenants}), "secrets": [{"env": "SECRET", "text": ENV["SECRET"]}]})


def board(name, size, version=1, more=0):
    return {
        "board": name,
        "version": version,
        "title": name.title(),
        "time_zone": "Europe/Berlin",
        "card_url": "https://app.example/${card.key}",
        "columns": [{"id": c, "name": c.title(), "terminal": c == "done"} for c in COLUMNS],
        "people": [{"id": f"u{i}", "name": f"Person {i}"} for i in range(size + more)],
        "labels": [{"id": f"l{i}", "name": f"Label {i}"} for i in range(size)],
    }


def card(i, size):
    """Three of five cards are on the board main, and the others on four more boards."""
    r = random.Random(i)
    return {
        "board": "main" if i % 5 < 3 else f"side{i // 5 % 4}",
        "column": r.choice(COLUMNS),
        "title": " ".join(r.sample(WORDS, 4)) + f" {i}",
        "body": " ".join(r.choices(WORDS, k=90)),
        "labels": [f"l{n}" for n in r.sample(range(size), 2)],
        "assignees": [f"u{r.randrange(size)}"],
        "display_name": f"NW-{i}",
    }


def rule(i, size):
    """The customer's triggers: mostly ordinary, with a timer and a sweep in every ten. Each concerns one label."""
    on, label, other = {"board": "main" if i % 4 < 2 else f"side{i // 4 % 4}"}, {"labels_all": [f"l{i % size}"]}, f"l{(i + 7) % size}"
    if i % 10 == 8:
        return {"name": f"m-{i}", "on": {**on, "to": "doing"}, "if": label, "idle" if i % 20 == 8 else "for": "5d", "do": {"add_labels": [other]}}
    if i % 10 == 9:
        return {"name": f"m-{i}", "on": {**on, "schedule": "0 9 * * 1"}, "if": {**label, "columns": ["done"]}, "do": {"add_labels": [other]}}
    return {
        "name": f"m-{i}",
        "on": {**on, "to": COLUMNS[i % 6]},
        "if": label,
        "do": [{"assign": [f"u{i % size}"]}, {"comment": "Please look."}, {"add_labels": [other]}][i % 3],
    }


def settle(w, tenant="big"):
    """Waits until the tail has matched each event, and no row or change is left to do."""
    if w.db is not None:

        def idle():
            head = w.db.tenant_heads.find_one({"_id": tenant})
            return (
                head["cursor"] >= head["seq"]
                and not w.db.card_outbox.find_one()
                and not w.db.trigger_effects.find_one({"tenant_id": tenant, "state": {"$in": ["pending", "claimed"]}})
            )
    else:

        def idle():
            return not any(w.api(f"/v1/tenants/{tenant}/effects?limit=1&state={s}")["items"] for s in ("pending", "claimed"))

    until(lambda: idle() and not time.sleep(0.4) and idle(), "the queue", step=0.5)


def calm(w):
    """Waits until timers have stopped starting: the log has not grown for three seconds."""

    def seq():
        return w.db.tenant_heads.find_one({"_id": "big"})["seq"]

    until(lambda: seq() == (time.sleep(3) or seq()), "the timers")
    settle(w)


def send(w, changes, tenant="big"):
    if w.db is None:
        for change in changes:
            w.api(f"/v1/tenants/{tenant}/card-changes", change)
    else:
        w.db.card_outbox.insert_many([{"tenant_id": tenant, **c} for c in changes])
        until(lambda: not w.db.card_outbox.find_one(), "the outbox", step=0.5)


def seed_cards(w):
    provision(w, {**tenant("big"), "triggers": []})
    for name in ["main"] + [f"side{i}" for i in range(4)]:
        w.api("board-changes", board(name, 50 * w.scale))
    w.measure("setup: import the cards", lambda: send(w, [{"key": f"T-{i}", "version": 1, "import": card(i, 50 * w.scale)} for i in range(2000 * w.scale)]))
    provision(w, tenant("big"))
    w.member = w.api("/v1/tokens", {"name": "u1", "tenant": "big", "role": "member"})["token"]


def seed_history(w):
    """Five finished launches for each card. Making them would take minutes, so they are copies of two real ones, with their events."""
    w.api("subscriptions", {"name": "m-tell", "title": "Tell us", "on": {"board": "main", "to": "review"}, "bot": "notify"}, token=w.member)
    if w.db is None:
        return
    send(w, [{"key": "T-0", "version": 2, "actor": "u1", "move": "todo"}, {"key": "T-0", "version": 3, "actor": "u1", "move": "review"}])
    settle(w)
    w.stop()
    told = w.db.trigger_effects.find_one({"subscription_id": {"$regex": "^m-tell"}}, sort=[("_id", -1)])
    fed = w.db.trigger_effects.find_one({"subscription_id": {"$regex": "^sync"}, "event_seq": told["event_seq"]})
    model, seq = w.db.board_events.find_one({"tenant_id": "big", "seq": told["event_seq"]}), w.db.tenant_heads.find_one({"_id": "big"})["seq"]
    imports = list(w.db.board_events.find({"tenant_id": "big", "kind": "card.imported", "after.key": {"$ne": "T-0"}}, {"after.body": 0}))
    for step in range(4):
        events, rows = [], []
        for e in imports:
            seq, home = seq + 1, e["after"]["column_id"]
            way = [home, "todo", home, "todo", home] if home == "review" else [home, "review", "blocked", "review", home]
            uid, ids = f"00000000-0000-7000-8000-{seq:012x}", {"card_id": e["card_id"], "card_rev": step + 2}
            event = {
                **model,
                **ids,
                "seq": seq,
                "eid": "board:" + uid,
                "board_id": e["board_id"],
                "card": e["card"],
                "from_column": way[step],
                "to_column": way[step + 1],
                "before": {**e["after"], "rev": step + 1, "column_id": way[step]},
                "after": {**e["after"], "rev": step + 2, "column_id": way[step + 1]},
                "change": {**model["change"], "version": step + 2},
            }
            del event["_id"]
            events.append({"_id": f"big/{seq:012}", **event})
            rows += [
                {**row, **ids, "_id": f"big/{seq:012}|{row['subscription_id']}", "key": f"big/{uid}|{row['subscription_id']}", "event_seq": seq, "event": event}
                for row in ([fed, told] if way[step + 1] == "review" and e["board_id"] == model["board_id"] else [fed])
            ]
        w.db.board_events.insert_many(events, ordered=False)
        w.db.trigger_effects.insert_many(rows, ordered=False)
    w.db.cards.update_many({"tenant_id": "big", "key": {"$ne": "T-0"}}, {"$set": {"rev": 5, "version": 5}})
    w.db.tenant_heads.update_one({"_id": "big"}, {"$set": {"seq": seq, "cursor": seq}})
    w.up()


def seed_triggers(w):
    def save():
        for i in range(20 * w.scale - 3):
            w.api("subscriptions", rule(i, 50 * w.scale), token=w.member)
        calm(w)

    w.measure("setup: save the triggers", save)


def seed_tenants(w):
    """Small customers. One in ten has a failed launch."""

    def make():
        broken = {"name": "hook", "url": BOT + "/broken", "secret": {"env": "SECRET"}}
        for first in range(0, 100 * w.scale, 10):
            failing = tenant(f"t{first:04}", {"name": "call", "on": {"kinds": ["card.created"]}, "bot": "hook"})
            others = [tenant(f"t{i:04}") for i in range(first + 1, first + 10)]
            provision(w, {**failing, "bots": failing["bots"] + [broken]}, *({**t, "bots": t["bots"][:1]} for t in others))
        for i in range(0, 100 * w.scale, 10):
            w.api(f"/v1/tenants/t{i:04}/board-changes", board("main", 5))
            w.api(f"/v1/tenants/t{i:04}/card-changes", {"key": "T-0", "version": 1, "actor": "u1", "create": card(0, 5)})
        settle(w, f"t{i:04}")

    w.measure("setup: provision the tenants", make)
