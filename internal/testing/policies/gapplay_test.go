package policies

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// gapPolicy lacks the form and the duration of its closing rule. The trigger log launches for all but a closing.
const gapPolicy = `
bots:
  - {name: log, url: "https://log.example.com", secret: {env: SECRET}}
triggers:
  - name: warn
    on: {board: team, cards: all, kinds: [card.labeled]}
    when: '"waiting" in event.added'
    outsiders: allow
    do: {add_labels: [stale], comment: ` + warningText + `}
  - {name: clear, on: {board: team, cards: all, kinds: [card.activity]}, if: {labels_all: [stale]}, outsiders: allow, do: {remove_labels: [stale]}}
  - {name: close, %s: %s, if: {labels_all: [stale]}, outsiders: allow, do: {move: done}}
  - name: log
    on: {board: team, cards: all, kinds: [card.created, card.commented, card.labeled, card.unlabeled, pull_request.pushed, pull_request.approved]}
    when: actor.kind != "bot"
    outsiders: allow
    max_per_card: 0
    bot: log
  - {name: log-activity, on: {board: team, cards: all, kinds: [card.activity]}, outsiders: allow, max_per_card: 0, bot: log}
`

// gapRun plays a gapScene. It borrows the starting and stopping of the server from a drill.
type gapRun struct {
	*drillRun
	plan  gapScene
	rules string
	items []*taleItem
	// acted has the times of each item's steps, and recovered the end of the gap.
	acted     map[*taleItem][]time.Time
	recovered time.Time
}

func newGapRun(t *testing.T, g gapScene) *gapRun {
	t.Helper()
	rules := gapPolicy
	if g.paused != "" {
		rules = pausePolicy
	}
	return &gapRun{
		drillRun: newDrillRun(t, drill{tracker: g.tracker, feed: g.feed}, drillTimes{}),
		plan:     g, rules: fmt.Sprintf(rules, g.closing, answerWithin), acted: map[*taleItem][]time.Time{},
	}
}

// inGapRun calls play in virtual time, with the scene's items opened.
func inGapRun(t *testing.T, g gapScene, play func(*testing.T, *gapRun)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := newGapRun(t, g)
		r.URL = virtualURL
		r.Client.Transport = serverProxy{r.drillRun}
		r.useStandIn()
		r.courier.client = &http.Client{Transport: unknownHookProxy{r.Client.Transport}}
		r.open()
		play(t, r)
		r.stopServer()
		r.courier.sending.Wait()
	})
}

// unknownHookProxy hides the rejection of a deleted connection's webhooks from the courier.
type unknownHookProxy struct{ next http.RoundTripper }

func (p unknownHookProxy) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := p.next.RoundTrip(r)
	if err == nil && (response.StatusCode == http.StatusNotFound || response.StatusCode == http.StatusUnauthorized) {
		response.StatusCode = http.StatusOK
	}
	return response, err
}

func playGap(t *testing.T, g gapScene) {
	t.Helper()
	inGapRun(t, g, func(t *testing.T, r *gapRun) {
		time.Sleep(5 * time.Second)
		if g.loss != notArrived {
			r.install()
		}
		time.Sleep(5 * time.Second)
		if g.loss == dataLost && g.tracker == github {
			r.courier.delay(time.Second) // so no warning shares a second with its cause
		}
		r.playSteps(0)
		r.courier.delay(0)                         // a webhook that arrives after the gap is news
		second := time.Now().Add(75 * time.Second) // by then, triggerd has written its own warnings
		const offset = 500 * time.Millisecond      // from the steps
		cues := []cue{{g.begins + offset, r.beginGap}, {g.begins + g.lasts + offset, r.endGap}}
		for n := range stepsMax - 1 {
			cues = append(cues, cue{time.Duration(n) * stepPause, func() { r.playSteps(n + 1) }})
		}
		slices.SortFunc(cues, func(a, b cue) int { return cmp.Compare(a.at, b.at) })
		for _, c := range cues {
			time.Sleep(time.Until(second.Add(c.at)))
			c.do()
		}
		time.Sleep(answerWithin + 3*time.Minute)
		if g.feed == webhooks { // only the next catch-up finds what has no webhook
			time.Sleep(6 * time.Minute)
		}
		judge := r.faultsOf
		if g.paused != "" {
			judge = r.faultsAfterPause
		}
		for n, item := range r.items {
			for _, fault := range judge(item, g.tales[n]) {
				t.Errorf("%s: %s: %s\n%s", fault, g, g.tales[n], r.timelineOf(item))
			}
		}
	})
}

func (r *gapRun) open() {
	r.began = time.Now()
	r.configureForTales()
	r.items = r.openItems(r.plan.tales)
}

// install starts a server without data. The rules precede the connection, so that they see its import.
func (r *gapRun) install() {
	r.startServer()
	r.createTokens(r.t.Context())
	r.apply(board)
	r.apply(r.rules)
	r.connect()
	r.site.addWebhook = func(string) {} // the tracker keeps its webhook
}

// playSteps plays one step of each tale.
func (r *gapRun) playSteps(n int) {
	for i, item := range r.items {
		if steps := r.plan.tales[i].steps; n < len(steps) {
			item.do(steps[n])
			r.acted[item] = append(r.acted[item], time.Now())
		}
	}
}

func (r *gapRun) beginGap() {
	switch r.plan.loss {
	case notArrived:
	case dataLost:
		r.stopServer()
	case connectionLost:
		r.administer(http.MethodDelete, "hooks/tracker", "")
	case ruleDeleted:
		r.administer(http.MethodDelete, "subscriptions/clear", "")
	case ruleDisabled:
		r.administer(http.MethodPost, "subscriptions/clear/disable", "{}")
	case rulePaused:
		r.administer(http.MethodPost, "subscriptions/clear/pause", "{}")
	case pauseReleased, pauseDiscarded:
		r.administer(http.MethodPost, r.plan.paused+"/pause", "{}")
	}
}

func (r *gapRun) endGap() {
	r.recovered = time.Now()
	switch r.plan.loss {
	case dataLost:
		empty := servertest.New(r.t)
		r.Mem = empty.Mem
		r.Sealer = empty.Sealer
		r.install()
	case notArrived:
		r.install()
	case connectionLost:
		r.connect()
	case ruleDeleted:
		r.apply(r.rules)
	case ruleDisabled:
		r.administer(http.MethodPost, "subscriptions/clear/enable", "{}")
	case rulePaused:
		r.administer(http.MethodPost, "subscriptions/clear/resume", "{}")
	case pauseReleased:
		r.administer(http.MethodPost, r.plan.paused+"/resume", "{}")
	case pauseDiscarded:
		r.discardHeld()
	}
}

func (s *stage) administer(method, path, body string) {
	got := s.Send(s.t, s.tokens[mona], method, "/v1/tenants/acme/"+path, "", body)
	require.Less(s.t, got.Status, 300, "%s: %s", path, got.Body)
}

// faultsOf judges an item by its tale, the tracker and the bot's requests.
func (r *gapRun) faultsOf(item *taleItem, told tale) (faults []string) {
	lostWarning := r.lostSecondWarning(item, told)
	canceled := item.isCanceled()
	switch got := item.read(); {
	case told.isAbandoned() && !got[closed] && !lostWarning:
		faults = append(faults, "an unanswered item is open")
	case !told.isAbandoned() && got[closed]:
		faults = append(faults, "an answered item is closed")
	case !told.isAbandoned() && got["stale"] && !canceled && !r.wasClearedWithoutConnection(item):
		faults = append(faults, "an answered item keeps its warning")
	}
	for _, l := range r.bots.launchesFor(fmt.Sprintf(`/%d"`, item.number())) { // the end of its URL
		if l.at.Before(r.recovered) || r.hasNews(item, l.at) {
			continue
		}
		return append(faults, fmt.Sprintf("old history launched %s at %s", l.trigger, l.at.Sub(r.began)))
	}
	return faults
}

// isCanceled reports whether a status label finishes the item's card, which then has no closing to check. A pull
// request on Gitea keeps that label if it is reopened during a gap.
func (i *taleItem) isCanceled() (applies bool) {
	defer countException("isCanceled", &applies)
	on, ok := i.issue.(*giteaIssue)
	return ok && slices.Contains(on.State(on.t).Labels, "status/Canceled")
}

// wasClearedWithoutConnection reports whether an action removed a card's warning, and no connection could write that.
// The action ran in the gap, or its write was still waiting when the gap began.
func (r *gapRun) wasClearedWithoutConnection(item *taleItem) (applies bool) {
	defer countException("wasClearedWithoutConnection", &applies)
	if r.plan.loss != connectionLost {
		return false
	}
	return slices.ContainsFunc(r.Events(r.t), func(e trigger.Event) bool {
		clears := e.Action != nil && slices.Contains(e.Removed, "stale") && e.After.External.Number == int64(item.number())
		if !clears || !e.At.Before(r.recovered) {
			return false
		}
		inGap := e.At.After(r.recovered.Add(-r.plan.lasts))
		return inGap || slices.ContainsFunc(r.allRows(), func(row trigger.Effect) bool {
			return row.EventSeq == e.Seq && row.Outcome == trigger.OutcomeHookChanged
		})
	})
}

func (r *gapRun) allRows() []trigger.Effect {
	rows, err := r.Mem.EffectList(r.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 1000})
	require.NoError(r.t, err)
	return rows
}

// lostSecondWarning reports whether the action for an answer to the first warning has also cost the item its second.
func (r *gapRun) lostSecondWarning(item *taleItem, told tale) (applies bool) {
	defer countException("lostSecondWarning", &applies)
	withdrawal := slices.IndexFunc(told.steps, func(s step) bool { return s.does == "-stale" })
	if withdrawal < 0 || withdrawal+1 == len(told.steps) || told.steps[withdrawal+1].does != warns {
		return false
	}
	untilResume := r.recovered.Sub(r.acted[item][withdrawal+1])
	resumedBeforePoll := r.plan.loss == rulePaused && r.feed != webhooks && untilResume > 0 && untilResume < virtualBounds(r.scene).lag
	return resumedBeforePoll || r.wasClearedWithoutConnection(item)
}

// hasNews reports whether something can explain a launch after the gap.
func (r *gapRun) hasNews(item *taleItem, launched time.Time) bool {
	const lag = 90 * time.Second
	since := launched.Add(-lag)
	if r.feed == webhooks {
		since = since.Add(-6 * time.Minute)
	}
	switch {
	case r.plan.loss.endsWithImport():
		since = r.recovered.Truncate(time.Second) // as the trackers' times are
	case excepts("followsResume", r.plan.loss == rulePaused && r.recovered.After(since)):
		return true // a held action is applied
	}
	return slices.ContainsFunc(r.acted[item], func(at time.Time) bool { return !at.Before(since) && !at.After(launched) })
}

// timelineOf lists the times of an item's steps, and the events and rows of its card.
func (r *gapRun) timelineOf(item *taleItem) string {
	var out strings.Builder
	for _, at := range r.acted[item] {
		fmt.Fprintf(&out, "step at %s, ", at.Sub(r.began))
	}
	fmt.Fprintln(&out, "the gap ends at", r.recovered.Sub(r.began))
	var cardID string
	for _, e := range r.Events(r.t) {
		if e.After != nil && e.After.External != nil && e.After.External.Number == int64(item.number()) {
			cardID = e.CardID
			fmt.Fprintln(&out, e.At.Sub(r.began), e.Kind, e.Actor.Kind, e.Actor.ID, e.After.ColumnID, e.After.Labels)
		}
	}
	rows := r.allRows()
	for i := range rows {
		if row := &rows[i]; row.CardID == cardID && tracker.NameOf(row.BotID) != "log" {
			fmt.Fprintln(&out, "   ", row.UpdatedAt.Sub(r.began), tracker.NameOf(row.SubscriptionID), row.State, row.Outcome, row.Reason, row.Errors)
		}
	}
	return out.String()
}
