// Each tenant's secret, and the check of a launch's signature as Standard Webhooks specifies it.

const { createHmac, timingSafeEqual } = require("node:crypto");
const { failure, variable } = require("./requirements.js");

/** @import connect from "../index.js" */

const toleranceSeconds = 5 * 60;

class WebhookVerificationError extends Error {
  name = "WebhookVerificationError";
  status = 401;
}

/**
 * @param {string} masterSecret
 * @param {string} tenant
 */
function keyOf(masterSecret, tenant) {
  return createHmac("sha256", masterSecret).update(tenant).digest();
}

/**
 * Returns the secret with which triggerd should sign a tenant's launches.
 * @param {string} tenant
 */
function secretOf(tenant) {
  return `whsec_${keyOf(variable("MASTER_SECRET"), tenant).toString("base64")}`;
}

/**
 * @param {connect.Headers} headers
 * @param {string} name in lower case
 */
function header(headers, name) {
  const value =
    typeof headers.get === "function"
      ? headers.get(name)
      : Object.entries(headers).find(([other]) => other.toLowerCase() === name)?.[1];
  if (typeof value !== "string" || value === "") throw new WebhookVerificationError(`the header ${name} is missing`);
  return value;
}

/**
 * Returns the launch in a request's body, if the tenant's current or former secret has signed it.
 * @param {string} tenant
 * @param {connect.Headers} headers
 * @param {string | Uint8Array} body
 * @returns {connect.Launch}
 */
function verify(tenant, headers, body) {
  const id = header(headers, "webhook-id");
  const timestamp = header(headers, "webhook-timestamp");
  const signatures = header(headers, "webhook-signature").split(" ");
  if (typeof body !== "string" && !(body instanceof Uint8Array)) {
    throw failure("the signature covers the request's raw body: pass a Buffer or a string, not the parsed JSON");
  }
  // With a dot, the signed text could be divided in another way.
  if (`${id}${timestamp}`.includes(".")) throw new WebhookVerificationError("the launch's id or timestamp has a dot");
  const isRecent = Math.abs(Date.now() / 1000 - Number(timestamp)) <= toleranceSeconds;
  if (!isRecent) throw new WebhookVerificationError("the launch's timestamp is more than five minutes off");

  /** @param {string | undefined} masterSecret */
  const isSignedWith = (masterSecret) => {
    if (!masterSecret) return false;
    const hmac = createHmac("sha256", keyOf(masterSecret, tenant)).update(`${id}.${timestamp}.`).update(body);
    const expected = Buffer.from(`v1,${hmac.digest("base64")}`);
    return signatures.some((signature) => isEqual(Buffer.from(signature), expected));
  };
  if (![variable("MASTER_SECRET"), process.env.FORMER_MASTER_SECRET].some(isSignedWith)) {
    throw new WebhookVerificationError("the launch's signature doesn't match the tenant's secret");
  }
  return JSON.parse(Buffer.from(body).toString());
}

/**
 * Compares in constant time.
 * @param {Buffer} a
 * @param {Buffer} b
 */
function isEqual(a, b) {
  return a.length === b.length && timingSafeEqual(a, b);
}

module.exports = { header, secretOf, verify };
