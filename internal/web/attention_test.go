package web

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// effect adds a launch of acme, for a card of its own, and returns its id.
func (s *site) effect(t *testing.T, seq int64, state trigger.State, change func(*trigger.Effect)) string {
	t.Helper()
	at := s.Mem.Now().Add(-time.Hour)
	card := fmt.Sprint("card-", seq)
	row := trigger.Effect{
		ID: trigger.EffectID(trigger.EventID("acme", seq), "greet"), TenantID: "acme", Kind: trigger.KindLaunch, Lane: trigger.LaneBot(servertest.BotID), State: state,
		NotBefore: at, SubscriptionID: "greet", BotID: servertest.BotID, EventSeq: seq, CardID: card, CreatedAt: at, UpdatedAt: at, Attempts: 5,
		Event: trigger.Event{TenantID: "acme", Seq: seq, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
			Kind: tracker.KindCreated, EID: card, At: at, CardID: card, Card: fmt.Sprint("work-", seq), Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"},
			After: &tracker.Snapshot{Incarnation: "i", Title: fmt.Sprintf("Card <%d>", seq)},
		}},
	}
	switch state {
	case trigger.StateFailed:
		row.Reason, row.Errors = trigger.ReasonExhausted, []trigger.AttemptError{{At: at, Attempt: 5, Message: "bot at bots.example.com: connection refused", TookMS: 12}}
	case trigger.StateReconcile:
		row.DeliveryStartedAt, row.ClaimID, row.Replay = at, "claim-1", trigger.ReplayUnsafe
	case trigger.StateHeld:
		row.Reason = trigger.ReasonApproval
	}
	if change != nil {
		change(&row)
	}
	_, err := s.Mem.EffectMaterialize(t.Context(), "acme", []trigger.Effect{row})
	require.NoError(t, err)
	_, err = s.Mem.HeadLift(t.Context(), "acme")
	require.NoError(t, err)
	require.NoError(t, s.Mem.CardsWrite(t.Context(), tracker.CardWrite{Next: &tracker.Card{
		TenantID: "acme", ID: card, Incarnation: "i", Rev: 1, LastWrite: card, BoardID: "issues", ColumnID: "todo", Title: row.Title(),
	}})[0])
	return row.ID
}

func (s *site) state(t *testing.T, id string) trigger.State {
	t.Helper()
	row, err := s.Mem.EffectGet(t.Context(), "acme", id)
	require.NoError(t, err)
	return row.State
}

var (
	digestField = regexp.MustCompile(`name="digest" value="([0-9a-f]+)"`)
	replayOf    = regexp.MustCompile(`name="replay" value="([0-9a-f]{12})"`)
)

// The bot's worker does not run, so that nothing starts.
func TestAttentionListsWhatIsLate(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	v := s.as(t, trigger.RoleViewer)
	s.effect(t, 1, trigger.StatePending, func(e *trigger.Effect) { e.NotBefore = s.Mem.Now() })
	require.Contains(t, v.get(t, "/w/acme/attention").Body, "Nothing needs attention")
	s.effect(t, 2, trigger.StatePending, nil)
	got := v.get(t, "/w/acme/attention")
	require.Equal(t, http.StatusOK, got.Status)
	require.Contains(t, got.Body, "2 launches of implementer did not start yet", "the whole queue counts once a launch is late")
	require.NotContains(t, got.Body, "Nothing needs attention")
	require.NotContains(t, v.get(t, "/w/acme/attention?kind=failed").Body, "did not start yet")
}

// An alert links to this page, so the page must show its problem.
func TestAttentionListsAFailingBot(t *testing.T) {
	t.Parallel()
	s := setup(t)
	now := s.Mem.Now()
	pause := &trigger.Pause{TenantID: "acme", BotID: "implementer", By: trigger.PausedByTriggerd, Note: "it keeps failing", At: now, Until: now.Add(time.Hour), Revision: 1}
	require.NoError(t, s.Mem.Pauses().Save(t.Context(), pause))
	body := s.as(t, trigger.RoleViewer).get(t, "/w/acme/attention").Body
	require.Contains(t, body, "Launches of implementer are paused")
	require.Contains(t, body, "it keeps failing")
	require.NotContains(t, body, "Nothing needs attention")
	require.Contains(t, body, "All <b>1</b>")
	require.Contains(t, s.as(t, trigger.RoleEditor).get(t, "/w/acme/attention/count").Body, `"count":"1"`)
}

func TestAttention(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	v := s.as(t, trigger.RoleEditor)
	require.Contains(t, v.get(t, "/w/acme/attention").Body, "Nothing needs attention")

	var failed []string
	for i := range 5 {
		failed = append(failed, s.effect(t, int64(i+1), trigger.StateFailed, nil))
	}
	unclear := s.effect(t, 10, trigger.StateReconcile, nil)
	held := s.effect(t, 11, trigger.StateHeld, nil)
	s.effect(t, 12, trigger.StateRunning, func(e *trigger.Effect) {
		e.Run = &trigger.Run{State: trigger.RunNeedsInput, Text: "Which one?", URL: "https://ci.example/1", StartedAt: e.UpdatedAt}
	})
	got := v.get(t, "/w/acme/attention")
	require.Equal(t, http.StatusOK, got.Status)
	for _, text := range []string{
		"2 causes block 6 launches.", `<b id="attention">8</b>`, "implementer could not be started: bot at ", ": connection refused", "after 5 attempts", "implementer asks:</span> Which one?",
		"implementer may have started: there was no clear response", "implementer is held: the trigger requires approval for each launch", "Card &lt;5&gt;", "Show 2 more", "Retry 5…", "https://ci.example/1",
	} {
		require.Contains(t, got.Body, text)
	}
	cause := replayOf.FindStringSubmatch(got.Body)[1]
	require.NotContains(t, v.get(t, "/w/acme/attention?only="+cause).Body, "more</a>", "all of them")
	require.Equal(t, 1, strings.Count(v.get(t, "/w/acme/attention?kind=held").Body, `<section class="cause"`))
	require.Contains(t, v.get(t, "/w/acme/attention?text=nothing").Body, "No matching launches need attention")
	require.Contains(t, v.get(t, "/w/acme/attention?text=work-2").Body, "Retry 1…")

	viewer := s.as(t, trigger.RoleViewer).get(t, "/w/acme/attention")
	require.Contains(t, viewer.Body, "connection refused")
	require.NotContains(t, viewer.Body, "<button class=\"btn main\"")
	require.NotContains(t, viewer.Body, "it started</button>")

	t.Log("one first: it is launched, and the panel offers the others")
	ask := "/w/acme/attention?replay=" + cause
	panel := v.get(t, ask)
	require.Contains(t, panel.Body, "Retry 5 launches of implementer")
	digest := digestField.FindStringSubmatch(panel.Body)[1]
	panel = v.post(t, ask, "digest", digest, "rate", "one", "first", failed[0], "note", "it is back")
	require.Equal(t, trigger.StatePending, s.state(t, failed[0]))
	require.Equal(t, trigger.StateFailed, s.state(t, failed[1]))
	require.Contains(t, panel.Body, "Queued</span> <a href=\"/w/acme/runs/1,greet\">Card &lt;1&gt;</a>")
	require.Contains(t, panel.Body, "Retry 4 launches of implementer")

	t.Log("what has changed meanwhile is shown again")
	panel = v.post(t, ask, "digest", digest, "rate", "")
	require.Contains(t, panel.Body, "The selection changed in the meantime")
	require.Equal(t, trigger.StateFailed, s.state(t, failed[1]))
	before := s.Mem.Now()
	panel = v.post(t, ask, "digest", digestField.FindStringSubmatch(panel.Body)[1], "rate", "5")
	require.Contains(t, panel.Body, "4 launches queued.")
	row, err := s.Mem.EffectGet(t.Context(), "acme", failed[4])
	require.NoError(t, err)
	require.WithinRange(t, row.NotBefore.Add(-36*time.Second), before, s.Mem.Now(), "5 a minute")

	t.Log("by boxes")
	chosen := s.effect(t, 20, trigger.StateFailed, nil)
	other := s.effect(t, 21, trigger.StateFailed, nil)
	ask = "/w/acme/attention?discard=chosen&launch=" + url.QueryEscape(chosen)
	panel = v.get(t, ask)
	require.Contains(t, panel.Body, "Discard 1 launch")
	require.Contains(t, v.post(t, ask, "digest", digestField.FindStringSubmatch(panel.Body)[1]).Body, "1 launch discarded.")
	require.Equal(t, []trigger.State{trigger.StateDiscarded, trigger.StateFailed}, []trigger.State{s.state(t, chosen), s.state(t, other)})

	t.Log("one by one")
	got = v.post(t, "/w/acme/runs/"+url.PathEscape(trigger.ShortID(unclear))+"/confirmed")
	require.Equal(t, trigger.StateDone, s.state(t, unclear))
	v.post(t, "/w/acme/runs/"+url.PathEscape(trigger.ShortID(held))+"/release")
	require.Equal(t, trigger.StatePending, s.state(t, held))
	require.Equal(t, http.StatusNotFound, v.script(t, "/w/acme/runs/11%2Fgreet/explode").Status)
	_ = got
}

// What GitHub refused is no launch, and is written again without one.
func TestAttention_RefusedWrites(t *testing.T) {
	t.Parallel()
	s := setup(t)
	var ids []string
	for i, needs := range []string{"issues=write", "organization_projects=write"} {
		ids = append(ids, s.effect(t, int64(i+1), trigger.StateFailed, func(e *trigger.Effect) {
			e.ID = trigger.HookEffectID(trigger.EventID("acme", e.EventSeq), servertest.HookID, "")
			e.Kind, e.HookID, e.Lane, e.BotID, e.SubscriptionID = trigger.KindProjection, servertest.HookID, "hook:"+servertest.HookID, "", ""
			e.Reason = trigger.ReasonPermanent
			e.Errors = []trigger.AttemptError{{Message: "GitHub at api.github.com answered 403 Forbidden", Status: 403, Said: "Resource not accessible (it needs " + needs + ")"}}
		}))
	}
	v := s.as(t, trigger.RoleEditor)
	got := v.get(t, "/w/acme/attention")
	got.shows(t, "1 cause blocks 2 changes.", "2 changes not written back: Resource not accessible", "Check the connection", "Retry 2…")
	require.NotContains(t, got.Body, "Launch")
	ask := "/w/acme/attention?replay=" + replayOf.FindStringSubmatch(got.Body)[1]
	panel := v.get(t, ask)
	panel.shows(t, "Retry 2 changes")
	require.Contains(t, v.post(t, ask, "digest", digestField.FindStringSubmatch(panel.Body)[1]).Body, "2 changes queued.")
	require.Equal(t, trigger.StatePending, s.state(t, ids[1]))
}

// A hook that fails is where people look for failures.
func TestAttention_Hooks(t *testing.T) {
	t.Parallel()
	s := setup(t)
	require.NoError(t, s.Mem.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: "acme", ID: trigger.HookDeliveriesID(servertest.HookID), Revision: 1, At: s.Mem.Now(),
		Deliveries: []trigger.HookDelivery{
			{At: s.Mem.Now(), Webhook: 1, Status: trigger.DeliveryRefused, Why: "the signature does not match"}, {Webhook: 1, Status: trigger.DeliveryAccepted},
		},
	}))
	got := s.as(t, trigger.RoleEditor).get(t, "/w/acme/attention")
	got.shows(t, servertest.HookID+" rejected the latest webhook", "the signature does not match", "Check the connection")
	require.NotContains(t, got.Body, "Nothing needs attention")
}

// A decision that was refused shows the API's error and keeps what was typed.
func TestAttention_ShowsWhatIsWrong(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.effect(t, 1, trigger.StateFailed, nil)
	v := s.as(t, trigger.RoleEditor)
	ask := "/w/acme/attention?replay=chosen"
	got := v.post(t, ask, "digest", "0", "note", "it is\tback")
	require.Equal(t, http.StatusUnprocessableEntity, got.Status)
	require.Contains(t, got.Body, "it is\tback")
	require.Contains(t, strings.ToLower(got.Body), "control characters")
	require.Equal(t, http.StatusSeeOther, s.as(t, trigger.RoleViewer).postRaw(t, "/w/acme/runs/1%2Fgreet/replay"))
	require.Equal(t, trigger.StateFailed, s.state(t, trigger.EffectID("acme/000000000001", "greet")), "a viewer changes nothing")
}

// postRaw posts without following the redirect.
func (v *visitor) postRaw(t *testing.T, path string) int {
	t.Helper()
	client := *v.http
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	resp, err := client.Do(v.form(t, path))
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	return resp.StatusCode
}

func TestRuns(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	v := s.as(t, trigger.RoleEditor)
	require.Contains(t, v.get(t, "/w/acme/runs").Body, "No runs yet")
	failed := s.effect(t, 1, trigger.StateFailed, nil)
	s.effect(t, 2, trigger.StateRunning, func(e *trigger.Effect) {
		e.Run = &trigger.Run{State: trigger.RunGoing, Text: "Writing a test", StartedAt: e.UpdatedAt, HeardAt: e.UpdatedAt, Progress: []trigger.RunLine{{At: e.UpdatedAt, Text: "Writing a test"}}}
	})
	for i := range 60 {
		s.effect(t, int64(i+10), trigger.StateDone, func(e *trigger.Effect) { e.Outcome = trigger.OutcomeCardGone })
	}
	got := v.get(t, "/w/acme/runs")
	require.Contains(t, got.Body, "The card was deleted")
	older := regexp.MustCompile(`href="(\?after=[^"]+)"`).FindStringSubmatch(got.Body)
	require.Contains(t, got.Body, "Writing a test", "at work, although its launch is on the next page")
	got = v.get(t, "/w/acme/runs"+older[1])
	require.Regexp(t, `After 5 attempts: bot at \S+ connection refused`, got.Body)
	require.Contains(t, got.Body, "Writing a test")
	require.Contains(t, got.Body, `href="/w/acme/runs/1,greet"`)
	require.NotContains(t, v.get(t, "/w/acme/runs?state=failed").Body, "Writing a test")
	require.Contains(t, v.get(t, "/w/acme/runs?card=card-2").Body, "Writing a test")
	require.Contains(t, v.get(t, "/w/acme/runs?state=asks").Body, "No such runs")
	require.Contains(t, v.get(t, "/w/acme/runs?bot=nobody").Body, `role="alert"`)

	got = v.get(t, "/w/acme/runs/2%2Fgreet")
	require.Contains(t, got.Body, "Running")
	require.Contains(t, got.Body, `formaction="/w/acme/runs/2,greet/stop"`)
	require.Contains(t, got.Body, "<b>mona</b> created it")
	v.post(t, "/w/acme/runs/2%2Fgreet/stop")
	got = v.get(t, "/w/acme/runs/2%2Fgreet")
	require.Contains(t, got.Body, "<b>mona</b> asked it to stop")
	require.Contains(t, got.Body, "disabled>Stop")
	got = v.get(t, "/w/acme/runs/1%2Fgreet")
	require.Contains(t, got.Body, "connection refused, after 12 ms")
	require.Contains(t, got.Body, "<code>"+failed+"</code>")
	require.Contains(t, v.post(t, "/w/acme/runs/1%2Fgreet/replay").Path, "/")
	require.Equal(t, trigger.StatePending, s.state(t, failed))
	require.Equal(t, http.StatusNotFound, v.get(t, "/w/acme/runs/99%2Fgreet").Status)
}

// The page of a run shows the request as the bot got it, without what is secret.
func TestRun_ShowsTheRequest(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	id := s.effect(t, 1, trigger.StateFailed, func(e *trigger.Effect) {
		body, err := trigger.EncodeJSON(trigger.LaunchBody{Type: "launch", EffectID: e.ID, ReportURL: "report-url:s3cret", Card: &trigger.LaunchCard{Title: "It's <b>"}})
		require.NoError(t, err)
		e.Rendered = body
		e.Exchanges = []trigger.Exchange{{At: s.Mem.Now(), Attempt: 1, BotID: e.BotID, Method: "POST", URL: "http://127.0.0.1:1/launch"}}
	})
	own := s.effect(t, 2, trigger.StateFailed, func(e *trigger.Effect) { e.Rendered = `{"token":"s3cret"}` })
	v := s.as(t, trigger.RoleViewer)
	got := v.get(t, "/w/acme/runs/1%2Fgreet").Body
	require.Contains(t, got, "POST /launch\nHost: 127.0.0.1:1\n")
	require.Contains(t, got, "Idempotency-Key: "+id)
	require.Contains(t, got, "It&#39;s &lt;b&gt;")
	require.Contains(t, got, "Copy as curl")
	require.Contains(t, got, `It&#39;\&#39;&#39;s`, "quoted for a shell")
	require.NotContains(t, got, "formaction")
	require.NotContains(t, v.get(t, "/w/acme/runs/"+url.PathEscape(trigger.ShortID(own))).Body, "Copy as curl")
}
