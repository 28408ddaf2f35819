package providertest

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// proposal is a new pull request into main, with one added line in each path. branch is optional. The author is
// writer, or an outsider with a fork.
type proposal struct {
	body, branch    string
	paths           []string
	draft, outsider bool
}

// proposedPull is a pull request whose author pushes, drafts, retargets, closes and reopens. Another trusted person
// does the rest. A change returns once the courier has its webhooks.
type proposedPull struct {
	number int64
	// push adds a commit after which the pull request changes exactly these paths.
	push      func(paths ...string)
	setDraft  func(draft bool)
	retarget  func(newBranch string)
	setClosed func(closed bool)
	// review has an inline comment. outsiderApproves needs a pull request of writer.
	review           func(tracker.Verdict)
	outsiderApproves func()
	// approve is a review without an inline comment.
	approve func()
	// reply is an inline comment by the author.
	reply   func()
	merge   func()
	label   func(name string)
	comment func(text string)
	labels  func() []string
}

func giteaProposer(t *testing.T, repo *giteatest.Repo) func(proposal) *proposedPull {
	t.Helper()
	titles := map[bool]string{false: "A change", true: "WIP: A change"}
	states := map[bool]string{false: "open", true: "closed"}
	verdicts := map[tracker.Verdict]string{
		tracker.VerdictApproved: giteatest.Approved, tracker.VerdictChangesRequested: giteatest.RequestChanges, tracker.VerdictCommented: giteatest.Commented,
	}
	return func(in proposal) *proposedPull {
		by := writer
		if in.outsider {
			by = giteatest.Outsider
		}
		p := repo.Propose(t, giteatest.Proposal{By: by, Title: titles[in.draft], Body: in.body, Branch: in.branch, Paths: in.paths})
		return &proposedPull{
			number:           p.Number,
			push:             func(paths ...string) { p.Push(t, paths...) },
			setDraft:         func(draft bool) { p.Edit(t, by, giteatest.Object{"title": titles[draft]}) },
			retarget:         func(base string) { p.Retarget(t, base) },
			setClosed:        func(closed bool) { p.Edit(t, by, giteatest.Object{"state": states[closed]}) },
			review:           func(v tracker.Verdict) { p.Review(t, giteatest.Owner, verdicts[v], "Read.", "Here.") },
			outsiderApproves: func() { p.Review(t, giteatest.Outsider, giteatest.Approved, "Fine.") },
			approve:          func() { p.Review(t, giteatest.Owner, giteatest.Approved, "Fine.") },
			reply:            func() { p.Review(t, by, giteatest.Commented, "", "Why?") },
			merge:            func() { p.Merge(t, giteatest.Owner) },
			label:            func(name string) { p.Label(t, giteatest.Owner, name) },
			comment:          func(text string) { p.Comment(t, giteatest.Owner, text) },
			labels:           func() []string { return p.State(t).Labels },
		}
	}
}

// pullWorld has a connection that creates cards for pull requests. A test has to call begin.
type pullWorld struct {
	*virtualWorld
	begin func()
	// pause is enough for triggerd to learn of a change.
	pause time.Duration
	// fileReadings counts the first pages of changed files that triggerd has received.
	fileReadings, requests atomic.Int64
	filesFail              atomic.Bool
}

// pullForges names the stand-ins that have propose.
var pullForges = []string{"gitea", "github"}

// onEachForge runs a test on each of those. By default it uses both feeds.
func onEachForge(t *testing.T, test func(*pullWorld), feeds ...feed) {
	t.Helper()
	if len(feeds) == 0 {
		feeds = []feed{byPolls, byWebhooks}
	}
	for _, name := range pullForges {
		for _, f := range feeds {
			t.Run(name+" by "+string(f), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) { test(newPullWorld(t, name, f)) })
			})
		}
	}
}

func newPullWorld(t *testing.T, forge string, f feed) *pullWorld {
	t.Helper()
	return pullWorldOf(newVirtualWorld(t, standIns[forge], f))
}

func pullWorldOf(v *virtualWorld) *pullWorld {
	w := &pullWorld{virtualWorld: v, pause: soon}
	w.Spec.PullRequests = true
	w.begin = w.connect
	w.transport = w.counting(w.transport)
	return w
}

func (w *pullWorld) counting(next http.RoundTripper) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		w.requests.Add(1)
		if strings.HasSuffix(r.URL.Path, "/files") && cmp.Or(r.URL.Query().Get("page"), "1") == "1" {
			if w.filesFail.Load() {
				return emptyResponse(r, http.StatusBadGateway), nil
			}
			w.fileReadings.Add(1)
		}
		return next.RoundTrip(r)
	})
}

func (w *pullWorld) rest() { time.Sleep(w.pause) }

// on saves a trigger that launches for everybody's pull requests.
func (w *pullWorld) on(name, when string, kinds ...tracker.Kind) {
	on := trigger.EventFilter{BoardID: boardID, Cards: trigger.CardsPullRequests, Kinds: kinds}
	w.subscribe(name, trigger.SubscriptionSpec{BotID: servertest.BotID, On: on, When: when, Outsiders: trigger.OutsidersAllow})
}

// labelByPath saves the two triggers that keep a label on the pull requests that change a directory of its name.
func (w *pullWorld) labelByPath(label string) {
	spec := trigger.SubscriptionSpec{
		On:   trigger.EventFilter{BoardID: boardID, Cards: trigger.CardsPullRequests, Kinds: []tracker.Kind{tracker.KindPushed}},
		When: changesDirectory(label), Do: &trigger.CardAction{AddLabels: []string{label}}, Outsiders: trigger.OutsidersAllow,
	}
	w.subscribe("add-"+label, spec)
	spec.When = "!" + spec.When
	spec.Do = &trigger.CardAction{RemoveLabels: []string{label}}
	w.subscribe("remove-"+label, spec)
}

func changesDirectory(name string) string {
	return `card.pull_request.files.exists(f, glob(f, "` + name + `/**"))`
}

// cardOf returns the whole card of a pull request; an empty one if it has none.
func (w *pullWorld) cardOf(p *proposedPull) *tracker.Card {
	w.t.Helper()
	named, err := w.Mem.CardList(w.t.Context(), tracker.CardListParams{TenantID: tenantID, BoardID: boardID, Limit: 100})
	require.NoError(w.t, err)
	at := slices.IndexFunc(named.Cards, func(c tracker.Card) bool { return c.External.Number == p.number })
	if at < 0 {
		return &tracker.Card{}
	}
	card, err := tracker.CardGet(w.t.Context(), w.Mem, tenantID, named.Cards[at].ID)
	require.NoError(w.t, err)
	return card
}

// firings returns the trigger of each row, in the order of their events. That of an own event has its result.
func (w *pullWorld) firings() (names []string) {
	w.t.Helper()
	rows, err := w.Mem.EffectList(w.t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 1000})
	require.NoError(w.t, err)
	for i := range rows {
		switch row := &rows[i]; {
		case row.SubscriptionID == "":
		case row.Event.OwnPull:
			names = append(names, row.SubscriptionID+": "+row.Event.Notice.Result)
		default:
			names = append(names, row.SubscriptionID)
		}
	}
	return names
}

// reaches rests until a list has exactly some entries.
func (w *pullWorld) reaches(list func() []string, want ...string) {
	w.t.Helper()
	w.rest()
	for deadline := time.Now().Add(soon); time.Now().Before(deadline); time.Sleep(time.Second) {
		if assert.ObjectsAreEqual(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(list()))) {
			return
		}
	}
	require.ElementsMatch(w.t, want, list(), "%s\n%s", w.follow().Problem, w.Logs)
}

// fires checks which rows a change adds.
func (w *pullWorld) fires(change func(), want ...string) {
	w.t.Helper()
	before := w.firings()
	change()
	w.reaches(w.firings, append(before, want...)...)
}
