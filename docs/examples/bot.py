"""A bot in Python's standard library: it verifies each launch's signature,
deduplicates by Webhook-Id, and responds with a run id. See docs/http-bots.md."""

import base64
import hashlib
import hmac
import json
import os
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def key_of(secret):
    """Decode a bot's secret into its HMAC key."""
    if secret.startswith("whsec_"):
        return base64.b64decode(secret[len("whsec_"):])
    return secret.encode()


def verify(key, headers, body, tolerance=300):
    """Standard Webhooks: HMAC-SHA256 over "<id>.<timestamp>.<body>"."""
    msg_id = headers.get("webhook-id", "")
    timestamp = headers.get("webhook-timestamp", "")
    if "." in msg_id:  # part of the body could be taken for the time
        return False
    if not timestamp.isdigit() or abs(time.time() - int(timestamp)) > tolerance:
        return False
    signed = f"{msg_id}.{timestamp}.".encode() + body
    want = base64.b64encode(hmac.new(key, signed, hashlib.sha256).digest())
    return any(
        version == "v1" and hmac.compare_digest(want, got.encode())
        for version, _, got in (
            s.partition(",") for s in headers.get("webhook-signature", "").split()
        )
    )


KEY = key_of(os.environ["IMPLEMENTER_SECRET"])
lock = threading.Lock()
runs = {}  # Webhook-Id to run id; a real bot stores this durably


class Bot(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if not verify(KEY, self.headers, body):
            return self.answer(401, {"error": "bad signature"})
        launch = json.loads(body)
        if launch["type"] == "test":  # a test launch starts nothing
            return self.answer(200, {})
        card = launch.get("card")  # there is none if a schedule fired
        about = card["title"] if card else launch["subscription"]["name"]
        key = self.headers["Webhook-Id"]  # signed, unlike Idempotency-Key
        with lock:  # an attempt may overlap with the one before it
            if key not in runs:
                runs[key] = f"run-{len(runs) + 1}"
                print("launched for", about, flush=True)
        self.answer(200, {"run_id": runs[key]})

    def answer(self, status, value):
        out = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(out)))
        self.end_headers()
        self.wfile.write(out)


if __name__ == "__main__":
    ThreadingHTTPServer(("127.0.0.1", 9000), Bot).serve_forever()
