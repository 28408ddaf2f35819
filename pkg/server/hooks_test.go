package server

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestHookAnswers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	opened := servertest.Payload(t, "issues.opened")
	header := func(name, value string) func(*http.Request) {
		return func(r *http.Request) {
			if r.Header.Set(name, value); value == "" {
				r.Header.Del(name)
			}
		}
	}
	for _, c := range []struct {
		name   string
		d      delivery
		status int
		says   string // of a problem's detail, or of the reason for ignoring
	}{
		{"ping", delivery{event: "ping", body: servertest.Payload(t, "ping")}, 200, ""},
		{"unused event", delivery{event: "pull_request", body: servertest.Payload(t, "pull_request.labeled")}, 202, "pull_request"},
		{"another unused event", delivery{event: "issue_comment", body: servertest.Payload(t, "issue_comment.created")}, 202, "issue_comment"},
		{"unused action", delivery{body: []byte(`{"action":"typed","issue":{"labels":7}}`)}, 202, "not used"},

		{"no signature", delivery{body: opened, edit: header(githubsync.HeaderSignature, "")}, 401, githubsync.HeaderSignature},
		{"no signature, ping", delivery{event: "ping", body: servertest.Payload(t, "ping"), edit: header(githubsync.HeaderSignature, "")}, 401, githubsync.HeaderSignature},
		{"bad signature", delivery{body: opened, edit: header(githubsync.HeaderSignature, "sha256="+strings.Repeat("0", 64))}, 401, githubsync.HeaderSignature},
		{"signature without scheme", delivery{body: opened, edit: func(r *http.Request) {
			r.Header.Set(githubsync.HeaderSignature, strings.TrimPrefix(r.Header.Get(githubsync.HeaderSignature), "sha256="))
		}}, 401, githubsync.HeaderSignature},
		{"signature of another body", delivery{body: opened, edit: header(githubsync.HeaderSignature, githubsync.Sign([]byte(servertest.HookSecret), opened[:len(opened)-1]))}, 401, githubsync.HeaderSignature},
		{"signature by the tenant's other hook", delivery{body: opened, secret: servertest.SecondSecret}, 401, githubsync.HeaderSignature},
		{"signature by another tenant's hook", delivery{body: opened, secret: servertest.OtherSecret}, 401, githubsync.HeaderSignature},
		{"signature by nothing", delivery{body: opened, edit: header(githubsync.HeaderSignature, githubsync.Sign(nil, opened))}, 401, githubsync.HeaderSignature},

		{"empty body", delivery{body: nil}, 400, "not JSON"},
		{"not JSON", delivery{body: []byte("payload=%7B%7D")}, 400, "not JSON"},
		{"half of it", delivery{body: opened[:len(opened)/2]}, 400, "not JSON"},
		{"two values", delivery{body: []byte("{}{}")}, 400, "not JSON"},
		{"an array", delivery{body: []byte("[1]")}, 400, "not a JSON object"},
		{"a text", delivery{body: []byte(`"s3cret"`)}, 400, "not a JSON object"},
		{"null", delivery{body: []byte("null")}, 400, "action: is missing"},
		{"null, ping", delivery{event: "ping", body: []byte("null")}, 200, ""},
		{"event with a digit", delivery{event: "projects_v2", body: []byte("{}")}, 202, "projects_v2"},
		{"an item of a project", delivery{event: "projects_v2_item", body: []byte("{}")}, 400, "action: is missing"},
		{"a check", delivery{event: "check_run", body: []byte("{}")}, 400, "action: is missing"},
		{"an object of nothing", delivery{body: []byte("{}")}, 400, "action: is missing"},
		{"a field of another type", delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"issue.title": 7})}, 400, "issue.title"},
		{"no time", delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"issue.updated_at": nil})}, 400, "issue.updated_at"},
		{"a time that is none", delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"issue.updated_at": "s3cret"})}, 400, "not a JSON object of the expected form"},
		{"not UTF-8", delivery{body: bytes.Replace(opened, []byte("Spelling"), []byte("Sp\xffelling"), 1)}, 400, "UTF-8"},

		{"form", delivery{body: opened, edit: header("Content-Type", "application/x-www-form-urlencoded")}, 415, "Content-Type"},
		{"text", delivery{body: opened, edit: header("Content-Type", "text/plain; charset=s3cret")}, 415, "Content-Type"},
		{"no content type", delivery{body: opened, edit: header("Content-Type", "")}, 415, "Content-Type"},
		{"malformed content type", delivery{body: opened, edit: header("Content-Type", "application/json; s3cret")}, 415, "Content-Type"},

		{"no delivery id", delivery{body: opened, edit: header(githubsync.HeaderDelivery, "")}, 400, githubsync.HeaderDelivery},
		{"odd delivery id", delivery{body: opened, id: "s3cret'{$ne}"}, 400, githubsync.HeaderDelivery},
		{"long delivery id", delivery{body: opened, id: strings.Repeat("a", 101)}, 400, githubsync.HeaderDelivery},
		{"odd delivery id, ping", delivery{event: "ping", body: servertest.Payload(t, "ping"), id: "a b"}, 400, githubsync.HeaderDelivery},
		{"no event", delivery{body: opened, edit: header(githubsync.HeaderEvent, "")}, 400, githubsync.HeaderEvent},
		{"odd event", delivery{body: opened, event: "s3cret-x'{$ne}"}, 400, githubsync.HeaderEvent},

		{"long login", delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"issue.user.login": "s3cret" + strings.Repeat("m", tracker.TextMaxBytes)})}, 422, "actor"},
		{"long address", delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"repository.html_url": "https://github.com/s3cret" + strings.Repeat("u", tracker.TextMaxBytes)})}, 422, "external"},
		{"many labels", delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"issue.labels": names("name", tracker.LabelsMax+1)})}, 422, "labels"},
		{"many assignees", delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"issue.assignees": names("login", 10_000)})}, 422, "assignees"},
		{"long label", delivery{body: servertest.Changed(t, "issues.opened", map[string]any{
			"issue.labels": []any{map[string]any{"name": "s3cret" + strings.Repeat("l", 294)}},
		})}, 422, "labels"},
		{"long title", delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"issue.title": "s3cret" + strings.Repeat("t", tracker.TitleMaxBytes)})}, 422, "title"},
		{"no title", delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"issue.title": ""})}, 422, "title"},
		{"long text", delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"issue.body": "s3cret" + strings.Repeat("b", tracker.BodyMaxBytes)})}, 422, "body"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			a := b.deliver(t, c.d)
			require.Equal(t, c.status, a.Status, a.Body)
			switch {
			case c.status == 200:
				require.Equal(t, inbound.Answer{Status: "pong"}, a.hook(t))
			case c.status < 300:
				h := a.hook(t)
				require.Equal(t, inbound.Answer{Status: "ignored", Reason: h.Reason}, h)
				require.Contains(t, h.Reason, c.says)
			case c.status == 422:
				p := a.problem(t)
				require.Len(t, p.Errors, 1)
				require.Equal(t, c.says, p.Errors[0].Field)
				require.Regexp(t, "bytes|at most 100|must not be empty", p.Errors[0].Message, "it says what is allowed")
			default:
				require.Contains(t, a.problem(t).Detail, c.says)
			}
		})
	}
	t.Cleanup(func() {
		_, err := tracker.CardGet(context.WithoutCancel(t.Context()), b.Mem, "acme", servertest.IssueCard())
		assert.ErrorIs(t, err, tracker.ErrNotFound, "none of it made a card") // with require, the subtests' failures would not be reported
	})
}

// names returns n labels or users with different names.
func names(key string, n int) (list []any) {
	for i := range n {
		list = append(list, map[string]any{"id": i + 1, key: fmt.Sprint("n", i)})
	}
	return list
}

// An outsider can't find out which tenants and hooks exist.
func TestUnknownHooksLookAlike(t *testing.T) {
	t.Parallel()
	b := setup(t)
	unsigned := func(r *http.Request) { r.Header.Del(githubsync.HeaderSignature) }
	want := b.deliver(t, delivery{hook: "nothing", body: servertest.Payload(t, "ping"), event: "ping"})
	require.Equal(t, http.StatusNotFound, want.Status)
	want.problem(t)
	want.Header.Del("Date")
	for _, at := range []delivery{
		{tenant: "acme", hook: "nothing"},
		{tenant: "acme", hook: servertest.OtherID, secret: servertest.OtherSecret}, // another tenant's
		{tenant: "other", hook: servertest.HookID},
		{tenant: "nobody", hook: "nothing"},
		{tenant: "nobody", hook: servertest.HookID},
		{tenant: "ACME", hook: servertest.HookID},
		{tenant: "acme", hook: "HOOK-1"},
		{tenant: "acme", hook: "s3cret-x'%7B$ne%7D"},
		{tenant: "-acme", hook: servertest.HookID},
		{tenant: "acme%2Fx", hook: servertest.HookID},
		{tenant: "acme", hook: "..%2F" + servertest.HookID},
		{tenant: "acme", hook: servertest.HookID + "%00"},
		{tenant: "acme", hook: "%FF%FE"},
		{tenant: "acme", hook: strings.Repeat("a", 64)},
		{tenant: strings.Repeat("a", 1000), hook: servertest.HookID},
	} {
		for _, edit := range []func(*http.Request){nil, unsigned} {
			at.body, at.edit = servertest.Payload(t, "issues.opened"), edit
			got := b.deliver(t, at)
			got.Header.Del("Date")
			require.Equal(t, want, got, "%s/%s", at.tenant, at.hook)
		}
	}
}

// Nothing from an unsigned delivery is logged, except for an id of the right form.
func TestWhatAnOutsiderSendsIsNotLogged(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, id := range []string{"s3cret'{$ne}", strings.Repeat("A", 20<<10)} {
		a := b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened"), id: id, secret: "guessed"})
		require.Equal(t, http.StatusUnauthorized, a.Status)
	}
	require.Contains(t, b.Logs.String(), "bad signature")
	require.Less(t, len(b.Logs.String()), 1<<10)

	d := delivery{body: servertest.Payload(t, "issues.opened"), id: uuid.NewString(), secret: "guessed"}
	require.Equal(t, http.StatusUnauthorized, b.deliver(t, d).Status)
	require.Contains(t, b.Logs.String(), d.id, "the id helps to find the delivery")
	for range 2 * logged {
		b.deliver(t, d)
	}
	require.Equal(t, logged, strings.Count(b.Logs.String(), "bad signature"), "in a minute")
}

// A delivery makes one event, however often it arrives.
func TestDeliveryIsAcceptedOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	d := delivery{id: uuid.NewString(), body: servertest.Payload(t, "issues.opened")}
	a := b.deliver(t, d)
	require.Equal(t, http.StatusAccepted, a.Status)
	require.Equal(t, inbound.Answer{Status: "accepted", CardID: servertest.IssueCard(), Event: "card.created", Seq: 1}, a.hook(t))
	for range 3 {
		a = b.deliver(t, d)
		require.Equal(t, http.StatusAccepted, a.Status)
		require.Equal(t, inbound.Answer{Status: "duplicate", CardID: servertest.IssueCard()}, a.hook(t))
	}
	require.Equal(t, []tracker.Kind{tracker.KindCreated}, b.Kinds(t))

	t.Log("ids are stored for each hook: the same id at another hook is another delivery")
	d.hook, d.secret = servertest.SecondID, servertest.SecondSecret
	require.Equal(t, inbound.Answer{Status: "accepted", CardID: servertest.IssueCard()}, b.deliver(t, d).hook(t), "it does not change the card")
	require.Equal(t, []tracker.Kind{tracker.KindCreated}, b.Kinds(t))

	t.Log("the same delivery to another tenant makes another card")
	d.tenant, d.hook, d.secret = "other", servertest.OtherID, servertest.OtherSecret
	h := b.deliver(t, d).hook(t)
	require.Equal(t, "accepted", h.Status)
	require.NotEqual(t, servertest.IssueCard(), h.CardID)
	require.Equal(t, []tracker.Kind{tracker.KindCreated}, b.Kinds(t))
}

// GitHub does not sign a delivery's id, so an attacker can send a captured delivery
// again under other ids.
func TestAReplayUnderAnotherIDMakesNoEvent(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.deliver(t, delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"issue.labels": []any{}})})
	at := time.Date(2019, 5, 15, 16, 0, 0, 0, time.UTC)
	label := map[string]any{"id": 1, "name": "go"}
	labeled := servertest.Changed(t, "issues.opened", map[string]any{
		"action": "labeled", "label": label, "issue.labels": []any{label}, "issue.updated_at": at,
	})
	for _, id := range []string{uuid1(at, 1), uuid1(at.Add(time.Millisecond), 1), uuid1(at.AddDate(9, 0, 0), 1), uuid.NewString(), "x"} {
		require.Equal(t, "accepted", b.deliver(t, delivery{id: id, body: labeled}).hook(t).Status)
	}
	require.Equal(t, []tracker.Kind{tracker.KindCreated, tracker.KindLabeled}, b.Kinds(t))
}

func TestConcurrentCopiesOfADelivery(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for i := range 20 {
		// Each delivery creates a card, so its copies race to create it.
		d := delivery{id: uuid.NewString(), body: servertest.Changed(t, "issues.opened", map[string]any{"repository.id": i + 1})}
		before := len(b.Events(t))
		const copies = 4
		answers := make([]answer, copies)
		var all sync.WaitGroup
		for i := range copies {
			req := b.request(t, d)
			all.Go(func() { answers[i] = b.do(t, req) })
		}
		all.Wait()
		for _, a := range answers {
			require.Equal(t, http.StatusAccepted, a.Status)
		}
		require.Len(t, b.Events(t), before+1)
	}
}

// If an issue is deleted or transferred, its card is deleted, and a late delivery does
// not create it again.
func TestAnIssueThatIsGone(t *testing.T) {
	t.Parallel()
	for _, action := range []string{"deleted", "transferred"} {
		b := setup(t)
		opened := delivery{body: servertest.Payload(t, "issues.opened")}
		gone := delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"action": action})}
		require.Equal(t, "card.created", b.deliver(t, opened).hook(t).Event)
		require.Equal(t, "card.deleted", b.deliver(t, gone).hook(t).Event)
		require.Equal(t, "ignored", b.deliver(t, opened).hook(t).Status)
		require.Equal(t, []tracker.Kind{tracker.KindCreated, tracker.KindDeleted}, b.Kinds(t))
	}
}

// Somebody deletes the card of a new issue, so that no bot works on it. Its label does not fire again, whatever
// happens to the issue within its first minutes.
func TestADeletedCardIsNoNews(t *testing.T) {
	t.Parallel()
	b := setup(t)
	created := time.Now().Truncate(time.Second)
	label := map[string]any{"id": 1, "name": "go"}
	body := func(action string, at time.Time, more map[string]any) []byte {
		changes := map[string]any{
			"action": action, "issue.created_at": created, "issue.updated_at": at, "issue.labels": []any{label},
		}
		maps.Copy(changes, more)
		return servertest.Changed(t, "issues.opened", changes)
	}
	require.Equal(t, "card.created", b.deliver(t, delivery{body: body("opened", created, nil)}).hook(t).Event)
	_, err := b.server.engine.Board.Delete(t.Context(), "acme", servertest.IssueCard(), tracker.Actor{Kind: tracker.ActorHuman, ID: "anna"})
	require.NoError(t, err)
	late := b.deliver(t, delivery{body: body("labeled", created, map[string]any{"label": label})}).hook(t)
	require.Equal(t, "ignored", late.Status)
	require.Contains(t, late.Reason, "deleted")
	closed := b.deliver(t, delivery{body: body("closed", created.Add(time.Minute), map[string]any{"issue.state": "closed"})}).hook(t)
	require.Equal(t, "card.moved", closed.Event, "what happens later is told, but not the creation")
	require.Equal(t, []tracker.Kind{tracker.KindCreated, tracker.KindDeleted, tracker.KindMoved}, b.Kinds(t))
}

// The real counterparts of the demo's deliveries lead to the same card in their order and
// backwards.
func TestShippedPayloads(t *testing.T) {
	t.Parallel()
	order := []string{
		"ping", "issues.opened", "issues.labeled", "issues.assigned", "issues.unlabeled", "issue_comment.created", "pull_request.labeled",
	}
	backwards := slices.Clone(order)
	slices.Reverse(backwards)
	for name, c := range map[string]struct {
		order []string
		kinds []tracker.Kind
	}{
		// The snapshot of `opened` has the label and the assignee already.
		"in order":  {order, []tracker.Kind{tracker.KindCreated, tracker.KindUnlabeled}},
		"backwards": {backwards, []tracker.Kind{tracker.KindCreated}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			for _, name := range c.order {
				event, _, _ := strings.Cut(name, ".")
				a := b.deliver(t, delivery{event: event, body: servertest.Payload(t, name)})
				require.Less(t, a.Status, 300, "%s: %s", name, a.Body)
			}
			require.Equal(t, c.kinds, b.Kinds(t))

			token := b.token(t, "acme")
			a := b.get(t, token, "/v1/tenants/acme/cards/"+servertest.IssueCard())
			require.Equal(t, http.StatusOK, a.Status)
			card := b.Card(t)
			require.Empty(t, card.Pending)
			require.Equal(t, "Spelling error in the README file", card.Title)
			require.Equal(t, "It looks like you accidently spelled 'commit' with two 't's.", card.Body)
			require.Equal(t, "todo", card.ColumnID)
			require.Equal(t, "issues", card.BoardID)
			require.Empty(t, card.Labels, "the label was removed last, whenever the delivery arrived")
			require.Equal(t, []string{"Codertocat"}, card.Assignees)
			require.Equal(t, &tracker.External{
				Provider: "github", Repo: "Codertocat/Hello-World", Number: 1, URL: "https://github.com/Codertocat/Hello-World/issues/1",
			}, card.External)
		})
	}
}

func TestOtherMethodsOfAHook(t *testing.T) {
	t.Parallel()
	b := setup(t)
	// GET, PUT and DELETE belong to the API, which needs a token.
	for method, status := range map[string]int{
		http.MethodPatch: http.StatusMethodNotAllowed, http.MethodGet: http.StatusUnauthorized,
		http.MethodPut: http.StatusUnauthorized, http.MethodDelete: http.StatusUnauthorized,
	} {
		a := b.deliver(t, delivery{event: "ping", body: servertest.Payload(t, "ping"), edit: func(r *http.Request) { r.Method = method }})
		require.Equal(t, status, a.Status, method)
	}
}

// The hook was deleted and created again since the issue was deleted.
func TestAnIssueThatIsGoneForALaterHook(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ctx := t.Context()
	opened := delivery{body: servertest.Payload(t, "issues.opened")}
	gone := delivery{body: servertest.Changed(t, "issues.opened", map[string]any{"action": "deleted"})}
	require.Equal(t, "card.created", b.deliver(t, opened).hook(t).Event)
	require.Equal(t, "card.deleted", b.deliver(t, gone).hook(t).Event)
	hook, err := b.Mem.Hooks().Get(ctx, "acme", servertest.HookID)
	require.NoError(t, err)
	require.NoError(t, b.Mem.Hooks().Delete(ctx, "acme", hook.ID, hook.Revision))
	hook.ID, hook.Revision = servertest.HookID+"~bbbbbb", 1
	hook.Secret, err = b.Sealer.Seal(trigger.HookOwner("acme", hook.ID), []byte(servertest.HookSecret))
	require.NoError(t, err)
	require.NoError(t, b.Mem.Hooks().Save(ctx, hook))
	require.Equal(t, "ignored", b.deliver(t, opened).hook(t).Status)
}
