package scenarios_test

import (
	"cmp"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

var (
	maintainer = provider.Person{ID: "1", Login: "mona"}
	reporter   = provider.Person{ID: "2", Login: "rita", Presumed: tracker.Outsider}
)

// policyWorld has the card of one issue, whose reports a test delivers in any order. Nothing runs until the test says so.
type policyWorld struct {
	*enginetest.Replica
	t       *testing.T
	cards   *inbound.Cards
	mapping mirror.Mapping
	issue   provider.Issue
	history []provider.Action
	seq     int64
}

type policyStories map[string]func(*testing.T, *policyWorld)

func (stories policyStories) play(t *testing.T) {
	t.Helper()
	for name, story := range stories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { story(t, newPolicyWorld(t)) })
		})
	}
}

func newPolicyWorld(t *testing.T) *policyWorld {
	t.Helper()
	w := &policyWorld{Replica: enginetest.NewReplica(boardmem.New(), "r1", enginetest.AcceptsAll), t: t}
	w.cards = &inbound.Cards{Store: w.Store, Board: w.Board}
	w.mapping = mirror.Mapping{HookID: "hook", BoardID: "work", OpenColumn: "todo", ClosedColumn: "done"}
	w.Bot(t, enginetest.Tenant, "bot")
	columns := []tracker.Column{{ID: "todo"}, {ID: "doing"}, {ID: "done", Terminal: true}}
	require.NoError(t, w.Store.Boards().Save(t.Context(), &tracker.Board{TenantID: enginetest.Tenant, ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: columns}}))
	w.issue = provider.Issue{
		External: tracker.External{Provider: "gitea", Repo: "octo/hello", Number: 1, ID: "1"}, Title: "Crash", Author: reporter,
		Labels: []provider.Named{{ID: "bug", Name: "bug"}}, CreatedAt: w.Store.Now(),
	}
	w.change(reporter, provider.Opened, "")()
	w.run(time.Hour)
	return w
}

// rule saves a trigger. Without an action, it launches a bot.
func (w *policyWorld) rule(name string, spec trigger.SubscriptionSpec) {
	w.t.Helper()
	w.Drain(w.t, enginetest.Tenant)
	s := &trigger.Subscription{TenantID: enginetest.Tenant, ID: name, SubscriptionSpec: spec}
	s.On.BoardID = "work"
	if s.Do == nil {
		s.BotID = "bot"
	}
	s.Edited(w.Store.Now())
	require.NoError(w.t, match.Validate(s))
	require.NoError(w.t, w.Store.Subscriptions().Save(w.t.Context(), s))
}

// change changes the issue now, and returns the function that delivers its webhook.
func (w *policyWorld) change(by provider.Person, kind provider.Kind, label string) (deliver func()) {
	value := provider.Named{ID: label, Name: label}
	w.issue.Labels = slices.DeleteFunc(slices.Clone(w.issue.Labels), func(l provider.Named) bool { return l == value })
	if kind == provider.Labeled {
		w.issue.Labels = append(w.issue.Labels, value)
	}
	w.issue.Closed = kind == provider.Closed || (w.issue.Closed && kind != provider.Reopened)
	w.issue.UpdatedAt = w.Store.Now().Truncate(time.Second)
	w.seq++
	w.history = append(w.history, provider.Action{Kind: kind, Value: value, By: by, At: w.issue.UpdatedAt, Seq: w.seq})
	change := &mirror.Change{Issue: w.issue, Action: kind, Sender: by, Value: value, ID: strconv.FormatInt(w.seq, 10), Seq: w.seq}
	return func() { w.apply(change) }
}

func (w *policyWorld) apply(change *mirror.Change) {
	w.t.Helper()
	_, err := w.cards.Apply(w.t.Context(), enginetest.Tenant, "c1", w.mapping, change)
	require.NoError(w.t, err)
	_, err = w.Board.Relay.Card(w.t.Context(), enginetest.Tenant, "c1")
	require.NoError(w.t, err)
}

// write returns a comment that is written now.
func (w *policyWorld) write(by provider.Person) (c inbound.Comment) {
	w.seq++
	c.Seq = w.seq
	c.Mapping = w.mapping
	c.Comment = tracker.Comment{
		ID: uuid.NewString(), Body: "Any news?", URL: "https://git.example.com/octo/hello/issues/1", At: w.Store.Now().Truncate(time.Second),
		Actor: by.Actor("hook"), Account: by.Account("hook", "octo/hello"),
	}
	return c
}

func (w *policyWorld) deliver(c inbound.Comment) {
	w.t.Helper()
	_, err := c.AddTo(w.t.Context(), w.cards, w.card())
	require.NoError(w.t, err)
}

// edit changes the card in triggerd.
func (w *policyWorld) edit(by tracker.Actor, e tracker.Edit) {
	w.Change(w.t, enginetest.Tenant, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := e.Apply(card)
		event.Actor = by
		return card, event, err
	})
}

func (w *policyWorld) card() *tracker.Card {
	w.t.Helper()
	card, err := w.Board.CardGet(w.t.Context(), enginetest.Tenant, "c1")
	require.NoError(w.t, err)
	return card
}

// run lets the engine work for a virtual time.
func (w *policyWorld) run(d time.Duration) {
	stop := w.StartCore(w.t)
	time.Sleep(min(d, time.Minute))
	stop()
	time.Sleep(d - time.Minute)
}

// ends runs the engine, and checks all rows, each as its trigger and its outcome, reason or state.
func (w *policyWorld) ends(want ...string) {
	w.t.Helper()
	w.run(time.Minute)
	var got []string
	for _, row := range w.Rows(w.t, enginetest.Tenant) {
		got = append(got, row.SubscriptionID+" "+cmp.Or(string(row.Outcome), string(row.Reason), string(row.State)))
	}
	require.Equal(w.t, want, got)
}

func onKind(kind tracker.Kind) trigger.EventFilter {
	return trigger.EventFilter{Kinds: []tracker.Kind{kind}}
}

func having(labels ...string) trigger.Conditions { return trigger.Conditions{LabelsAll: labels} }
