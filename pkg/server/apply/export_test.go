package apply

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// oddTexts are texts that YAML takes for something else, or writes in a way of
// its own.
var oddTexts = []string{
	"on", "yes", "12", "1e3", "~", "null", "true", "2026-11-30", " a ", "a: b", "- a", "# a", "*a", "&a", "!!a", "'", `"`, "a\nb\n", "\n a\n",
	"a\tb", "\x01", "\u0085", "\u2028", "\ufeff", "%", "@", "`", "{", "[", "ä", "🚀", "a #b", "|", ">", "?", ":", "---", "...", "<<", "=", "",
}

// oddities saves things that people may well have, with odd texts in them.
func (b *bundle) oddities(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	bots, err := b.Bots().List(ctx, "acme")
	require.NoError(t, err)
	boards, err := b.Boards().List(ctx, "acme")
	require.NoError(t, err)
	args := make(map[string]string)
	for i, text := range oddTexts {
		args[fmt.Sprintf("a%d", i)] = text
	}
	none := 0
	var names []string
	for _, text := range oddTexts {
		if tracker.Fold(text) != "" && !strings.ContainsFunc(text, unicode.IsControl) {
			names = append(names, text)
		}
	}
	logins := slices.DeleteFunc(slices.Clone(names), func(s string) bool { return s == "~" })
	for i, s := range []trigger.Subscription{
		{SubscriptionSpec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated}}, Args: args, MaxPerMinute: &none, Rank: -7}},
		{SubscriptionSpec: trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAny: names, LabelsNone: names, Assignees: names}}},
		{SubscriptionSpec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindLabeled}, Sources: []trigger.Source{trigger.SourceBoard}, Actors: append([]string{bots[0].ID}, logins...)}}},
		{SubscriptionSpec: trigger.SubscriptionSpec{When: "card.title != \"\" &&\n  !(\"wip\" in card.labels)\n"}},
		{SubscriptionSpec: trigger.SubscriptionSpec{On: trigger.EventFilter{BoardID: boards[0].ID, To: "done"}, Mode: trigger.ModePromote, ToColumn: "open"}, Paused: true, PausedBy: "x"},
		{SubscriptionSpec: trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"x"}}, Consume: []string{"X"}}, Failing: "when: no", FailingSince: time.Now()},
	} {
		s.TenantID, s.ID, s.BotID, s.Revision = "acme", []string{"on", "12", "actors", "when", "promote", "failing"}[i], bots[0].ID, 1
		require.NoError(t, match.Validate(&s), s.Name())
		require.NoError(t, b.Subscriptions().Save(ctx, &s))
	}
	require.NoError(t, b.Boards().Save(ctx, &tracker.Board{TenantID: "acme", ID: "roadmap-1", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "next", Name: "# Next"}, {ID: "12", Name: "12"}}}}))
	require.NoError(t, b.Projections().Save(ctx, &trigger.Projection{
		TenantID: "acme", ID: "p-1", Revision: 1, ProjectionSpec: trigger.ProjectionSpec{
			FromBoardID: boards[0].ID, ToBoardID: "roadmap-1", Columns: map[string]string{"open": "12"},
		},
	}))
	bot := bots[0]
	bot.ID, bot.Replay, bot.URL, bot.Revision = "second~222222", trigger.ReplayUnsafe, "http://127.0.0.1:9000/launch?token=hunter2", 1
	require.NoError(t, b.Bots().Save(ctx, &bot))
}

func (b *bundle) export(t *testing.T) *Exported {
	t.Helper()
	x, err := Export(t.Context(), "acme", b.Store)
	require.NoError(t, err)
	for _, s := range []string{"hunter2", botSecret, hookSecret, "whsec"} {
		require.NotContains(t, x.File, s)
	}
	return x
}

// Applied where it comes from, an export changes nothing, whatever the secrets
// are of whoever applies it.
func TestExportIsAFixpoint(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, fullFile)
	b.oddities(t)
	x := b.export(t)
	require.Empty(t, x.LeftOut, x.File)
	require.Equal(t, []string{"ACME_BOT_IMPLEMENTER_SECRET", "ACME_BOT_SECOND_SECRET", "ACME_HOOK_GITHUB_SECRET"}, x.Secrets)
	require.Contains(t, x.File, "# yaml-language-server: $schema=")
	require.Contains(t, x.File, "        on: {", "as people write it")
	require.Contains(t, x.File, "/***")
	clear(b.env)
	clear(b.files)
	require.False(t, b.mustApply(t, x.File).Changed(), x.File)
	b.env["ACME_BOT_IMPLEMENTER_SECRET"] = "another-one-4711-of-this-bot"
	r := b.mustApply(t, x.File)
	require.False(t, r.Changed())
	require.Len(t, r.Changes, 15)
	require.Equal(t, x.File, b.export(t).File)
}

// Applied to an empty store, with the secrets, the same things come to be.
func TestExportMakesTheSame(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, fullFile)
	b.oddities(t)
	x := b.export(t)
	text := strings.Replace(x.File, "9000/***", "9000/launch?token=hunter2", 1)

	other := setup(t)
	_, err := other.apply(t, text)
	require.ErrorContains(t, err, "is not set")
	clear(other.files)
	other.env = map[string]string{"ACME_BOT_IMPLEMENTER_SECRET": botSecret, "ACME_BOT_SECOND_SECRET": botSecret, "ACME_HOOK_GITHUB_SECRET": hookSecret}
	other.mustApply(t, text)
	require.Equal(t, x.File, other.export(t).File)
	for _, name := range []string{"on", "12", "actors", "when", "promote", "failing", "implement", "celebrate"} {
		was, is := b.subscription(t, name), other.subscription(t, name)
		was.On.BoardID, is.On.BoardID = "", "" // other ids
		was.On.Actors, is.On.Actors = slices.DeleteFunc(was.On.Actors, isID), slices.DeleteFunc(is.On.Actors, isID)
		require.Equal(t, was.Args, is.Args, name)
		require.Equal(t, was.If, is.If, name)
		require.Equal(t, was.On, is.On, name)
		require.Equal(t, was.When, is.When, name)
		require.Equal(t, was.MaxPerMinute, is.MaxPerMinute, name)
		require.Equal(t, was.Disabled, is.Disabled, name)
	}
	bots, err := other.Bots().List(t.Context(), "acme")
	require.NoError(t, err)
	for _, bot := range bots {
		opened, err := other.sealer.Open(trigger.BotOwner("acme", bot.ID), bot.Secret)
		require.NoError(t, err)
		require.Equal(t, botSecret, string(opened))
	}
}

func isID(s string) bool { return tracker.NameOf(s) != s }

// What can't be applied is left out, and said; the rest stays a fixpoint.
func TestExportLeavesOut(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, fullFile)
	b.oddities(t)
	ctx := t.Context()
	bots, err := b.Bots().List(ctx, "acme")
	require.NoError(t, err)
	cond := trigger.Conditions{LabelsAll: []string{"x"}}
	for _, s := range []trigger.Subscription{
		{ID: "x1", SubscriptionSpec: trigger.SubscriptionSpec{BotID: "gone", If: cond}},
		{ID: "x2", SubscriptionSpec: trigger.SubscriptionSpec{BotID: bots[0].ID, On: trigger.EventFilter{BoardID: "gone", To: "done"}}},
		{ID: "x3", SubscriptionSpec: trigger.SubscriptionSpec{BotID: bots[0].ID, If: cond}, Requires: []string{"telepathy"}},
	} {
		s.TenantID, s.Revision = "acme", 1
		require.NoError(t, b.Subscriptions().Save(ctx, &s))
	}
	x := b.export(t)
	require.Equal(t, []LeftOut{
		{"subscription", "x1", "refers to something deleted: bot"},
		{"subscription", "x2", "refers to something deleted: on.board"},
		{"subscription", "x3", "requires a newer version: telepathy"},
	}, x.LeftOut)
	require.Contains(t, x.File, "# omitted: subscription x2: refers to something deleted: on.board\n")
	require.False(t, b.mustApply(t, x.File).Changed(), x.File)
}

func TestExportOfNobody(t *testing.T) {
	t.Parallel()
	b := setup(t)
	_, err := Export(t.Context(), "acme", b.Store)
	require.ErrorIs(t, err, tracker.ErrNotFound)
	require.NoError(t, b.Tenants().Save(t.Context(), &trigger.Tenant{ID: "acme", Name: "acme", Revision: 1}))
	x := b.export(t)
	require.Contains(t, x.File, "tenants:\n  - id: acme\n")
	require.False(t, b.mustApply(t, x.File).Changed())
}

// A file that is too large is refused, and nothing loops for ever.
func TestExportOmitsEmptyReferences(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.env["SECRET"] = "the-secret-of-this-hook-4711"
	b.mustApply(t, `tenants:
  - id: acme
    boards: [{name: work, columns: [{id: todo}, {id: done}]}]
    hooks: [{name: ci, provider: webhook, secret: {env: SECRET}, event: {kind: ci.failed}}]
    subscriptions: [{name: red, on: {kinds: [ci.failed]}, do: {create: {board: work, title: Red}}}]
`)
	file := b.export(t).File
	require.NotContains(t, file, `""`)
	require.False(t, b.mustApply(t, file).Changed(), file)
}

func TestExportTooLarge(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, fullFile)
	bots, err := b.Bots().List(t.Context(), "acme")
	require.NoError(t, err)
	args := make(map[string]string)
	for i := range 50 {
		args[fmt.Sprint("a", i)] = strings.Repeat("x", 4096)
	}
	for i := range 6 {
		require.NoError(t, b.Subscriptions().Save(t.Context(), &trigger.Subscription{
			TenantID: "acme", ID: fmt.Sprint("s", i), Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: bots[0].ID, Args: args, If: trigger.Conditions{LabelsAll: []string{"x"}}},
		}))
	}
	_, err = Export(t.Context(), "acme", b.Store)
	var refused *trigger.RefusedError
	require.ErrorAs(t, err, &refused)
	require.Contains(t, refused.Why, "bytes")
}

// Tenants that shared a variable would share a secret, and each could then sign the other's launches.
func TestExportGivesEachTenantItsOwnVariables(t *testing.T) {
	t.Parallel()
	b := setup(t)
	owners := make(map[string]string)
	for _, id := range []string{"a-b", "a_b", "A-b", "A-B", "A_B"} {
		b.mustApply(t, `{tenants: [{id: `+id+`, bots: [{name: app, url: "https://app.example/", secret: {env: IMPLEMENTER_SECRET}}]}]}`)
		x, err := Export(t.Context(), id, b.Store)
		require.NoError(t, err)
		require.Len(t, x.Secrets, 1)
		variable := x.Secrets[0]
		require.Regexp(t, `^A_B_([0-9A-F]{8}_)?BOT_APP_SECRET$`, variable)
		require.NotContains(t, owners, variable, id)
		owners[variable] = id
	}
	require.Equal(t, "a-b", owners["A_B_BOT_APP_SECRET"], "an id that every release accepts keeps its variables")
}
