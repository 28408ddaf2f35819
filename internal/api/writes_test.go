package api

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// rowIn creates a row in a state for acme.
func (b *bundle) rowIn(t *testing.T, seq int64, state trigger.State, with ...func(*trigger.Effect)) string {
	t.Helper()
	at := b.Mem.Now().Add(-time.Hour)
	row := trigger.Effect{
		ID: trigger.EffectID(trigger.EventID("acme", seq), "greet"), TenantID: "acme", Kind: trigger.KindLaunch, Lane: trigger.LaneBot(servertest.BotID), State: state,
		NotBefore: at, SubscriptionID: "greet", BotID: servertest.BotID, EventSeq: seq, CardID: servertest.IssueCard(), CreatedAt: at, UpdatedAt: at, Rendered: "s3cret",
		Event: trigger.Event{TenantID: "acme", Seq: seq, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{Kind: tracker.KindCreated, EID: fmt.Sprintf("board:%d", seq)}},
	}
	row.Event.BoardID = "issues"
	row.Event.After = &tracker.Snapshot{BoardID: "issues"}
	switch state {
	case trigger.StateFailed:
		row.Reason, row.Attempts, row.Errors = trigger.ReasonExhausted, 5, []trigger.AttemptError{{At: at, Attempt: 5, Message: "status 503"}}
	case trigger.StateDone:
		row.Outcome, row.RunID, row.DoneAt = trigger.OutcomeLaunched, "run-1", at
	case trigger.StateRunning:
		row.Run = &trigger.Run{State: trigger.RunGoing, StartedAt: at, HeardAt: at}
	case trigger.StateHeld:
		row.Reason = trigger.ReasonPaused
	case trigger.StateReconcile:
		row.DeliveryStartedAt, row.ClaimID, row.Replay = at, "claim-1", trigger.ReplayUnsafe
	}
	for _, f := range with {
		f(&row)
	}
	_, err := b.Mem.EffectMaterialize(t.Context(), "acme", []trigger.Effect{row})
	require.NoError(t, err)
	_, err = b.Mem.HeadLift(t.Context(), "acme")
	require.NoError(t, err)
	return row.ID
}

// call is a valid call of an operation that writes.
type call struct {
	method, path, body string
	// status of success.
	status int
	// touches is the id of the row that the call changes, if any.
	touches string
	// store is the method of the store that can fail during the call.
	store string
}

// writes returns a valid call of each operation that writes, by operation id.
func (b *bundle) writes(t *testing.T) map[string]call {
	t.Helper()
	if _, err := b.Mem.Subscriptions().Get(t.Context(), "acme", "greet"); err != nil {
		b.Subscribe(t)
	}
	greet, err := b.Mem.Subscriptions().Get(t.Context(), "acme", "greet")
	require.NoError(t, err)
	greet.On.BoardID = "issues" // a bot for all boards would prevent the example
	greet.Revision++
	require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), greet))
	bulk := func(tenantID string) *trigger.Bulk {
		got, err := b.api.Dead.BulkPrepare(t.Context(), ops.BulkParams{
			TenantID: tenantID, AllTenants: tenantID == "", Action: trigger.ActionDiscard, Filter: trigger.EffectFilter{State: trigger.StateHeld, BotID: "nobody"}, By: "test",
		})
		require.NoError(t, err)
		return got
	}
	policy := uuid.NewString()
	owned := &trigger.Subscription{TenantID: "acme", ID: policy, Revision: 1, Policy: policy}
	owned.Disabled = true
	require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), owned))
	out := map[string]call{
		"apply-fleet":          {http.MethodPost, "/v1/apply", `{"file":"tenants: [{id: applied}]"}`, 200, "", "TenantGet"},
		"apply-tenant":         {http.MethodPost, "/v1/tenants/acme/apply", `{"prune":true,"file":"policy: applied\ntenants: [{id: acme, boards: [{name: applied, columns: [{id: a}]}]}]"}`, 200, "", "TenantGet"},
		"prepare-bulk":         {http.MethodPost, "/v1/tenants/acme/effects/bulk", `{"action":"replay","filter":{"state":"failed"}}`, 201, "", "BulkSave"},
		"dry-run-bulk":         {http.MethodPost, "/v1/tenants/acme/effects/bulk/dry-run", `{"action":"replay","filter":{"state":"failed"},"matching":true}`, 200, "", "EffectList"},
		"backup-fleet":         {http.MethodPost, "/v1/backup", "", 200, "", "TokenByHash"},
		"pause-fleet":          {http.MethodPut, "/v1/pause", `{"note":"n"}`, 200, "", "PauseSave"},
		"resume-fleet":         {http.MethodDelete, "/v1/pause", "", 204, "", "PauseGet"},
		"pause-tenant":         {http.MethodPut, "/v1/tenants/acme/pause", `{}`, 200, "", "PauseSave"},
		"resume-tenant":        {http.MethodDelete, "/v1/tenants/acme/pause", "", 204, "", "PauseGet"},
		"pause-bot":            {http.MethodPut, "/v1/tenants/acme/bots/" + servertest.BotID + "/pause", "", 200, "", "PauseSave"},
		"resume-bot":           {http.MethodDelete, "/v1/tenants/acme/bots/" + servertest.BotID + "/pause", "", 204, "", "PauseGet"},
		"pause-subscription":   {http.MethodPost, "/v1/tenants/acme/subscriptions/greet/pause", `{"note":"n"}`, 200, "", "SubscriptionGet"},
		"dry-run-draft":        {http.MethodPost, "/v1/tenants/acme/subscriptions/dry-run?last=5", goodDraft, 200, "", "HeadGet"},
		"dry-run-subscription": {http.MethodPost, "/v1/tenants/acme/subscriptions/greet/dry-run", "", 200, "", "SubscriptionGet"},
		"connect-github":       {http.MethodPost, "/v1/tenants/acme/github", `{"board":"connected"}`, 200, "", "HookList"},
		"connect-tracker":      {http.MethodPost, "/v1/tenants/acme/connect", `{"provider":"gitea","board":"gitea","server":"https://git.example.com"}`, 200, "", "HookList"},
		"start-practice":       {http.MethodPost, "/v1/tenants/acme/practice", "", 200, "", "SubscriptionGet"},
		"add-example":          {http.MethodPost, "/v1/tenants/acme/example", "", 200, "", "SubscriptionList"},
		"test-bot":             {http.MethodPost, "/v1/tenants/acme/bots/" + servertest.BotID + "/test", "", 200, "", "BotGet"},
		"dry-run-plan":         {http.MethodPost, "/v1/tenants/acme/plan", `{"days":7}`, 200, "", "SubscriptionList"},
		"undo-subscription":    {http.MethodPost, "/v1/tenants/acme/subscriptions/greet/undo", `{"labels":["bug"],"reactions":true,"comment":"Sorry."}`, 200, "", "SubscriptionGet"},
		"dry-run-undo":         {http.MethodPost, "/v1/tenants/acme/subscriptions/greet/undo/dry-run", `{"labels":["bug"],"reactions":true,"comment":"Sorry."}`, 200, "", "SubscriptionGet"},
		"pause-policy":         {http.MethodPost, "/v1/tenants/acme/policies/" + policy + "/pause", `{"note":"n"}`, 200, "", "SubscriptionGet"},
		"resume-policy":        {http.MethodPost, "/v1/tenants/acme/policies/" + policy + "/resume", `{"held":"discard"}`, 200, "", "SubscriptionGet"},
		"resume-subscription":  {http.MethodPost, "/v1/tenants/acme/subscriptions/greet/resume", "", 200, "", "SubscriptionGet"},
	}
	out["start-postgres-import"] = call{http.MethodPost, "/v1/tenants/acme/postgres/import", "", 200, "", "TenantGet"}
	out["prune-postgres"] = call{http.MethodPost, "/v1/tenants/acme/postgres/prune", "", 200, "", "CardList"}
	gh := githubtest.New(t)
	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", servertest.HookID)
	require.NoError(t, err)
	out["set-hook-app"] = call{
		http.MethodPost, "/v1/tenants/acme/hooks/" + servertest.HookID + "/app",
		`{"code":"` + b.appCode(t, gh, hook) + `","follow":["` + gh.URL + `/octo/hello"]}`, 200, "", "HookGet",
	}
	for i, c := range []struct {
		op, what string
		state    trigger.State
		body     string
	}{
		{"replay-effect", "replay", trigger.StateFailed, `{"note":"n"}`},
		{"rerun-effect", "rerun", trigger.StateDone, ``},
		{"discard-effect", "discard", trigger.StateFailed, `{}`},
		{"release-effect", "release", trigger.StateHeld, ``},
		{"stop-effect", "stop", trigger.StateRunning, `{"note":"n"}`},
		{"resolve-effect", "resolve", trigger.StateReconcile, `{"as":"confirmed","run_id":"run-9"}`},
	} {
		id := b.rowIn(t, int64(101+i), c.state, func(e *trigger.Effect) { e.SubscriptionID = "sub-9" }) // no other call reaches it
		out[c.op] = call{http.MethodPost, "/v1/tenants/acme/effects/" + url.PathEscape(id) + "/" + c.what, c.body, 200, id, "EffectUpdateMany"}
	}
	asking := b.rowIn(t, 120, trigger.StateRunning, func(e *trigger.Effect) {
		e.SubscriptionID = "sub-9"
		e.Run = &trigger.Run{State: trigger.RunNeedsInput, Text: "Which branch?"}
	})
	out["answer-effect"] = call{http.MethodPost, "/v1/tenants/acme/effects/" + url.PathEscape(asking) + "/answer", `{"text":"main"}`, 201, asking, "EffectUpdateMany"}
	revoked := uuid.NewString()
	b.tokenAs(t, TokenParams{ID: revoked, Name: "r", Role: trigger.RoleViewer, TenantID: "acme"})
	out["create-token"] = call{http.MethodPost, "/v1/tokens", `{"name":"n","role":"viewer","tenant":"acme"}`, 201, "", "TokenSave"}
	out["revoke-token"] = call{http.MethodPost, "/v1/tokens/" + revoked + "/revoke", "", 200, "", "TokenSave"}
	person := uuid.NewString()
	b.role(t, trigger.RoleViewer, "acme", person)
	out["revoke-person"] = call{http.MethodPost, "/v1/people/revoke", `{"name":"` + person + `"}`, 200, "", "TokenSave"}
	maps.Copy(out, b.boardWrites(t))
	maps.Copy(out, b.configuredWrites(t))
	unique := strings.ToLower(uuid.NewString()[24:])
	for _, id := range []string{"gone-", "named-"} {
		require.NoError(t, b.Mem.Tenants().Save(t.Context(), &trigger.Tenant{ID: id + unique, Name: "x", Revision: 1}))
	}
	out["create-tenant"] = call{http.MethodPost, "/v1/tenants", `{"id":"made-` + unique + `","name":"n"}`, 201, "", "TenantSave"}
	out["replace-tenant"] = call{http.MethodPut, "/v1/tenants/named-" + unique, `{"name":"n"}`, 200, "", "TenantSave"}
	out["delete-tenant"] = call{http.MethodDelete, "/v1/tenants/gone-" + unique, "", 202, "", "TenantSave"}
	run, stop := bulk(""), bulk("")
	out["prepare-bulk-fleet"] = call{http.MethodPost, "/v1/effects/bulk", out["prepare-bulk"].body, 201, "", "BulkSave"}
	out["dry-run-bulk-fleet"] = call{http.MethodPost, "/v1/effects/bulk/dry-run", out["dry-run-bulk"].body, 200, "", "TenantList"}
	out["run-bulk-fleet"] = call{http.MethodPost, "/v1/effects/bulk/" + run.ID + "/run", `{"digest":"` + run.Digest + `"}`, 200, "", "BulkGet"}
	out["stop-bulk-fleet"] = call{http.MethodPost, "/v1/effects/bulk/" + stop.ID + "/stop", "", 200, "", "BulkSave"}
	run, stop = bulk("acme"), bulk("acme")
	out["run-bulk"] = call{http.MethodPost, "/v1/tenants/acme/effects/bulk/" + run.ID + "/run", `{"digest":"` + run.Digest + `"}`, 200, "", "BulkGet"}
	out["stop-bulk"] = call{http.MethodPost, "/v1/tenants/acme/effects/bulk/" + stop.ID + "/stop", "", 200, "", "BulkSave"}
	return out
}

func (b *bundle) write(t *testing.T, token string, c call) answer {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), c.method, b.URL+c.path, strings.NewReader(c.body))
	require.NoError(t, err)
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	if c.method == http.MethodPut {
		req.Header.Set("If-Match", "*")
	}
	if c.body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	if c.method == http.MethodPut {
		req.Header.Set("If-Match", "*")
	}
	return b.do(t, req)
}

func (b *bundle) post(t *testing.T, token, path, body string) answer {
	t.Helper()
	return b.write(t, token, call{method: http.MethodPost, path: path, body: body})
}

// role creates a token with a role.
func (b *bundle) role(t *testing.T, role trigger.Role, tenant, name string) string {
	t.Helper()
	return b.tokenAs(t, TokenParams{Name: name, Role: role, TenantID: tenant})
}

func (b *bundle) tokenAs(t *testing.T, p TokenParams) string {
	t.Helper()
	token, text, err := TokenCreate(t.Context(), b.Mem, p)
	require.NoError(t, err)
	b.Hidden = append(b.Hidden, token.Hash, text)
	return text
}

func (b *bundle) revoke(t *testing.T, id string) {
	t.Helper()
	token, err := b.Mem.Tokens().Get(t.Context(), "", id)
	require.NoError(t, err)
	token.RevokedAt, token.Revision = b.Mem.Now(), token.Revision+1
	require.NoError(t, b.Mem.Tokens().Save(t.Context(), token))
}

// ofAdmins reports whether only admins may call an operation that writes.
func ofAdmins(op string) bool {
	return strings.HasSuffix(op, "-fleet") || strings.HasSuffix(op, "-token") || slices.Contains([]string{"create-tenant", "replace-tenant", "delete-tenant", "revoke-person"}, op)
}

// ofAdminsInATenant is ofAdmins for an operation below a tenant, which that tenant's other roles can see.
func ofAdminsInATenant(op string) bool {
	return op == "start-postgres-import" || op == "prune-postgres"
}

// state returns everything that writes could change.
func (b *bundle) state(t *testing.T) (s struct {
	Rows   []trigger.Effect
	Subs   []trigger.Subscription
	Pauses []trigger.Pause
	Lanes  []trigger.Lane
},
) {
	t.Helper()
	ctx := t.Context()
	var err error
	s.Rows, err = b.Mem.EffectList(ctx, trigger.EffectQuery{TenantID: "acme", Limit: 1000})
	require.NoError(t, err)
	s.Subs, err = b.Mem.Subscriptions().List(ctx, "acme")
	require.NoError(t, err)
	s.Pauses, err = b.Mem.Pauses().List(ctx, "")
	require.NoError(t, err)
	s.Lanes, err = b.Mem.LanesDue(ctx, b.Mem.Now().Add(time.Hour), 100)
	require.NoError(t, err)
	return s
}

// Viewers can't write. Editors write in their tenant, and admins in all. Other tenants look as
// if they did not exist.
func TestRolesOfWrites(t *testing.T) {
	t.Parallel()
	b := setup(t)
	calls := b.writes(t)
	viewer, editor := b.role(t, trigger.RoleViewer, "acme", "v"), b.role(t, trigger.RoleEditor, "acme", "e")
	other, odd := b.role(t, trigger.RoleEditor, "other", "o"), b.role(t, trigger.RoleViewer, "acme", "odd")
	stored, err := b.Mem.TokenByHash(t.Context(), tokenHash(odd))
	require.NoError(t, err)
	stored.ID, stored.Hash, stored.Role = "odd", tokenHash(TokenPrefix+"odd"), "bystander"
	require.NoError(t, b.Mem.Tokens().Save(t.Context(), stored))
	admin := b.token(t, "")
	before := b.state(t)
	for op, c := range calls {
		fleet := ofAdmins(op)
		for name, token := range map[string]string{"viewer": viewer, "a role of a newer version": TokenPrefix + "odd"} {
			a := b.write(t, token, c)
			switch {
			case tries(op) && !fleet:
				require.Equal(t, 200, a.Status, "%s, %s: it writes nothing", op, name)
			case fleet:
				require.Equal(t, 404, a.Status, "%s, %s", op, name)
			case ofAdminsInATenant(op):
				require.Equal(t, 403, a.Status, "%s, %s", op, name)
				require.Equal(t, 403, b.write(t, editor, c).Status, op)
			default:
				require.Equal(t, 403, a.Status, "%s, %s: %s", op, name, a.Body)
				require.Contains(t, a.problem(t).Detail, "editor")
			}
		}
		a := b.write(t, other, c)
		require.Equal(t, 404, a.Status, "%s: another tenant's editor", op)
		require.Equal(t, httpcall.NotFound, a.problem(t).Detail)
		a = b.write(t, "", c)
		require.Equal(t, 401, a.Status, op)
		if fleet {
			require.Equal(t, 404, b.write(t, editor, c).Status, op)
		}
	}
	require.Equal(t, before, b.state(t), "nothing was changed")
	for op, c := range calls {
		token := editor
		if ofAdmins(op) || ofAdminsInATenant(op) {
			token = admin
		}
		a := b.write(t, token, c)
		require.Equal(t, c.status, a.Status, "%s: %s", op, a.Body)
	}
	// An admin can write in every tenant.
	b = setup(t)
	admin = b.token(t, "")
	for op, c := range b.writes(t) {
		a := b.write(t, admin, c)
		require.Equal(t, c.status, a.Status, "%s: %s", op, a.Body)
	}
	// Another tenant's row can't be reached below the path of the editor's own tenant.
	id := b.rowIn(t, 200, trigger.StateFailed)
	other = b.role(t, trigger.RoleEditor, "other", "o")
	a := b.post(t, other, "/v1/tenants/other/effects/"+url.PathEscape(id)+"/replay", "")
	require.Equal(t, 404, a.Status)
}

func TestWritesWhenTheStoreFails(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	for op, c := range b.writes(t) {
		for _, failing := range []string{c.store, "TokenByHash"} {
			b.Store.Fail(failing)
			a := b.write(t, admin, c)
			require.Equal(t, 503, a.Status, "%s, %s: %s", op, failing, a.Body)
			require.Equal(t, retryAfter, a.Header.Get("Retry-After"), op)
			require.Equal(t, !tries(op), strings.Contains(a.problem(t).Detail, "may still apply"), "%s: %s", op, a.Body)
			b.Store.Heal()
		}
		require.Equal(t, c.status, b.write(t, admin, c).Status, op)
	}
}

// Invalid bodies are refused with the names of the fields.
func TestBodiesOfWrites(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	calls := b.writes(t)
	before := b.state(t)
	started := before.Rows[4].DeliveryStartedAt.Format(time.RFC3339Nano)
	for _, c := range []struct {
		op, body string
		status   int
		field    string
	}{
		{"replay-effect", `{"note":"two\nlines"}`, 422, "body.note"},
		{"replay-effect", `{"note":"` + strings.Repeat("n", 1001) + `"}`, 422, "body.note"},
		{"replay-effect", `{"note":"n","force":true}`, 422, "body"},
		{"replay-effect", `{"note":7}`, 422, "body.note"},
		{"replay-effect", `[]`, 422, "body"},
		{"replay-effect", `{"note":"s3cret`, 400, "body"},
		{"replay-effect", `{"note":"` + strings.Repeat("n", 17<<10) + `"}`, 413, ""},
		{"discard-effect", `{"note":"\u0000"}`, 422, "body.note"},
		{"release-effect", `{"note":"\u001b[2J"}`, 422, "body.note"},
		{"rerun-effect", `{"run_id":"x"}`, 422, "body"},
		{"resolve-effect", ``, 400, ""},
		{"resolve-effect", `{}`, 422, "body"},
		{"resolve-effect", `{"as":"forced"}`, 422, "body.as"},
		{"resolve-effect", `{"as":"confirmed","confirm":true}`, 422, "body.confirm"},
		{"resolve-effect", `{"as":"confirmed","delivery_started_at":"` + started + `"}`, 422, "body.delivery_started_at"},
		{"resolve-effect", `{"as":"confirmed","run_id":"a\u0007"}`, 422, "body.run_id"},
		{"resolve-effect", `{"as":"send_again","delivery_started_at":"` + started + `"}`, 422, "body.confirm"},
		{"resolve-effect", `{"as":"send_again","delivery_started_at":"` + started + `","confirm":false}`, 422, "body.confirm"},
		{"resolve-effect", `{"as":"send_again","confirm":true}`, 422, "body.delivery_started_at"},
		{"resolve-effect", `{"as":"send_again","confirm":true,"delivery_started_at":"noon"}`, 422, "body.delivery_started_at"},
		{"resolve-effect", `{"as":"send_again","confirm":true,"delivery_started_at":"` + started + `","run_id":"r"}`, 422, "body.run_id"},
		{"prepare-bulk", ``, 400, ""},
		{"prepare-bulk", `{"action":"replay"}`, 422, "body"},
		{"prepare-bulk", `{"action":"confirm","filter":{"state":"reconcile"}}`, 422, "body.action"},
		{"prepare-bulk", `{"action":"replay","filter":{}}`, 422, "body.filter"},
		{"prepare-bulk", `{"action":"replay","filter":{"state":"pending"}}`, 422, "body.filter.state"},
		{"prepare-bulk", `{"action":"replay","filter":{"state":"done"}}`, 422, "body.filter.state"},
		{"prepare-bulk", `{"action":"replay","filter":{"state":"failed","older_than":"soon"}}`, 422, "body.filter.older_than"},
		{"prepare-bulk", `{"action":"replay","filter":{"state":"failed","newer_than":"-1h"}}`, 422, "body.filter.newer_than"},
		{"prepare-bulk", `{"action":"replay","filter":{"state":"failed","bot":"a b"}}`, 422, "body.filter.bot"},
		{"prepare-bulk", `{"action":"replay","filter":{"state":"failed","reason":"bored"}}`, 422, "body.filter.reason"},
		{"prepare-bulk", `{"action":"replay","filter":{"state":"failed","tenant":"other"}}`, 422, "body.filter"},
		{"prepare-bulk", `{"action":"replay","filter":{"state":"failed"},"note":"\t"}`, 422, "body.note"},
		{"prepare-bulk", `{"action":"release","filter":{"state":"held"},"matching":true}`, 422, "body.matching"},
		{"prepare-bulk", `{"action":"discard","filter":{"state":"held"},"per_minute":5}`, 422, "body.per_minute"},
		{"prepare-bulk", `{"action":"replay","filter":{"state":"failed"},"ids":["other/000000000001|greet"]}`, 422, "body.ids[0]"},
		{"dry-run-bulk", `{"action":"replay","filter":{"state":"failed"},"causes":["0123456789abcdef0"]}`, 422, "body.causes[0]"},
		{"dry-run-draft", ``, 400, ""},
		{"dry-run-draft", `"s3cret`, 400, "body"},
		{"dry-run-draft", `"s3cret"`, 422, "body"},
		{"dry-run-draft", `{}`, 422, "body"},
		{"dry-run-draft", `{"name":"x","bot":"implementer"}`, 422, "body.on, if"},
		{"dry-run-draft", `{"bot":"implementer","name":7}`, 422, "body.name"},
		{"dry-run-draft", `{"bot":"implementer","name":"x","on":{"kinds":"s3cret"}}`, 422, "body.on.kinds"},
		{"dry-run-draft", `{"name":"x","bot":"implementer","on":{"kinds":["s3cret"]}}`, 422, "body.on.kinds[0]"},
		{"dry-run-draft", `{"name":"x","whenever":"s3cret"}`, 422, "body.whenever"},
		{"dry-run-draft", `{"s3cret'":1}`, 422, "body"},
		{"dry-run-draft", `{"tenant_id":"other","name":"x","bot":"b","if":{"labels_all":["x"]}}`, 422, "body.tenant_id"},
		{"dry-run-draft", `{"requires":["s3cret"],"name":"x","bot":"b","if":{"labels_all":["x"]}}`, 422, "body.requires"},
		{"dry-run-draft", `{"name":"` + strings.Repeat("n", resourceMaxBytes) + `"}`, 413, ""},
		{"run-bulk", `{}`, 422, "body"},
		{"run-bulk", `{"digest":"` + strings.Repeat("0", 65) + `"}`, 422, "body.digest"},
		{"run-bulk", `{"digest":"` + strings.Repeat("0", 64) + `"}`, 409, ""},
		{"pause-tenant", `{"note":"\r"}`, 422, "body.note"},
		{"pause-bot", `{"until":"noon"}`, 422, "body"},
		{"pause-subscription", `{"note":"\u009b"}`, 422, "body.note"},
		{"pause-policy", `{"note":"\u009b"}`, 422, "body.note"},
		{"undo-subscription", `{"cards":[]}`, 422, "body.cards"},
		{"undo-subscription", `{"cards":[""]}`, 422, "body.cards[0]"},
		{"undo-subscription", `{"cards":["nowhere-7"]}`, 422, "body.cards[0]"},
		{"undo-subscription", `{"labels":[" "]}`, 422, "body.labels[0]"},
	} {
		w := calls[c.op]
		w.body = c.body
		a := b.write(t, editor, w)
		require.Equal(t, c.status, a.Status, "%s %.80s: %s", c.op, c.body, a.Body)
		p := a.problem(t)
		if c.field == "" {
			require.NotEmpty(t, p.Detail)
			continue
		}
		require.NotEmpty(t, p.Errors, "%s %.80s: %s", c.op, c.body, a.Body)
		require.True(t, strings.HasPrefix(p.Errors[0].Field, c.field), "%s %.80s: %s", c.op, c.body, a.Body)
	}
	require.Equal(t, before, b.state(t))
}

// A body with a wrong Content-Type, which curl's -d sends, is refused with a hint.
func TestTypeOfABody(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	for _, contentType := range []string{"application/x-www-form-urlencoded", "text/plain", "s3cret"} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPut, b.URL+"/v1/tenants/acme/pause", strings.NewReader(`{}`))
		require.NoError(t, err)
		req.Header.Set("Authorization", "Bearer "+editor)
		req.Header.Set("Content-Type", contentType)
		a := b.do(t, req)
		require.Equal(t, http.StatusUnsupportedMediaType, a.Status, a.Body)
		require.Contains(t, a.problem(t).Detail, "application/json")
		require.NotContains(t, a.Body, contentType)
	}
}

// An admin who misspells a tenant gets an error, not an empty list.
func TestATenantThatIsNot(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.role(t, trigger.RoleAdmin, "", "a")
	for _, path := range []string{"", "/effects", "/effects?state=failed", "/events", "/pauses"} {
		require.Equal(t, http.StatusNotFound, b.get(t, admin, "/v1/tenants/nobody"+path).Status, path)
		require.Equal(t, http.StatusOK, b.get(t, admin, "/v1/tenants/acme"+path).Status, path)
	}
	body := `{"action":"replay","filter":{"state":"failed"}}`
	require.Equal(t, http.StatusNotFound, b.post(t, admin, "/v1/tenants/nobody/effects/bulk", body).Status)
	require.Equal(t, http.StatusCreated, b.post(t, admin, "/v1/tenants/acme/effects/bulk", body).Status)
}
