package cause

import (
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Git, package managers and most agents give the cause of an error only in its message.
var (
	statusInMessage = anyOf(`(?:API Error:|returned error:|status(?:[ _]?code)?"?:?|"code":|HTTP(?:/[\d.]+| error)?|rejected \(|code E) ?([45]\d\d)\b`)

	// named matches the URLs, refs and files in a message, whose names may sound like a cause.
	named = lazyregexp.MustCompile(`(://|refs/)[^\s"]+|[\w.-]+(/[A-Za-z_.][\w.-]*)+`)
	// tooLarge is how OpenAI rejects one request that is above a rate limit by itself. No pause helps it.
	tooLarge = anyOf(`request too large`)
	// throttled is a limit in words that no name of a package or a branch has.
	throttled = anyOf(`too many requests`, `submitted too quickly`)

	fullDisk = anyOf(`no space left on device`, `\bENOSPC\b`, `disk quota exceeded`, `out of diskspace`, `disk is full`)
	limit    = anyOf(
		`rate[ _-]?limit`, `too many requests`, `(usage|spend(ing)?|weekly|daily|monthly|session|5-hour)[ _]?limit`, `(hit|reached) your [\w -]{0,30}limit`,
		`quota(s|\b|_)`, `resource[ _](has been )?exhausted`, `exhausted your`, `out of (extra )?(usage|credits)`, `credit balance`,
		`insufficient (credits|balance|funds)`, `billing_error`, `account_on_hold`, `throttl(ed|ing)`, `slow down`,
		`exceeded its LFS budget`, `submitted too quickly`,
	)
	login = anyOf(
		`authenticat(ion[ _](required|failed|error))`, `unauthenticated`, `unauthorized`, `authorization error`, `failed to authenticate`, `ProviderAuthError`,
		`(invalid|incorrect|missing|expired)[ _](x-)?(api[ _-]?key|bearer|credentials|grant)`, `api key (is )?(not valid|invalid|missing|expired)`,
		`(token|login|credentials?) (has |have |is |was )?(been )?(expired|revoked)`, `refresh token`, `not logged in`, `run /login`, `(log|sign) in again`,
		`oauth_org_not_allowed`, `verification_required`, `cloud_credential_error`,
		`could not read (username|password)`, `permission denied \(publickey`, `host key verification failed`, `does not appear to be a git repository`, `repository not found`,
		`credentials for \S+ not found`,
	)
	outage = anyOf(
		`overloaded`, `at capacity`, `high demand`, `server[ _]error`, `server had an error`, `bad gateway`, `gateway time-?out`,
		`(service|temporarily|currently) unavailable`, `try again later`,
		`\bE(CONNREFUSED|CONNRESET|TIMEDOUT|NOTFOUND|AI_AGAIN|NETUNREACH|HOSTUNREACH)\b`, `connection (was )?(refused|reset|closed|error|failed)`,
		`(failed to|unable to|cannot|can't|couldn't|could not) (connect|resolve (host|proxy))`, `no such host`, `failure in name resolution`,
		`network (is unreachable|error)`, `no route to host`, `(connection|operation|request|read) timed out`, `(i/o|handshake) timeout`,
		`fetch failed`, `socket hang up`, `stream disconnected`, `error sending request`,
		`unable to access 'http`, `could not read from remote repository`, `remote end hung up`, `unexpected disconnect`, `RPC failed`, `early EOF`,
	)
)

func anyOf(patterns ...string) *lazyregexp.Regexp {
	return lazyregexp.MustCompile(`(?i)` + strings.Join(patterns, "|"))
}

// OfMessage returns the cause that the error message of another program names.
func OfMessage(message string) Kind {
	message = named.ReplaceAllString(message, "_")
	switch status := statusInMessage.FindStringSubmatch(message); {
	case fullDisk.MatchString(message):
		return Machine
	case tooLarge.MatchString(message):
		return Card
	case limit.MatchString(message): // vendors also report these two with the status 400
		return Limit
	case login.MatchString(message):
		return Login
	case status != nil:
		code, _ := strconv.Atoi(status[1])
		return OfStatus(code)
	case outage.MatchString(message):
		return Outage
	}
	return Card
}

// OfOutput is OfMessage for the end of a failed set-up's output. That also has the names of packages and files,
// such as "rate-limit", so only the network and the disk count.
func OfOutput(output string) Kind {
	for _, status := range statusInMessage.FindAllString(output, -1) {
		if kind := OfMessage(status); kind == Limit || kind == Outage {
			return kind
		}
	}
	if throttled.MatchString(output) {
		return Limit
	}
	if outage.MatchString(output) {
		return Outage
	}
	return OfLocal(output)
}

// OfLocal is OfMessage for a command that uses no network.
func OfLocal(message string) Kind {
	if fullDisk.MatchString(message) {
		return Machine
	}
	return Card
}
