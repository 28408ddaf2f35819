"""The tenants' secrets, and the check of a launch's signature, as the shared page of the guide describes them."""
import base64
import hmac
import os
import time


def key_of(tenant):
    return hmac.digest(os.environ["MASTER_SECRET"].encode(), tenant.encode(), "sha256")


def secret_of(tenant):
    return "whsec_" + base64.b64encode(key_of(tenant)).decode()


def is_signed(request, tenant):
    key = request.headers.get("Webhook-Id", "")
    timestamp = request.headers.get("Webhook-Timestamp", "")
    if "." in key or not timestamp.isdigit() or abs(time.time() - int(timestamp)) > 300:
        return False
    signed = f"{key}.{timestamp}.".encode() + request.body
    wanted = b"v1," + base64.b64encode(hmac.digest(key_of(tenant), signed, "sha256"))
    return any(hmac.compare_digest(wanted, given) for given in request.headers.get("Webhook-Signature", "").encode().split())
