package api

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The tables' calls concern an editor's resources, and cards without a key.
func TestT13_TheRoleMatrix(t *testing.T) {
	t.Parallel()
	allowed := strings.Fields(`get-me get-tenant get-usage get-features list-assignees list-pauses get-progress stream-events dry-run-plan
		list-boards get-board view-board list-board-people list-board-labels get-display-names
		list-cards get-card get-card-timeline get-change explain-card preview-card
		list-card-effects list-card-pull-requests list-comments create-comment
		create-card edit-card move-card reorder-card label-card assign-card delete-card bulk-label-cards bulk-move-cards
		list-subscriptions list-subscription-stats get-subscription get-subscription-cards get-subscription-progress log-subscription log-subscriptions
		list-bots get-bot get-bot-health get-bots-health create-bot
		list-effects get-effect get-causes get-failures count-causes get-inbox list-member-problems prepare-bulk dry-run-bulk`)
	namesClosedBot := []string{"create-subscription", "dry-run-draft"}
	check := func(b *bundle, table map[string]call) {
		token := b.role(t, trigger.RoleMember, "acme", "m")
		stranger := b.role(t, trigger.RoleMember, "other", "o")
		for op, c := range table {
			want := http.StatusForbidden
			switch {
			case slices.Contains(allowed, op):
				want = c.status
			case slices.Contains(namesClosedBot, op):
				want = http.StatusUnprocessableEntity
			case !strings.HasPrefix(c.path, "/v1/tenants/acme"):
				want = http.StatusNotFound
			}
			got := b.write(t, token, c)
			assert.Equal(t, want, got.Status, "%s: %s", op, got.Body)
			if op != aboutCaller {
				assert.Equal(t, http.StatusNotFound, b.write(t, stranger, c).Status, "%s: another tenant's member", op)
			}
		}
	}
	gets := make(map[string]call)
	for _, table := range []map[string]string{calls(), editorReads(), adminCalls()} {
		for op, path := range table {
			gets[op] = call{method: http.MethodGet, path: path, status: http.StatusOK}
		}
	}
	check(filled(t), gets)
	b := setup(t)
	check(b, b.writes(t))

	reads, writes := b.operations(t)
	for id := range memberOperations {
		assert.NotNil(t, cmp.Or(reads[id], writes[id]), "%s is no operation", id)
	}
}

// withPrivateWork lets the provider's triggers and the members' fail, and returns the paths of their rows.
func (s *customerScene) withPrivateWork() (rows []string) {
	s.byEditor("POST subscriptions", onNewCards("sync", `"bot":"closed","args":{"a":"private-arg"},"then":{"started":{"comment":"private-comment"}}`))
	s.byEditor("POST subscriptions", onNewCards("promote", `"bot":"closed","mode":"promote","args":{"a":"private-promotion"}`))
	s.byEditor("POST subscriptions", `{"name":"paid","on":{"kinds":["billing.paid"]},"when":"event.data.plan == 'private-data'","bot":"closed"}`)
	s.ok("POST subscriptions", onNewCards("ask", `"bot":"shared","then":{"failed":{"comment":"Failed: ${run.text}"}}`))
	s.ok("POST subscriptions", onNewCards("mine", `"bot":"own"`))
	s.addCard()
	s.byEditor("POST events", `{"id":"1","kind":"billing.paid","card":"work-1","data":{"plan":"private-data"}}`)
	for _, name := range []string{"sync", "paid", "ask", "mine"} {
		rows = append(rows, s.await(name, trigger.StateFailed))
	}
	running := s.rowIn(s.t, 900, trigger.StateRunning, func(e *trigger.Effect) {
		e.Run.Text = "private-progress"
		e.NotBefore = s.Mem.Now().Add(time.Hour)
	})
	require.NoError(s.t, s.Mem.RunOutputPut(s.t.Context(), &trigger.RunOutput{TenantID: "acme", EffectID: running, Text: "private-log"}))
	return append(rows, s.await("promote", trigger.StateDone), s.await("ask", trigger.StateDone), "effects/"+url.PathEscape(running))
}

func TestT13_NoOperationShowsWhatIsPrivate(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t, launch.Loopback...)
	rows := s.withPrivateWork()
	names := []string{"work", "closed", "shared", "sync", "promote", "paid", "ask"}
	requests := func(ops map[string]*huma.Operation) (all []string) {
		for _, op := range ops {
			path, ofTenant := strings.CutPrefix(op.Path, "/v1/tenants/{tenant}/")
			if !ofTenant || op.OperationID == "stream-events" || op.OperationID == "delete-card" {
				continue
			}
			for i, name := range names {
				fill := strings.NewReplacer("{name}", name, "effects/{effect}", rows[i], "{card}", "work-1", "{rev}", "1", "{seq}", strconv.Itoa(i+1))
				all = append(all, op.Method+" "+fill.Replace(path))
			}
		}
		slices.Sort(all)
		return slices.Compact(all)
	}
	reads, writes := s.operations(t)
	var editorSees strings.Builder
	for _, request := range append(requests(reads), "GET inbox?texts=true", "GET effects?changes=true") {
		s.try(request, "")
		editorSees.WriteString(s.as(s.editor, request, "").Body)
	}
	for _, text := range strings.Fields("error header template arg comment promotion data progress log") {
		assert.Contains(t, editorSees.String(), "private-"+text)
	}
	assert.Contains(t, s.ok("GET "+rows[3], ""), `"response":"own-error`)
	assert.NotContains(t, s.ok("GET effects/causes?text=private", ""), "shared", "a search confirms no guess")
	assert.NotContains(t, s.ok("GET effects/causes", ""), "closed", "Needs attention has only what members can repair")
	s.ok("POST plan", `{}`)
	s.ok("POST cards/work-1/preview", `{}`)
	s.ok("POST cards/work-1/labels", `{"add":["x"]}`)
	s.ok("POST subscriptions/dry-run?sample=true", onNewCards("sync", `"bot":"shared"`))
	s.ok("POST "+rows[2]+"/replay", "")
	s.denied("POST plan", `{"file":"bots: []"}`)
	s.denied("POST bots/shared/test", `{"name":"shared","url":"`+s.customer.URL+`"}`)
	for _, request := range requests(writes) {
		s.try(request, "")
	}
}

func TestT13_TheStreamShowsNothingPrivate(t *testing.T) {
	t.Parallel()
	s := newCustomerScene(t, launch.Loopback...)
	resp, err := s.Client.Do(s.Request(t, s.member, http.MethodGet, acmePath+"events/stream?after=0", "", ""))
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	s.withPrivateWork()
	awaited := []string{`"kind":"billing.paid"`, `"kind":"effect.failed"`, `"state":"failed".*"subscription":"ask"`}
	for lines := bufio.NewScanner(resp.Body); len(awaited) > 0 && !t.Failed() && lines.Scan(); {
		s.checkPrivate("the stream", lines.Text())
		awaited = slices.DeleteFunc(awaited, func(pattern string) bool { return regexp.MustCompile(pattern).Match(lines.Bytes()) })
	}
	assert.Empty(t, awaited)
}

func TestT13_AnEditorManagesOnlyTheirMembers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "ada")
	invite := func(fields string) answer { return b.post(t, editor, "/v1/tokens", `{"name":"ada",`+fields+`}`) }
	for _, fields := range []string{`"role":"member","tenant":"other"`, `"role":"editor","tenant":"acme"`, `"role":"admin"`} {
		assert.Equal(t, http.StatusNotFound, invite(fields).Status, fields)
	}
	for _, fields := range []string{`"session_ttl":"1h"`, `"invitation":true,"session_ttl":"0s"`} {
		assert.Contains(t, invite(`"role":"member","tenant":"acme",`+fields).Body, `"field":"body.session_ttl"`)
	}
	invited := body[MadeToken](t, invite(`"role":"member","tenant":"acme","invitation":true,"session_ttl":"1h"`), http.StatusCreated)
	before := b.Mem.Now()
	accepted := body[MadeToken](t, b.post(t, invited.Text, "/v1/invitation/accept", ""), http.StatusOK)
	require.NotNil(t, accepted.ExpiresAt)
	assert.WithinRange(t, *accepted.ExpiresAt, before.Add(time.Hour), b.Mem.Now().Add(time.Hour))
	assert.Equal(t, trigger.RoleMember, body[Me](t, b.get(t, accepted.Text, "/v1/me"), http.StatusOK).Role)
	assert.Equal(t, http.StatusNotFound, b.post(t, accepted.Text, "/v1/tokens", `{"name":"n","role":"member","tenant":"acme"}`).Status)

	stranger := b.role(t, trigger.RoleEditor, "other", "o")
	assert.Equal(t, http.StatusNotFound, b.post(t, stranger, "/v1/tokens/"+accepted.ID+"/revoke", "").Status)
	assert.Equal(t, http.StatusNotFound, b.get(t, stranger, "/v1/people?tenant=acme&role=member").Status)
	people := body[Page[Person]](t, b.get(t, editor, "/v1/people?tenant=acme&role=member"), http.StatusOK)
	assert.Equal(t, []Person{{Name: "ada", Tokens: []Token{accepted.Token}}}, people.Items)
	body[Person](t, b.post(t, editor, "/v1/people/revoke", `{"name":"ada","tenant":"acme"}`), http.StatusOK)
	assert.Equal(t, http.StatusUnauthorized, b.get(t, accepted.Text, "/v1/me").Status)
	assert.Equal(t, http.StatusOK, b.get(t, editor, "/v1/me").Status, "the editor of the same name")
}

func TestT13_TheLatestReleaseFindsNoMembersToken(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, role := range []trigger.Role{trigger.RoleViewer, trigger.RoleMember} {
		for _, prefix := range []string{"", "invitation:"} {
			text := b.tokenAs(t, TokenParams{Name: "n", Role: role, TenantID: "acme", Invitation: prefix != ""})
			_, err := b.Mem.TokenByHash(t.Context(), fmt.Sprintf("%x", sha256.Sum256([]byte(prefix+text))))
			assert.Equal(t, role == trigger.RoleMember, errors.Is(err, tracker.ErrNotFound), "%s %s", role, prefix)
		}
	}
}
