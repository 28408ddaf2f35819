package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// cards makes cards with a label each, c1 first, and has the tail read their
// events against what is subscribed.
func (o *operator) cards(t *testing.T, labels ...string) {
	t.Helper()
	ctx := t.Context()
	relay := &board.Relay{Cards: o.store, Log: o.store, Heads: o.store}
	board := &engine.Board{Cards: o.store, Log: o.store, Clock: o.store, Relay: relay}
	for i, label := range labels {
		id := fmt.Sprint("c", i+1)
		_, err := board.Change(ctx, "acme", id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: id, Labels: []string{label}},
				&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona\x1b[2J"}, ToColumn: "open"}, nil
		})
		require.NoError(t, err)
		_, err = relay.Card(ctx, "acme", id)
		require.NoError(t, err)
	}
	tail := &engine.Tail{Cards: o.store, Log: o.store, Heads: o.store, Config: o.store, Outbox: o.store, Lanes: o.store, Clock: o.store, Epochs: o.store}
	_, err := tail.Drain(ctx, "acme")
	require.NoError(t, err)
}

func newExplainOps(t *testing.T) *operator {
	t.Helper()
	o := newOps(t)
	require.NoError(t, o.store.Subscriptions().Save(t.Context(), &trigger.Subscription{
		TenantID: "acme", ID: "ship~p4q8st", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: fixerID, If: trigger.Conditions{LabelsAll: []string{"ship-it"}}},
	}))
	require.NoError(t, o.store.Subscriptions().Save(t.Context(), &trigger.Subscription{
		TenantID: "acme", ID: greetID, Revision: 2, SubscriptionSpec: trigger.SubscriptionSpec{BotID: fixerID, If: trigger.Conditions{LabelsAll: []string{"hello"}}},
	}))
	o.cards(t, "ship-it", "docs", "ship-it")
	return o
}

// listed returns the items of a list that was printed as JSON.
func listed[T any](t *testing.T, text string) []T {
	t.Helper()
	return parsed[struct{ Items []T }](t, text).Items
}

func parsed[T any](t *testing.T, text string) (v T) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &v))
	return v
}

func TestSubsExplain(t *testing.T) {
	t.Parallel()
	o := newExplainOps(t)
	table := o.ok(t, "triggers", "explain", "--tenant", "acme", "--card", "c1")
	require.Regexp(t, `(?m)^ship +Event 1 \(card.created by mona \[2J\) fired the trigger`, table)
	require.Contains(t, table, "greet", "all subscriptions")
	table = o.ok(t, "triggers", "explain", "--tenant", "acme", "--card", "c2", "--trigger", "ship")
	require.Contains(t, table, "did not fire the trigger")
	require.NotContains(t, table, "greet")
	all := listed[ops.Explanation](t, o.ok(t, "triggers", "explain", "--tenant", "acme", "--card", "c3", "--trigger", "ship", "-o", "json"))
	require.Len(t, all, 1)
	require.Equal(t, ops.AnswerPending, all[0].Answer)
	require.EqualValues(t, 3, all[0].Event.Seq)
	require.Contains(t, o.missing(t, "triggers", "explain", "--tenant", "acme", "--card", "c9", "--trigger", "ship"), "there is no card c9")
	require.Equal(t, table, o.ok(t, "triggers", "explain", "--tenant", "acme", "--card", "b1-2", "--trigger", "ship"), "by the card's name")
	require.Contains(t, o.missing(t, "triggers", "explain", "--tenant", "acme", "--card", "octo/hello#12"), "there is no card octo/hello#12")
	require.Contains(t, o.missing(t, "cards", "show", "--tenant", "acme", "b1-9"), "there is no card b1-9")
	require.Contains(t, o.missing(t, "triggers", "explain", "--tenant", "acme", "--card", "c1", "--trigger", "nobody"), "triggers ls")
	require.NoError(t, o.store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "empty", Name: "empty", Revision: 1}))
	require.JSONEq(t, `{"items":[]}`, o.ok(t, "triggers", "explain", "--tenant", "empty", "--card", "c1", "-o", "json"))
	require.Contains(t, o.missing(t, "triggers", "explain", "--tenant", "nobody", "--card", "c1"), "there is no tenant nobody")
}

func TestSubsDryRun(t *testing.T) {
	t.Parallel()
	o := newExplainOps(t)
	table := o.ok(t, "triggers", "dry-run", "ship", "--tenant", "acme")
	require.Contains(t, table, "2 of 3 events fire it. Nothing was written.")
	require.Regexp(t, `(?s)\n3 .*\n1 `, table, "newest first")
	require.NotContains(t, table, "\x1b")
	require.Regexp(t, `\n\d .* no +it [^…\n]*\n`, table, "the reason is not cut")
	require.Contains(t, o.ok(t, "triggers", "dry-run", "ship", "--tenant", "acme", "-o", "wide"), "It does not fire: wanted ")
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	for name, text := range map[string]string{
		"draft.yaml": "name: draft\nbot: fixer\non: {kinds: [card.created]}\nif:\n  labels_none: [docs]\n",
		"draft.json": `{"name": "draft", "bot": "fixer", "on": {"kinds": ["card.created"]}, "if": {"labels_none": ["docs"]}}`,
	} {
		dry := parsed[ops.DryRun](t, o.ok(t, "triggers", "dry-run", "-f", file(name, text), "--tenant", "acme", "-o", "json"))
		require.Len(t, dry.Verdicts, 3, name)
		require.Equal(t, 2, dry.Fired, name)
	}
	dry := parsed[ops.DryRun](t, o.ok(t, "triggers", "dry-run", "ship", "--tenant", "acme", "--card", "c2", "-o", "json"))
	require.Len(t, dry.Verdicts, 1)
	require.Regexp(t, `\d of \d cards fire it`, o.ok(t, "triggers", "dry-run", "ship", "--tenant", "acme", "--since", "7d"))
	require.Contains(t, o.refused(t, "triggers", "dry-run", "ship", "--tenant", "acme", "--since", "1y"), "--since: must be a positive duration")
	table = o.ok(t, "triggers", "dry-run", "ship", "--tenant", "acme", "--last", "1")
	require.Contains(t, table, "Earlier events: --before 3")
	require.Contains(t, o.ok(t, "triggers", "dry-run", "ship", "--tenant", "acme", "--last", "1", "--before", "2"), "\n1 ")

	require.Contains(t, o.refused(t, "triggers", "dry-run", "-f", filepath.Join(dir, "draft.yaml"), "--tenant", "acme", "--card", "b1-9"), "--card: card not found")
	require.Contains(t, o.missing(t, "triggers", "dry-run", "-f", filepath.Join(dir, "draft.yaml"), "--tenant", "nobody"), "there is no tenant nobody")
	for says, text := range map[string]string{
		"labels_al: unknown field": "name: x\nbot: fixer\nif: {labels_al: [x]}\n",
		"bot: is required":         "name: x\nif: {labels_all: [x]}\n",
		"on, if":                   "name: x\nbot: fixer\n",
		"name: must be a string":   "name: [7]\n",
		"at most 262144 bytes":     "name: " + strings.Repeat("x", input.BodyMaxBytes) + "\n",
		"bad.yaml":                 "name: [\n",
	} {
		require.Contains(t, o.refused(t, "triggers", "dry-run", "-f", file("bad.yaml", text), "--tenant", "acme"), says)
	}
	require.Contains(t, o.missing(t, "triggers", "dry-run", "nobody", "--tenant", "acme"), "triggers ls")
}

func TestSubsLog(t *testing.T) {
	t.Parallel()
	o := newExplainOps(t)
	table := o.ok(t, "triggers", "log", "ship", "--tenant", "acme")
	require.Regexp(t, `(?m)^3/ship +b1-3 +pending `, table)
	require.Less(t, strings.Index(table, "b1-3"), strings.Index(table, "b1-1"), "newest first")
	require.NotContains(t, table, "b1-2")
	entries := listed[ops.LogEntry](t, o.ok(t, "triggers", "log", "ship", "--tenant", "acme", "--limit", "1", "-o", "json"))
	require.Len(t, entries, 1)
	require.EqualValues(t, 3, entries[0].EventSeq)
	more := o.run(t, "triggers", "log", "ship", "--tenant", "acme", "--limit", "1")
	entries = listed[ops.LogEntry](t, o.ok(t, "triggers", "log", "ship", "--tenant", "acme", "--after", cursorIn(t, more.err), "-o", "json"))
	require.Len(t, entries, 1)
	require.EqualValues(t, 1, entries[0].EventSeq)
	require.JSONEq(t, `{"items":[]}`, o.ok(t, "triggers", "log", "greet", "--tenant", "acme", "-o", "json"))
	require.Contains(t, o.missing(t, "triggers", "log", "nobody", "--tenant", "acme"), "triggers ls")
	// More than a page of the engine's.
	for i := range 150 {
		o.rows(t, 1000+i, 1, trigger.StateHeld)
	}
	_, err := o.store.SeqAllocate(t.Context(), "acme", 2000, false)
	require.NoError(t, err)
	require.Len(t, listed[ops.LogEntry](t, o.ok(t, "triggers", "log", "greet", "--tenant", "acme", "--limit", "120", "-o", "json")), 120)
	require.Len(t, listed[ops.LogEntry](t, o.ok(t, "triggers", "log", "greet", "--tenant", "acme", "--limit", "1000", "-o", "json")), 150)
}
