package api

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// retitled edits the trigger greet, with its audit entry, at a given time.
func (b *bundle) retitled(t *testing.T, at time.Time, title string) *trigger.AuditEntry {
	t.Helper()
	sub, err := b.Mem.Subscriptions().Get(t.Context(), "acme", "greet")
	require.NoError(t, err)
	change := trigger.Change{Kind: "subscription", ID: sub.ID, Before: asJSON(applied(sub))}
	sub.Title = title
	sub.ChangedAt = at
	sub.Revision++
	change.After = asJSON(applied(sub))
	require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), sub))
	entry := &trigger.AuditEntry{TenantID: "acme", ID: trigger.AuditID(at), Revision: 1, At: at}
	entry.Changes = []trigger.Change{change}
	require.NoError(t, b.Mem.Audit().Save(t.Context(), entry))
	return entry
}

// versionsOf returns "title by person" for each version on the first page.
func (b *bundle) versionsOf(t *testing.T, token, name string) (versions []string) {
	t.Helper()
	page := body[Page[SubscriptionVersion]](t, b.get(t, token, "/v1/tenants/acme/subscriptions/"+name+"/versions"), http.StatusOK)
	assert.Empty(t, page.Next)
	for _, v := range page.Items {
		versions = append(versions, v.Spec.Title+" by "+v.ChangedBy)
	}
	return versions
}

func TestVersions_ListEditsButNoPauses(t *testing.T) {
	t.Parallel()
	b := setup(t)
	mona := b.role(t, trigger.RoleEditor, "acme", "mona")
	lisa := b.role(t, trigger.RoleEditor, "acme", "lisa")
	const all = "/v1/tenants/acme/subscriptions"
	titled := func(title string) string {
		return `{"name":"ship","title":"` + title + `","bot":"implementer","on":{"kinds":["card.created"]}}`
	}
	send := func(token, method, path, text string) {
		got := b.send(t, token, method, path, "*", text)
		require.Less(t, got.Status, 300, got.Body)
		for began := b.Mem.Now(); b.Mem.Now().Sub(began) < time.Millisecond; { // the log's resolution
			b.get(t, token, "/v1/me")
		}
	}
	send(mona, http.MethodPost, all, titled("of a deleted trigger"))
	send(mona, http.MethodDelete, all+"/ship", "")
	send(mona, http.MethodPost, all, titled("first"))
	assert.Empty(t, b.versionsOf(t, mona, "ship"))
	for _, action := range []string{"disable", "enable", "pause"} {
		send(lisa, http.MethodPost, all+"/ship/"+action, "")
	}
	send(lisa, http.MethodPut, all+"/ship", titled("second"))
	send(mona, http.MethodPost, "/v1/tenants/acme/apply", asJSON(ApplyBody{File: "triggers: [" + titled("third") + "]"}))
	assert.Equal(t, []string{"second by lisa", "first by mona"}, b.versionsOf(t, mona, "ship"))
}

func TestVersions_OutlastABusyLogAndATruncatedEntry(t *testing.T) {
	t.Parallel()
	b := filled(t)
	at := b.Mem.Now().Add(-24 * time.Hour)
	var latest *trigger.AuditEntry
	for _, title := range []string{"a", "b"} {
		latest = b.retitled(t, at, title)
		for range versionScanMax + 1 {
			at = at.Add(time.Second)
			require.NoError(t, b.Mem.Audit().Save(t.Context(), &trigger.AuditEntry{TenantID: "acme", ID: trigger.AuditID(at), Revision: 1, At: at}))
		}
	}
	admin := b.token(t, "")
	assert.Equal(t, []string{"a by ", " by "}, b.versionsOf(t, admin, "greet"))

	latest = b.retitled(t, latest.At.Add(time.Minute), "c")
	latest.Changes = []trigger.Change{{Kind: "subscription", ID: "greet"}}
	latest.Revision++
	require.NoError(t, b.Mem.Audit().Save(t.Context(), latest))
	assert.Equal(t, []string{"b by ", "a by ", " by "}, b.versionsOf(t, admin, "greet"))
}

func TestVersions_AreForThoseWhoMayEdit(t *testing.T) {
	t.Parallel()
	b := filled(t)
	for token, want := range map[string]int{
		b.token(t, ""): http.StatusOK,
		b.role(t, trigger.RoleEditor, "acme", "e"):  http.StatusOK,
		b.role(t, trigger.RoleViewer, "acme", "v"):  http.StatusForbidden,
		b.role(t, trigger.RoleEditor, "other", "o"): http.StatusNotFound,
		"": http.StatusUnauthorized,

		b.tokenAs(t, TokenParams{Name: "b", Role: trigger.RoleBot, TenantID: "acme", BotID: servertest.BotID}): http.StatusForbidden,
	} {
		assert.Equal(t, want, b.get(t, token, editorReads()["list-subscription-versions"]).Status)
	}
}
