package api

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// calls has a valid call of each read operation, for the data that tenant acme has after
// issues.opened and rows.
func calls() map[string]string {
	out := configuredReads()
	maps.Copy(out, map[string]string{
		"list-effects":  "/v1/tenants/acme/effects",
		"get-failures":  "/v1/tenants/acme/effects/failures",
		"get-causes":    "/v1/tenants/acme/effects/causes?effects=100",
		"count-causes":  "/v1/tenants/acme/effects/causes/count",
		"get-inbox":     "/v1/tenants/acme/inbox?texts=true",
		"get-effect":    "/v1/tenants/acme/effects/" + url.PathEscape(trigger.EffectID("acme/000000000001", "greet")),
		"get-card":      "/v1/tenants/acme/cards/" + servertest.IssueCard(),
		"list-events":   "/v1/tenants/acme/events",
		"get-tenant":    "/v1/tenants/acme",
		"list-pauses":   "/v1/tenants/acme/pauses",
		"get-status":    "/v1/tenants/acme/status",
		"get-me":        "/v1/me",
		"get-bot-stats": "/v1/tenants/acme/stats/bots",
		"get-overview":  "/v1/tenants/acme/overview",
		"get-day":       "/v1/tenants/acme/stats/day",
		"get-usage":     "/v1/tenants/acme/usage",
		"get-progress":  "/v1/tenants/acme/progress",

		"list-member-problems": "/v1/tenants/acme/member-problems",

		"get-bots-health": "/v1/tenants/acme/bot-health",
		"get-bot-health":  "/v1/tenants/acme/bots/" + servertest.BotID + "/health",
		"check-hook":      "/v1/tenants/acme/hooks/" + servertest.HookID + "/check",
		"list-deliveries": "/v1/tenants/acme/hooks/" + servertest.HookID + "/deliveries",
		// No engine runs, so the stream ends immediately.
		"stream-events": "/v1/tenants/acme/events/stream?after=1",

		"list-assignees":    "/v1/tenants/acme/assignees",
		"get-display-names": "/v1/tenants/acme/display-names",
		"get-features":      "/v1/tenants/acme/features",

		"export-tenant": "/v1/tenants/acme/export",
		"list-cards":    "/v1/tenants/acme/cards?bot=" + servertest.BotID,

		"explain-card":            "/v1/tenants/acme/cards/" + servertest.IssueCard() + "/explain",
		"list-card-pull-requests": "/v1/tenants/acme/cards/" + servertest.IssueCard() + "/pull-requests",

		"get-card-timeline": "/v1/tenants/acme/cards/" + servertest.IssueCard() + "/timeline",
		"log-subscriptions": "/v1/tenants/acme/subscription-log",
		"log-subscription":  "/v1/tenants/acme/subscriptions/greet/log",

		"get-subscription-cards":    "/v1/tenants/acme/subscriptions/greet/cards",
		"get-subscription-progress": "/v1/tenants/acme/subscriptions/greet/progress",
		"get-subscription-impact":   "/v1/tenants/acme/subscriptions/greet/impact",
		"list-subscription-stats":   "/v1/tenants/acme/stats/subscriptions",
	})
	for op, c := range boardReads() {
		out[op] = c[0]
	}
	return out
}

// aboutCaller is the operation that tells everybody who they are.
const aboutCaller = "get-me"

// adminCalls has valid calls of the operations that only admins may call.
func adminCalls() map[string]string {
	return map[string]string{
		"list-tenants": "/v1/tenants", "list-all-pauses": "/v1/pauses", "list-fleet-audit": "/v1/audit", "list-audit": "/v1/tenants/acme/audit",
		"list-tokens": "/v1/tokens", "get-token": "/v1/tokens/tok-1", "get-fleet-status": "/v1/status", "list-replicas": "/v1/replicas",
		"list-people": "/v1/people", "list-fleet-effects": "/v1/effects", "get-fleet-failures": "/v1/effects/failures",
		"list-postgres-tenants": "/v1/postgres/tenants", "get-postgres-import": "/v1/tenants/acme/postgres/import",
	}
}

// editorReads has valid calls of the reads that only those may call who may edit the object.
func editorReads() map[string]string {
	return map[string]string{"list-subscription-versions": "/v1/tenants/acme/subscriptions/greet/versions"}
}

func filled(t *testing.T) *bundle {
	t.Helper()
	b := setup(t)
	b.rows(t, "acme", 1)
	b.Subscribe(t)
	b.tokenAs(t, TokenParams{ID: "tok-1", Name: "tok", Role: trigger.RoleViewer, TenantID: "acme"})
	b.project(t)
	b.declare(t, tracker.BoardChange{Board: "declared", Version: 1, People: []tracker.BoardPerson{{ID: "u1"}}, Labels: []tracker.BoardLabel{{ID: "l1"}}})
	b.merge(t, servertest.Payload(t, "issues.opened"))
	return b
}

// operations returns the operations of the API by id.
func (b *bundle) operations(t *testing.T) (reads, writes map[string]*huma.Operation) {
	t.Helper()
	reads, writes = make(map[string]*huma.Operation), make(map[string]*huma.Operation)
	for path, item := range wholeDocument().Paths {
		if takesNoToken(path) {
			continue
		}
		if item.Get != nil {
			reads[item.Get.OperationID] = item.Get
		}
		for _, op := range []*huma.Operation{item.Post, item.Put, item.Delete, item.Patch} {
			if op != nil {
				writes[op.OperationID] = op
			}
		}
		for _, op := range []*huma.Operation{item.Head, item.Options, item.Trace} {
			require.Nil(t, op, "the tables of these tests don't know the method")
		}
	}
	return reads, writes
}

func TestTheTablesKnowEveryOperation(t *testing.T) {
	t.Parallel()
	reads, writes := setup(t).operations(t)
	want := calls()
	maps.Copy(want, adminCalls())
	maps.Copy(want, editorReads())
	want["get-bulk"] = "" // with the writes, which make one
	want["get-bulk-fleet"] = ""
	want["get-comment"] = ""
	require.ElementsMatch(t, slices.Collect(maps.Keys(want)), slices.Collect(maps.Keys(reads)))
	have := make(map[string]bool)
	for _, c := range badParameters() {
		have[c.op+" "+c.param] = true
	}
	params := 0
	for id, op := range reads {
		for _, p := range op.Parameters {
			if p.In == "header" {
				continue // TestWalkParameters has them
			}
			params++
			require.True(t, have[id+" "+p.Name], "%s %s", id, p.Name)
			if p.Name == "state" && id != "list-fleet-effects" { // an index has only some states of all tenants
				require.Len(t, p.Schema.Enum, len(trigger.States()))
				for _, state := range trigger.States() {
					require.Contains(t, p.Schema.Enum, string(state))
				}
			}
		}
	}
	require.Len(t, have, params)
	require.ElementsMatch(t, slices.Collect(maps.Keys(setup(t).writes(t))), slices.Collect(maps.Keys(writes)))
	for id, op := range writes {
		if op.RequestBody != nil {
			most := int64(16 << 10)
			switch id {
			case "dry-run-draft", "test-bot", "connect-github", "connect-tracker", "set-hook-app":
				most = resourceMaxBytes
			case "apply-fleet", "apply-tenant", "dry-run-plan":
				most = applyBodyMaxBytes
			}
			if strings.HasPrefix(op.Path, "/v1/tenants/{tenant}/") && slices.Contains([]string{"create", "replace"}, strings.Split(id, "-")[0]) {
				most = resourceMaxBytes
			}
			if own, ok := boardBodyMax()[id]; ok {
				most = own
			}
			require.Equal(t, most, op.MaxBodyBytes, id)
		}
		require.Equal(t, tries(id), mayRead(op, op.Method), "%s: what a viewer may call", id)
	}
}

// badParameter is a call with an invalid value in one parameter.
type badParameter struct {
	op, param string
	path      string
	field     string
}

func badParameters() []badParameter {
	const bad = "s3cret-x'{$ne}"
	at, in := url.PathEscape(bad), url.QueryEscape(bad)
	return append(append(configuredBadParameters(at, in), boardBadParameters()...), []badParameter{
		{"list-tenants", "after", "/v1/tenants?after=" + in, "query.after"},
		{"list-tenants", "limit", "/v1/tenants?limit=" + in, "query.limit"},
		{"list-fleet-audit", "after", "/v1/audit?after=" + in, "query.after"},
		{"list-fleet-audit", "limit", "/v1/audit?limit=" + in, "query.limit"},
		{"list-tokens", "after", "/v1/tokens?after=" + in, "query.after"},
		{"list-tokens", "limit", "/v1/tokens?limit=" + in, "query.limit"},
		{"list-postgres-tenants", "after", "/v1/postgres/tenants?after=" + in, "query.after"},
		{"list-postgres-tenants", "limit", "/v1/postgres/tenants?limit=" + in, "query.limit"},
		{"get-postgres-import", "tenant", "/v1/tenants/" + at + "/postgres/import", "path.tenant"},
		{"get-postgres-import", "mark", "/v1/tenants/acme/postgres/import?mark=" + in, "query.mark"},
		{"get-features", "tenant", "/v1/tenants/" + at + "/features", "path.tenant"},
		{"list-assignees", "tenant", "/v1/tenants/" + at + "/assignees", "path.tenant"},
		{"list-assignees", "board", "/v1/tenants/acme/assignees?board=" + in, "query.board"},
		{"list-assignees", "after", "/v1/tenants/acme/assignees?after=" + in, "query.after"},
		{"list-assignees", "limit", "/v1/tenants/acme/assignees?limit=" + in, "query.limit"},
		{"get-display-names", "tenant", "/v1/tenants/" + at + "/display-names", "path.tenant"},
		{"get-display-names", "board", "/v1/tenants/acme/display-names?board=" + in, "query.board"},
		{"get-display-names", "person", "/v1/tenants/acme/display-names?person=" + in + strings.Repeat("&person=x", 100), "query.person"},
		{"get-display-names", "label", "/v1/tenants/acme/display-names?label=" + in + strings.Repeat("&label=x", 100), "query.label"},
		{"get-display-names", "card_name", "/v1/tenants/acme/display-names?card_name=" + in + strings.Repeat("&card_name=x", 100), "query.card_name"},
		{"list-people", "tenant", "/v1/people?tenant=" + in, "query.tenant"},
		{"list-people", "role", "/v1/people?role=" + in, "query.role"},
		{"list-people", "after", "/v1/people?after=" + in, "query.after"},
		{"list-people", "limit", "/v1/people?limit=" + in, "query.limit"},
		{"list-fleet-audit", "person", "/v1/audit?person=" + in + strings.Repeat("x", 400), "query.person"},
		{"list-fleet-audit", "object", "/v1/audit?object=" + in + strings.Repeat("x", 400), "query.object"},
		{"list-fleet-audit", "since", "/v1/audit?since=" + in, "query.since"},
		{"list-fleet-audit", "until", "/v1/audit?until=" + in, "query.until"},
		{"list-fleet-audit", "steps", "/v1/audit?steps=" + in, "query.steps"},
		{"list-audit", "person", "/v1/tenants/acme/audit?person=" + in + strings.Repeat("x", 400), "query.person"},
		{"list-audit", "object", "/v1/tenants/acme/audit?object=" + in + strings.Repeat("x", 400), "query.object"},
		{"list-audit", "since", "/v1/tenants/acme/audit?since=" + in, "query.since"},
		{"list-audit", "until", "/v1/tenants/acme/audit?until=" + in, "query.until"},
		{"list-audit", "steps", "/v1/tenants/acme/audit?steps=" + in, "query.steps"},
		{"get-token", "token", "/v1/tokens/" + at, "path.token"},
		{"list-audit", "tenant", "/v1/tenants/" + at + "/audit", "path.tenant"},
		{"list-audit", "after", "/v1/tenants/acme/audit?after=" + in, "query.after"},
		{"list-audit", "limit", "/v1/tenants/acme/audit?limit=" + in, "query.limit"},
		{"get-tenant", "tenant", "/v1/tenants/" + at, "path.tenant"},
		{"list-effects", "tenant", "/v1/tenants/" + at + "/effects", "path.tenant"},
		{"list-effects", "state", "/v1/tenants/acme/effects?state=" + in, "query.state"},
		{"list-effects", "after", "/v1/tenants/acme/effects?after=" + in, "query.after"},
		{"list-effects", "limit", "/v1/tenants/acme/effects?limit=" + in, "query.limit"},
		{"list-effects", "subscription", "/v1/tenants/acme/effects?subscription=" + in, "query.subscription"},
		{"list-effects", "bot", "/v1/tenants/acme/effects?bot=" + in, "query.bot"},
		{"list-effects", "reason", "/v1/tenants/acme/effects?reason=" + in, "query.reason"},
		{"list-effects", "title", "/v1/tenants/acme/effects?title=" + in + strings.Repeat("x", 255), "query.title"},
		{"list-effects", "card", "/v1/tenants/acme/effects?card=" + in, "query.card"},
		{"get-failures", "subscription", "/v1/tenants/acme/effects/failures?subscription=" + in, "query.subscription"},
		{"get-failures", "bot", "/v1/tenants/acme/effects/failures?bot=" + in, "query.bot"},
		{"get-failures", "reason", "/v1/tenants/acme/effects/failures?reason=" + in, "query.reason"},
		{"get-failures", "older_than", "/v1/tenants/acme/effects/failures?older_than=" + in, "query.older_than"},
		{"get-failures", "newer_than", "/v1/tenants/acme/effects/failures?newer_than=" + in, "query.newer_than"},
		{"get-fleet-failures", "subscription", "/v1/effects/failures?subscription=" + in, "query.subscription"},
		{"get-fleet-failures", "bot", "/v1/effects/failures?bot=" + in, "query.bot"},
		{"get-fleet-failures", "reason", "/v1/effects/failures?reason=" + in, "query.reason"},
		{"get-fleet-failures", "older_than", "/v1/effects/failures?older_than=" + in, "query.older_than"},
		{"get-fleet-failures", "newer_than", "/v1/effects/failures?newer_than=" + in, "query.newer_than"},
		{"get-failures", "tenant", "/v1/tenants/" + at + "/effects/failures", "path.tenant"},
		{"get-bulk-fleet", "bulk", "/v1/effects/bulk/" + at, "path.bulk"},
		{"get-causes", "shared", "/v1/tenants/acme/effects/causes?shared=" + in, "query.shared"},
		{"get-causes", "tenant", "/v1/tenants/" + at + "/effects/causes", "path.tenant"},
		{"get-causes", "cause", "/v1/tenants/acme/effects/causes?cause=" + in, "query.cause"},
		{"get-causes", "bot", "/v1/tenants/acme/effects/causes?bot=" + in, "query.bot"},
		{"get-causes", "newer_than", "/v1/tenants/acme/effects/causes?newer_than=" + in, "query.newer_than"},
		{"get-causes", "text", "/v1/tenants/acme/effects/causes?text=" + in + strings.Repeat("x", 200), "query.text"},
		{"get-causes", "effects", "/v1/tenants/acme/effects/causes?effects=" + in, "query.effects"},
		{"get-inbox", "tenant", "/v1/tenants/" + at + "/inbox", "path.tenant"},
		{"get-inbox", "items_only", "/v1/tenants/acme/inbox?items_only=" + in, "query.items_only"},
		{"get-inbox", "texts", "/v1/tenants/acme/inbox?texts=" + in, "query.texts"},
		{"list-card-pull-requests", "tenant", "/v1/tenants/" + at + "/cards/x/pull-requests", "path.tenant"},
		{"list-card-pull-requests", "card", "/v1/tenants/acme/cards/" + at + "/pull-requests", "path.card"},
		{"count-causes", "tenant", "/v1/tenants/" + at + "/effects/causes/count", "path.tenant"},
		{"list-effects", "older_than", "/v1/tenants/acme/effects?older_than=" + in, "query.older_than"},
		{"list-effects", "newer_than", "/v1/tenants/acme/effects?newer_than=" + in, "query.newer_than"},
		{"list-all-pauses", "after", "/v1/pauses?after=" + in, "query.after"},
		{"list-all-pauses", "limit", "/v1/pauses?limit=" + in, "query.limit"},
		{"export-tenant", "tenant", "/v1/tenants/" + at + "/export", "path.tenant"},
		{"list-pauses", "tenant", "/v1/tenants/" + at + "/pauses", "path.tenant"},
		{"get-status", "tenant", "/v1/tenants/" + at + "/status", "path.tenant"},
		{"get-bot-stats", "tenant", "/v1/tenants/" + at + "/stats/bots", "path.tenant"},
		{"get-bot-stats", "since", "/v1/tenants/acme/stats/bots?since=" + in, "query.since"},
		{"get-day", "tenant", "/v1/tenants/" + at + "/stats/day", "path.tenant"},
		{"get-usage", "tenant", "/v1/tenants/" + at + "/usage", "path.tenant"},
		{"get-progress", "tenant", "/v1/tenants/" + at + "/progress", "path.tenant"},
		{"log-subscriptions", "tenant", "/v1/tenants/" + at + "/subscription-log", "path.tenant"},
		{"log-subscriptions", "after", "/v1/tenants/acme/subscription-log?after=" + in, "query.after"},
		{"log-subscriptions", "limit", "/v1/tenants/acme/subscription-log?limit=" + in, "query.limit"},
		{"log-subscriptions", "no_timers", "/v1/tenants/acme/subscription-log?no_timers=" + in, "query.no_timers"},
		{"list-effects", "changes", "/v1/tenants/acme/effects?changes=" + in, "query.changes"},
		{"get-overview", "week", "/v1/tenants/acme/overview?week=" + in, "query.week"},
		{"get-overview", "tenant", "/v1/tenants/" + at + "/overview", "path.tenant"},
		{"get-bots-health", "tenant", "/v1/tenants/" + at + "/bot-health", "path.tenant"},
		{"get-bot-health", "tenant", "/v1/tenants/" + at + "/bots/x/health", "path.tenant"},
		{"get-bot-health", "name", "/v1/tenants/acme/bots/" + at + "/health", "path.name"},
		{"list-deliveries", "tenant", "/v1/tenants/" + at + "/hooks/x/deliveries", "path.tenant"},
		{"list-deliveries", "name", "/v1/tenants/acme/hooks/" + at + "/deliveries", "path.name"},
		{"check-hook", "tenant", "/v1/tenants/" + at + "/hooks/x/check", "path.tenant"},
		{"check-hook", "name", "/v1/tenants/acme/hooks/" + at + "/check", "path.name"},
		{"check-hook", "lately", "/v1/tenants/acme/hooks/" + servertest.HookID + "/check?lately=" + in, "query.lately"},
		{"list-fleet-effects", "state", "/v1/effects?state=" + in, "query.state"},
		{"list-fleet-effects", "reason", "/v1/effects?reason=" + in, "query.reason"},
		{"list-fleet-effects", "older_than", "/v1/effects?older_than=" + in, "query.older_than"},
		{"list-fleet-effects", "newer_than", "/v1/effects?newer_than=" + in, "query.newer_than"},
		{"list-fleet-effects", "after", "/v1/effects?after=" + in, "query.after"},
		{"list-fleet-effects", "limit", "/v1/effects?limit=" + in, "query.limit"},
		{"list-replicas", "after", "/v1/replicas?after=" + in, "query.after"},
		{"list-replicas", "limit", "/v1/replicas?limit=" + in, "query.limit"},
		{"list-cards", "tenant", "/v1/tenants/" + at + "/cards?bot=x", "path.tenant"},
		{"list-cards", "bot", "/v1/tenants/acme/cards?bot=" + in, "query.bot"},
		{"list-cards", "assignee", "/v1/tenants/acme/cards?bot=x&assignee=" + in + url.QueryEscape(longText), "query.assignee"},
		{"list-cards", "after", "/v1/tenants/acme/cards?bot=x&after=" + in, "query.after"},
		{"list-cards", "limit", "/v1/tenants/acme/cards?bot=x&limit=" + in, "query.limit"},
		{"get-bulk", "tenant", "/v1/tenants/" + at + "/effects/bulk/x", "path.tenant"},
		{"get-bulk", "bulk", "/v1/tenants/acme/effects/bulk/" + at, "path.bulk"},
		{"get-effect", "tenant", "/v1/tenants/" + at + "/effects/x", "path.tenant"},
		{"list-subscription-versions", "tenant", "/v1/tenants/" + at + "/subscriptions/greet/versions", "path.tenant"},
		{"list-subscription-versions", "name", "/v1/tenants/acme/subscriptions/" + at + "/versions", "path.name"},
		{"list-subscription-versions", "after", "/v1/tenants/acme/subscriptions/greet/versions?after=" + in, "query.after"},
		{"list-subscription-versions", "limit", "/v1/tenants/acme/subscriptions/greet/versions?limit=" + in, "query.limit"},
		{"list-instances", "tenant", "/v1/tenants/" + at + "/bots/x/instances", "path.tenant"},
		{"list-instances", "name", "/v1/tenants/acme/bots/" + at + "/instances", "path.name"},
		{"get-effect", "effect", "/v1/tenants/acme/effects/" + at, "path.effect"},
		{"explain-card", "tenant", "/v1/tenants/" + at + "/cards/x/explain", "path.tenant"},
		{"explain-card", "card", "/v1/tenants/acme/cards/" + at + "/explain", "path.card"},
		{"explain-card", "subscription", "/v1/tenants/acme/cards/x/explain?subscription=" + in, "query.subscription"},
		{"explain-card", "after", "/v1/tenants/acme/cards/x/explain?after=" + in, "query.after"},
		{"list-subscription-stats", "tenant", "/v1/tenants/" + at + "/stats/subscriptions", "path.tenant"},
		{"list-subscription-stats", "after", "/v1/tenants/acme/stats/subscriptions?after=" + in, "query.after"},
		{"list-subscription-stats", "name", "/v1/tenants/acme/stats/subscriptions?name=" + in, "query.name"},
		{"list-subscription-stats", "limit", "/v1/tenants/acme/stats/subscriptions?limit=" + in, "query.limit"},
		{"get-subscription-cards", "tenant", "/v1/tenants/" + at + "/subscriptions/x/cards", "path.tenant"},
		{"get-subscription-progress", "tenant", "/v1/tenants/" + at + "/subscriptions/x/progress", "path.tenant"},
		{"get-subscription-cards", "all", "/v1/tenants/acme/subscriptions/greet/cards?all=maybe", "query.all"},
		{"get-subscription-cards", "name", "/v1/tenants/acme/subscriptions/" + at + "/cards", "path.name"},
		{"get-subscription-progress", "name", "/v1/tenants/acme/subscriptions/" + at + "/progress", "path.name"},
		{"get-subscription-impact", "tenant", "/v1/tenants/" + at + "/subscriptions/x/impact", "path.tenant"},
		{"get-subscription-impact", "name", "/v1/tenants/acme/subscriptions/" + at + "/impact", "path.name"},
		{"list-member-problems", "tenant", "/v1/tenants/" + at + "/member-problems", "path.tenant"},
		{"log-subscription", "tenant", "/v1/tenants/" + at + "/subscriptions/x/log", "path.tenant"},
		{"log-subscription", "name", "/v1/tenants/acme/subscriptions/" + at + "/log", "path.name"},
		{"log-subscription", "after", "/v1/tenants/acme/subscriptions/x/log?after=" + in, "query.after"},
		{"log-subscription", "limit", "/v1/tenants/acme/subscriptions/x/log?limit=" + in, "query.limit"},
		{"log-subscription", "recent", "/v1/tenants/acme/subscriptions/x/log?recent=" + in, "query.recent"},
		{"log-subscription", "no_timers", "/v1/tenants/acme/subscriptions/x/log?no_timers=" + in, "query.no_timers"},
		{"get-card-timeline", "tenant", "/v1/tenants/" + at + "/cards/x/timeline", "path.tenant"},
		{"get-card-timeline", "card", "/v1/tenants/acme/cards/" + at + "/timeline", "path.card"},
		{"get-card-timeline", "after", "/v1/tenants/acme/cards/x/timeline?after=" + in, "query.after"},
		{"get-card-timeline", "limit", "/v1/tenants/acme/cards/x/timeline?limit=" + in, "query.limit"},
		{"get-card", "tenant", "/v1/tenants/" + at + "/cards/x", "path.tenant"},
		{"get-card", "card", "/v1/tenants/acme/cards/" + at, "path.card"},
		{"list-events", "tenant", "/v1/tenants/" + at + "/events", "path.tenant"},
		{"list-events", "after", "/v1/tenants/acme/events?after=" + in, "query.after"},
		{"list-events", "order", "/v1/tenants/acme/events?order=" + in, "query.order"},
		{"list-events", "limit", "/v1/tenants/acme/events?limit=" + in, "query.limit"},
		{"stream-events", "tenant", "/v1/tenants/" + at + "/events/stream", "path.tenant"},
		{"stream-events", "after", "/v1/tenants/acme/events/stream?after=" + in, "query.after"},
	}...)
}

// No error repeats a value from the request, which might be a secret. (do checks that.)
func TestBadParametersAreNotRepeated(t *testing.T) {
	t.Parallel()
	b := filled(t)
	admin := b.token(t, "")
	for _, c := range badParameters() {
		a := b.get(t, admin, c.path)
		require.Equal(t, http.StatusUnprocessableEntity, a.Status, "%s %s: %s", c.op, c.param, a.Body)
		p := a.problem(t)
		fields := make([]string, 0, len(p.Errors))
		for _, e := range p.Errors {
			fields = append(fields, e.Field)
			require.NotEmpty(t, e.Message)
		}
		require.Contains(t, fields, c.field, "%s %s", c.op, c.param)
	}
	for _, query := range []string{
		"limit=0", "limit=101", "limit=-1", "limit=1e3", "limit=s3cret", "state=parked", "state=PENDING", "reason=bored",
		"older_than=1", "older_than=-1h", "older_than=0s", "newer_than=7y", "bot=a/b",
	} {
		a := b.get(t, admin, "/v1/tenants/acme/effects?"+query)
		require.Equal(t, http.StatusUnprocessableEntity, a.Status, query)
		name, _, _ := strings.Cut(query, "=")
		require.Equal(t, "query."+name, a.problem(t).Errors[0].Field)
	}
	// Unknown parameters are refused, not ignored.
	require.Equal(t, http.StatusUnprocessableEntity, b.get(t, admin, "/v1/tenants/acme/effects?s3cret=s3cret").Status)
}

// tries reports whether an operation is a POST that changes nothing.
func tries(op string) bool { return strings.HasPrefix(op, "dry-run-") || op == "preview-card" }
