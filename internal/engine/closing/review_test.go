package closing

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// scene is an issue that maria has labeled stale, and on which eve has commented an hour later.
type scene struct {
	card            tracker.Card
	closer, clearer trigger.Subscription
	addition        Addition
	entry           Entry
}

func newScene() *scene {
	warnedAt := time.Date(2027, time.March, 1, 9, 0, 0, 0, time.UTC)
	s := &scene{addition: Addition{Entry: tracker.Entry{At: warnedAt, Seq: 5}, By: "maria"}}
	s.card = tracker.Card{ID: "1", Labels: []string{"Stale", "bug"}, OpenedBy: "eve"}
	s.card.Labelings = []tracker.Labeling{{Label: "stale", Rev: 1, At: warnedAt.Add(2 * time.Hour)}}
	s.card.Upstream.Facts = map[string]tracker.Fact{"label/1": {Value: "Stale"}, "label/2": {Value: "bug"}}
	s.closer.Idle = "7d"
	s.closer.If.LabelsAll = []string{"stale", "bug"}
	s.clearer.On.Kinds = []tracker.Kind{tracker.KindActivity}
	s.clearer.Do = &trigger.CardAction{RemoveLabels: []string{"stale"}}
	s.entry = Entry{
		Entry:   tracker.Entry{At: warnedAt.Add(time.Hour)},
		Actor:   tracker.Actor{Kind: tracker.ActorHuman, ID: "eve"},
		Account: tracker.Account{Login: "eve", Presumed: tracker.Outsider},
		Events:  []tracker.BoardEvent{{Kind: tracker.KindCommented, Comment: &tracker.CommentText{Text: "/remove stale"}}},
	}
	return s
}

func (s *scene) verdict(t *testing.T) string {
	t.Helper()
	r := Review{Closer: match.Stored(&s.closer)}
	r.FindWarnings(trigger.Event{}, &s.card, []trigger.Subscription{s.clearer}, match.Stored)
	h := &History{Entries: []Entry{s.entry}, Additions: map[string]Addition{"stale": s.addition}}
	answers, err := r.Answers(t.Context(), &s.card, h, nil)
	require.NoError(t, err)
	switch {
	case len(answers) == 0:
		return "closes"
	case answers[0].Held:
		return "waits"
	}
	return "clears " + answers[0].Label
}

func TestW33_WhatAnswersAWarning(t *testing.T) {
	t.Parallel()
	labeled := []tracker.BoardEvent{{Kind: tracker.KindLabeled, Added: []string{"bug"}}}
	for name, c := range map[string]struct {
		change func(*scene)
		want   string
	}{
		"a comment":                 {func(*scene) {}, "clears Stale"},
		"a disabled trigger":        {func(s *scene) { s.clearer.Disabled = true }, "closes"},
		"a paused trigger":          {func(s *scene) { s.clearer.Paused = true }, "waits"},
		"a trigger with approve":    {func(s *scene) { s.clearer.Approve = true }, "waits"},
		"an ignored outsider":       {func(s *scene) { s.clearer.Outsiders = trigger.OutsidersIgnore }, "closes"},
		"a held outsider":           {func(s *scene) { s.clearer.Outsiders = trigger.OutsidersHold }, "waits"},
		"only the author":           {func(s *scene) { s.clearer.When = "actor.login == card.author" }, "clears Stale"},
		"only trusted people":       {func(s *scene) { s.clearer.When = "actor.trusted" }, "closes"},
		"a label that is optional":  {func(s *scene) { s.closer.If.LabelsAll = []string{"bug"} }, "closes"},
		"a label only on the board": {func(s *scene) { s.card.Upstream.Facts = nil }, "closes"},
		"earlier in the second":     {func(s *scene) { s.entry.Entry = tracker.Entry{At: s.addition.At, Seq: 4} }, "closes"},
		"in doubt":                  {func(s *scene) { s.entry.At = s.addition.At }, "clears Stale"},
		"a computed label":          {func(s *scene) { s.clearer.Do.RemoveLabels = []string{`${"sta" + "le"}`} }, "clears Stale"},
		"another computed label":    {func(s *scene) { s.clearer.Do.RemoveLabels = []string{"${actor.login}"} }, "closes"},
		"a label without an addition": {func(s *scene) {
			s.entry.At = s.addition.At.Add(-time.Hour)
			s.clearer.Do.RemoveLabels = []string{"stale", "bug"}
		}, "clears bug"},
		"either of two labels": {func(s *scene) {
			s.closer.If.LabelsAll = nil
			s.closer.When = `"Stale" in card.labels || "bug" in card.labels`
			s.clearer.Do.RemoveLabels = []string{"stale", "bug"}
		}, "clears Stale"},
		"the warning's own edit": {func(s *scene) {
			s.entry.Actor.ID = "maria"
			s.entry.At = s.addition.At.Add(5 * time.Second)
			s.entry.Events = labeled
		}, "closes"},
		"a state trigger": {func(s *scene) {
			s.clearer.On.Kinds = nil
			s.clearer.If.LabelsAll = []string{"stale", "bug"}
			s.entry.Events = labeled
		}, "clears Stale"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newScene()
			c.change(s)
			require.Equal(t, c.want, s.verdict(t))
		})
	}
}

func TestTheClosingConnectionServesTheRepository(t *testing.T) {
	t.Parallel()
	card := &tracker.Card{External: &tracker.External{Provider: "gitea", Repo: "octo/b", URL: "https://git.example/octo/b/issues/1"}}
	hookFor := func(repo string, token trigger.Sealed) trigger.Hook {
		hook := trigger.Hook{ID: repo, HookSpec: trigger.HookSpec{Provider: "gitea", Server: "https://git.example", Repositories: []string{repo}}}
		*hook.TokenField() = token
		return hook
	}
	require.Equal(t, "octo/b", Hook([]trigger.Hook{hookFor("octo/a", "x"), hookFor("octo/b", "x")}, card).ID)
	require.Nil(t, Hook([]trigger.Hook{hookFor("octo/a", "x"), hookFor("octo/b", "")}, card))
}

func TestW33_AnEntryExplainsALateUpdate(t *testing.T) {
	t.Parallel()
	labeledAt := newScene().addition.At
	h := History{Times: []time.Time{labeledAt}}
	for lag, want := range map[int]bool{-61: false, -28: true, 3: true, 28: true, 61: false} {
		require.Equal(t, want, h.Explains(labeledAt.Add(time.Duration(lag)*time.Second)), "%d seconds", lag)
	}
}
