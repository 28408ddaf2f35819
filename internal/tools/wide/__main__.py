"""Times each feature of triggerd through each interface, at a usual large size and at ten times that.

`make bench PARTS=wide` runs it. The header of scripts/bench lists its variables, and docs/dev/benchmarks.md has the method.
The table goes to standard output, and the progress to standard error.
"""

import json
import os
import sys

from features import FEATURES
from postgres import on_postgres
from seed import seed_cards, seed_history, seed_triggers
from world import DATA, World, results, say


def table(scales):
    def cell(row, key, form="{:,}"):
        return " / ".join(form.format(row[s][key]) if s in row else "-" for s in scales)

    print(f"Each cell has scale {' / scale '.join(map(str, scales))}.\n")
    print("| Feature | CPU ms | Growth | Of that, database | Wall ms | Commands | Documents | Peak MiB | Note |\n" + "|---" * 9 + "|")
    for name, row in results.items():
        growth = f"{row[scales[-1]]['cpu'] / max(row[scales[0]]['cpu'], 1):.1f}" if len(row) > 1 else ""
        notes = "; ".join(dict.fromkeys(r["note"][:120] for r in row.values() if r["note"]))
        print("|", " | ".join([name, cell(row, "cpu"), growth, *(cell(row, k) for k in ("db", "wall", "commands", "documents", "peak")), notes]), "|")


def main():
    names = [*FEATURES, "postgres"]
    chosen, scales = os.environ.get("SCENES", ",".join(names)).split(","), [int(s) for s in os.environ.get("SCALES", "1,10").split(",")]
    if set(chosen) - set(names):
        sys.exit("The features are: " + " ".join(names))

    def attempt(name, work):
        try:
            work()
        except (RuntimeError, TimeoutError, OSError) as e:
            say(name, "could not be run:", e)
            broken.append(name)

    broken = []
    for scale in scales:
        if set(chosen) & set(FEATURES):
            w = World(scale)
            if not w.is_restored:
                seed_cards(w)
                seed_history(w)
                seed_triggers(w)
            if DATA and not w.is_restored:
                w.keep()
            for name in filter(chosen.__contains__, FEATURES):
                attempt(name, lambda: FEATURES[name](w))
            w.end()
        if "postgres" in chosen:
            attempt("postgres", lambda: on_postgres(scale))
    table(scales)
    if os.environ.get("OUT"):
        with open(os.environ["OUT"], "w") as f:
            json.dump(results, f)
    sys.exit(bool(broken) or any(r["note"].startswith("FAILED") for row in results.values() for r in row.values()))


if __name__ == "__main__":
    main()
