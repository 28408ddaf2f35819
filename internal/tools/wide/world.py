"""One replica with its store and its bots, and the measuring of its work."""

import atexit
import base64
import http.client
import http.server
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse

import pymongo

BIN = os.path.abspath(os.environ.get("TRIGGERD") or sys.exit("set TRIGGERD to the binary"))
DIR = tempfile.mkdtemp(prefix="wide-")
DATA = os.environ.get("DATA") and os.path.abspath(os.environ["DATA"])
ONLY = re.compile(os.environ.get("ONLY", ""))
RUNS = int(os.environ.get("RUNS", "3"))
# The stored data has these ports and keys, so they are the same in each run.
PORT = int(os.environ.get("PORT", "21600"))
KEY = base64.b64encode(b"only for the benchmark's own data"[:32]).decode()
ENV = {"PATH": os.environ["PATH"], "HOME": DIR, "SECRET": "whsec_" + KEY, "TRIGGERD_SEAL_KEY": KEY}
COLUMNS = ["backlog", "todo", "doing", "review", "blocked", "done"]
WORDS = ["login", "invoice", "export", "mobile", "search", "crash", "report", "billing", "upload", "calendar", "sync", "theme", "email", "webhook", "import"]
started, results = [], {}


@atexit.register
def clean():
    for p in reversed(started):
        p.kill()
        p.wait()
    shutil.rmtree(DIR, ignore_errors=True)


signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))


def say(*words):
    print(time.strftime("%H:%M:%S"), *words, file=sys.stderr, flush=True)


def start(argv, log, env=ENV, **more):
    with open(os.path.join(DIR, log), "ab") as out:
        started.append(subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=out, stderr=out, env=env, cwd=DIR, **more))
    return started[-1]


def until(look, what, seconds=1200, step=0.2):
    end = time.time() + seconds
    while not (got := look()):
        if time.time() > end:
            raise TimeoutError(f"{what}: not within {seconds} s")
        time.sleep(step)
    return got


def cpu(process):
    """Milliseconds of CPU time: the sum of /proc/PID/stat, read from the process's clock for its finer steps."""
    return time.clock_gettime((~process.pid << 3) | 2) * 1000 if process and process.poll() is None else 0


def peak(process):
    """MiB of resident memory, at most."""
    try:
        with open(f"/proc/{process.pid}/status") as f:
            return int(re.search(r"VmHWM:\s*(\d+)", f.read())[1]) // 1024
    except (OSError, TypeError):
        return 0


class Bot(http.server.BaseHTTPRequestHandler):
    """Accepts each launch, but rejects those for /broken while Bot.broken is set."""

    protocol_version, broken = "HTTP/1.1", True
    # handler, if set, is the application's route. It gets the bodies for /handler.
    handler = None

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path == "/handler":
            Bot.handler(body.decode())
        self.send_response(422 if Bot.broken and self.path == "/broken" else 200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(*_):
        pass


class Bots(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(*_):
        pass


bots = Bots(("127.0.0.1", PORT + 1), Bot)
threading.Thread(target=bots.serve_forever, daemon=True).start()
BOT = f"http://127.0.0.1:{bots.server_port}"


class World:
    """One replica with its own store. The scale is 1 for a usual large installation, and 10 for ten times that."""

    def __init__(self, scale, embedded=False, flags=(), before=lambda w: None):
        self.scale, self.name = scale, f"{'file' if embedded else 'mongo'}{scale}"
        self.port, self.debug = PORT + 2, PORT + 3
        self.mongod, self.db, self.cli_cpu, self.cli_peak = None, None, 0, 0
        self.flags, self.admin, self.member, self.db_cpu = flags, "", "", lambda: cpu(self.mongod)
        self.store = {"TRIGGERD_DATA": f"{DIR}/{self.name}.db"}
        self.kept = DATA and f"{DATA}/{self.name}-{PORT}"
        self.is_restored = bool(self.kept) and os.path.exists(self.kept + "/tokens.json")
        if self.is_restored:
            shutil.copytree(self.kept, f"{DIR}/{self.name}")
            with open(self.kept + "/tokens.json") as f:
                self.admin, self.member = json.load(f)
        if not embedded:
            self.start_mongod()
        before(self)
        self.up()

        def token():
            with open(f"{DIR}/{self.name}.log") as log:
                return re.search(r"trg_[\w-]{20,}", log.read() if embedded else self.cli("tokens", "create", "app", "--role", "admin", direct=True))

        self.admin = self.admin or until(token, "the token", 30)[0]

    def start_mongod(self):
        is_new = not os.path.exists(f"{DIR}/{self.name}")
        os.makedirs(f"{DIR}/{self.name}", exist_ok=True)
        self.mongod = start(
            [
                os.environ.get("MONGOD", "mongod"),
                "--dbpath",
                self.name,
                "--port",
                str(PORT),
                "--bind_ip",
                "127.0.0.1",
                "--nounixsocket",
                "--replSet",
                "rs",
                "--wiredTigerCacheSizeGB",
                "1.5",
                "--setParameter",
                "diagnosticDataCollectionEnabled=false",
                "--setParameter",
                "shutdownTimeoutMillisForSignaledShutdown=100",
            ],
            self.name + ".mongod.log",
        )
        until(lambda: self.mongod.poll() is not None or self.mongod_listens(), "MongoDB")
        if self.mongod.poll() is not None:
            sys.exit(f"MongoDB did not start. Is port {PORT} free?")
        self.mongo = pymongo.MongoClient("127.0.0.1", PORT, directConnection=True, serverSelectionTimeoutMS=90000)
        if is_new:
            self.mongo.admin.command("replSetInitiate", {"_id": "rs", "members": [{"_id": 0, "host": f"127.0.0.1:{PORT}"}]})
        until(lambda: self.mongo.admin.command("hello")["isWritablePrimary"], "the primary")
        self.db, self.store = self.mongo.triggerd, {"TRIGGERD_MONGO_URI": f"mongodb://127.0.0.1:{PORT}/triggerd?replicaSet=rs"}

    def mongod_listens(self):
        """Reads this process's own log, so that the benchmark never connects to another server on the port."""
        with open(f"{DIR}/{self.name}.mongod.log") as log:
            return re.search(rf'(?s)"pid":{self.mongod.pid},.*Waiting for connections', log.read())

    def keep(self):
        """Copies the database into DATA, where later runs find it."""
        self.stop()
        self.mongod.terminate()
        self.mongod.wait()
        shutil.copytree(f"{DIR}/{self.name}", self.kept, dirs_exist_ok=True)
        with open(self.kept + "/tokens.json", "w") as f:
            json.dump([self.admin, self.member], f)
        self.start_mongod()
        self.up()

    def up(self):
        self.server = start(
            [
                BIN,
                "serve",
                "--listen",
                f"127.0.0.1:{self.port}",
                "--debug-listen",
                f"127.0.0.1:{self.debug}",
                "--bot-networks",
                "127.0.0.1/32",
                "--member-networks",
                "127.0.0.1/32",
                *self.flags,
            ],
            self.name + ".log",
            {**ENV, **self.store},
        )

        def ready():
            if self.server.poll() is not None:
                sys.exit(f"triggerd did not start. Are the ports {self.port} and {self.debug} free?")
            try:
                return self.http("GET", "/readyz")[0] == 200
            except OSError:
                return False

        until(ready, "the server", step=0.03)

    def stop(self):
        self.server.terminate()
        self.server.wait()

    def end(self):
        for p in filter(None, (self.server, self.mongod)):
            p.kill()
            p.wait()

    def http(self, method, path, body=None, headers=None):
        c = http.client.HTTPConnection("127.0.0.1", self.port, timeout=180)
        try:
            c.request(method, path, body, headers or {})
            r = c.getresponse()
            text = r.read().decode()
            self.bytes = getattr(self, "bytes", 0) + len(text)
            return r.status, r.headers, text
        finally:
            c.close()

    def api(self, path, body=None, method=None, token=None, **headers):
        """A path without a leading slash is below the large tenant."""
        status, self.headers, text = self.http(
            method or ("GET" if body is None else "POST"),
            path if path[0] == "/" else "/v1/tenants/big/" + path,
            None if body is None else json.dumps(body),
            {"Authorization": "Bearer " + (token or self.admin), "Content-Type": "application/json", **{k.replace("_", "-"): v for k, v in headers.items()}},
        )
        if status >= 300:
            raise RuntimeError(f"{status} {text[:400]}")
        return json.loads(text) if text[:1] in ("{", "[") else text

    def page(self, path, token=None, form=None, ok=()):
        path, headers = path if path[0] == "/" else "/w/big/" + path, {"Cookie": "triggerd=" + (token or self.admin)}
        if form is not None:
            headers.update({"Content-Type": "application/x-www-form-urlencoded", "Origin": f"http://127.0.0.1:{self.port}", "Sec-Fetch-Site": "same-origin"})
        status, got, text = self.http("GET" if form is None else "POST", path, form and urllib.parse.urlencode(form), headers)
        self.status = status
        if status in ok:
            return text
        if status >= 400:
            raise RuntimeError(f"{status} {re.findall(r'(?s)role=.alert.[^>]*>(.{0,200})', text)}")
        return self.page(got["Location"], token) if status >= 300 else text

    def cli(self, *args, direct=False, ok=(0,)):
        env = self.store if direct else {"TRIGGERD_SERVER": f"http://127.0.0.1:{self.port}", "TRIGGERD_TOKEN": self.admin}
        with tempfile.TemporaryFile("w+", dir=DIR) as out:
            p = subprocess.Popen([BIN, *args], env={**ENV, **env}, cwd=DIR, stdin=subprocess.DEVNULL, stdout=out, stderr=out)
            while not (ended := os.wait4(p.pid, os.WNOHANG))[0]:
                self.cli_peak = max(self.cli_peak, peak(p))
                time.sleep(0.005)
            _, status, used = ended
            p.returncode = os.waitstatus_to_exitcode(status)
            self.cli_cpu += (used.ru_utime + used.ru_stime) * 1000
            out.seek(0)
            text = out.read()
        if p.returncode not in ok:
            raise RuntimeError(f"exit {p.returncode} {text[-400:]}")
        return text

    def counters(self):
        if not self.mongod:
            return 0, 0, 0
        s = self.mongo.admin.command("serverStatus", repl=0, locks=0, wiredTiger=0, tcmalloc=0)["metrics"]
        commands = sum(v.get("total", 0) for k, v in s["commands"].items() if isinstance(v, dict) and k not in ("serverStatus", "hello", "isMaster"))
        return commands, s["queryExecutor"]["scannedObjects"], s["queryExecutor"]["scanned"]

    def read(self, name, work):
        """Measures work that changes nothing, if ONLY selects it. The row has the run with the median CPU time."""
        if ONLY.search(name):
            self.measure(name, work, RUNS)

    def measure(self, name, work, times=1):
        """Runs the work, and adds its row if ONLY selects it. A failed run is not repeated."""
        runs = []
        for _ in range(times):
            server, self.cli_cpu, self.cli_peak, self.bytes, note = self.server, 0, 0, 0, ""
            if server.poll() is None:
                with open(f"/proc/{server.pid}/clear_refs", "w") as f:
                    f.write("5")  # resets the peak
            before, s, d, t = self.counters(), cpu(server), self.db_cpu(), time.time()
            try:
                note = work()
            except (RuntimeError, TimeoutError, OSError) as e:
                note = Note("FAILED " + " ".join(str(e).split()))
            t, s, d = (time.time() - t) * 1000, cpu(self.server) - (s if server is self.server else 0), self.db_cpu() - d
            commands, documents, keys = (b - a for a, b in zip(before, self.counters(), strict=True))
            got = {
                "wall": round(t),
                "cpu": round(s + d + self.cli_cpu),
                "server": round(s + self.cli_cpu),
                "db": round(d),
                "commands": commands,
                "documents": documents,
                "keys": keys,
                "peak": self.cli_peak if self.cli_cpu > s else peak(self.server),
                "kb": self.bytes // 1024,
                "note": note if isinstance(note, Note) else "",
            }
            runs.append(got)
            if got["note"].startswith("FAILED"):
                runs = [got]
                break
        median = sorted(runs, key=lambda run: run["cpu"])[len(runs) // 2]
        if ONLY.search(name) or median["note"].startswith("FAILED"):
            results.setdefault(name, {})[self.scale] = median
        say(self.name, name, *(f"{k}={v}" for k, v in median.items() if v))


class Note(str):
    """A remark that a feature returns for its row of the table."""
