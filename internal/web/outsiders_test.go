package web

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW15_TheCardSaysWhyAndReleases(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	editorPage := s.as(t, trigger.RoleEditor)
	sentence := []string{"shaped", "is", "event", "is", "if.labels_all", "agent", "bot", servertest.BotID, "name", "ship"}
	editorPage.post(t, "/w/acme/triggers/new", sentence...)
	eve := tracker.Account{Login: "eve", Repo: "octo/hello", Presumed: tracker.Outsider}
	change := func(f tracker.Changer) {
		_, err := s.engine.Board.ChangeMany(t.Context(), "acme", []string{"c1"}, f)
		require.NoError(t, err)
	}
	change(func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card := &tracker.Card{BoardID: "issues", ColumnID: "todo", Title: "A form", Labels: []string{"agent"}, Author: eve}
		return card, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "eve"}, Account: eve}, nil
	})
	held := servertest.Recv(t, s.Settled)
	require.Equal(t, trigger.ReasonOutsider, held.Reason)
	require.Contains(t, editorPage.get(t, "/w/acme/boards/issues").Body, "an outsider fired the trigger")
	require.Contains(t, editorPage.get(t, "/w/acme/attention").Body, "implementer is held: an outsider fired the trigger")
	require.Contains(t, editorPage.post(t, withForecast("/w/acme/triggers/new/preview"), sentence...).Body, "An outsider did this or wrote the card: hold the launch")
	page := editorPage.get(t, "/w/acme/cards/c1")
	require.Contains(t, page.Body, "an outsider fired the trigger")
	require.Equal(t, 1, strings.Count(page.Body, `name="card_rev" value="1"`), "only beside the text that it approves")

	change(func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Body = "second text\n\n[//]: # (not <b>rendered</b>)"
		card.AuthorEdit = tracker.TextEdit{Rev: card.Rev + 1, At: now}
		return card, nil, nil
	})
	release := "/w/acme/runs/1,ship/release"
	editorPage.post(t, release, "card_rev", page.hidden(t, "card_rev"))
	for held.Reason != trigger.ReasonOutsiderEdit {
		held = servertest.Recv(t, s.Settled)
		require.Empty(t, s.Launched, "the page showed the first text")
	}
	page = editorPage.get(t, "/w/acme/cards/c1")
	require.Contains(t, page.Body, "an outsider edited the title or body")
	require.Contains(t, page.Body, "[//]: # (not &lt;b&gt;rendered&lt;/b&gt;)", "the bot gets what Markdown hides")
	editorPage.post(t, release, "card_rev", page.hidden(t, "card_rev"))
	require.Contains(t, servertest.Recv(t, s.Launched).Body, "second text")
}

func TestTheBuilderWritesOnlyChosenOutsiders(t *testing.T) {
	t.Parallel()
	s := setup(t)
	editorPage := s.as(t, trigger.RoleEditor)
	require.NoError(t, s.Mem.Bots().Save(t.Context(), &trigger.Bot{TenantID: "acme", ID: "slack", Revision: 1, BotSpec: trigger.BotSpec{Kind: trigger.BotSlack}}))
	stored := func(name string) trigger.Outsiders {
		sub, err := s.Mem.Subscriptions().Get(t.Context(), "acme", name)
		require.NoError(t, err)
		return sub.Outsiders
	}
	for name, c := range map[string]struct{ bot, choice string }{
		"agent":   {servertest.BotID, ""},
		"message": {"slack", ""},
		"chosen":  {servertest.BotID, "ignore"},
	} {
		editorPage.post(t, "/w/acme/triggers/new", "bot", c.bot, "outsiders", c.choice, "shaped", "created", "event", "created", "name", name)
		require.EqualValues(t, c.choice, stored(name))
	}

	s.Subscribe(t)
	page := editorPage.get(t, "/w/acme/triggers/greet")
	saved := editorPage.post(t, "/w/acme/triggers/greet", "shaped", "created", "event", "created", "outsiders", "", "base", page.hidden(t, "base"), "etag", page.hidden(t, "etag"))
	require.Contains(t, saved.Body, "Saved greet.")
	require.Empty(t, stored("greet"), "saving a trigger does not change what it does")
}
