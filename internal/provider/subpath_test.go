package provider_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

type foundCards []tracker.Card

func (f foundCards) CardsNamed(context.Context, string, []tracker.CardName) ([]tracker.Card, error) {
	return slices.Clone(f), nil
}

func TestServersOfOneHostShareNoCard(t *testing.T) {
	t.Parallel()
	var hooks []*trigger.Hook
	var cards foundCards
	var ids, urls, owners []string
	for _, server := range []string{"https://example.com", "https://example.com/git", "https://example.com/Tools/git"} {
		hook := &trigger.Hook{HookSpec: trigger.HookSpec{Provider: "gitea", Server: server}}
		issue := &tracker.External{Repo: "octo/hello", Number: 1, URL: server + "/octo/hello/issues/1"}
		id := provider.CardID(hook, "1")
		require.NotContains(t, ids, id)
		require.NotContains(t, owners, hook.Owner(), "an older replica, which ignores the sub-path, must not open the secrets")
		hooks = append(hooks, hook)
		cards = append(cards, tracker.Card{ID: id, External: issue})
		ids = append(ids, id)
		urls = append(urls, issue.URL)
		owners = append(owners, hook.Owner())
	}
	named, err := tracker.CardIDs(t.Context(), cards, "acme", "card", urls)
	require.NoError(t, err)
	require.Equal(t, ids, named)
	_, err = tracker.CardIDs(t.Context(), cards, "acme", "card", []string{"octo/hello#1"})
	require.ErrorContains(t, err, "use its URL")
	for i, hook := range hooks {
		require.Equal(t, []string{urls[i]}, provider.Closes(hook, "octo/hello", "Fixes "+strings.Join(urls, ", fixes ")))
		require.Equal(t, []string{urls[i]}, provider.Closes(hook, "octo/hello", "Fixes #1"))
	}
}

// Release 0.4.0 did not recognize such a pull request, and stored the link itself as its key.
func TestAnEarlierLinkUnderASubPathIsKeptAndFound(t *testing.T) {
	t.Parallel()
	const link = "https://example.com/git/Octo/Hello/pulls/7"
	stored := []tracker.Link{{Value: link, Key: link, Reported: true}}
	store := boardmem.New()
	board := engine.New(engine.Params{Store: store, Logger: zerolog.Nop()}).Board
	_, err := board.Edit(t.Context(), "acme", "c1", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card := &tracker.Card{TenantID: "acme", ID: "c1", BoardID: "work", Title: "t", Links: slices.Clone(stored)}
		return card, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}}, nil
	})
	require.NoError(t, err)
	cards, err := links.Links{Store: store, Board: board}.Cards(t.Context(), "acme", link)
	require.NoError(t, err)
	require.Len(t, cards, 1)
	edit := tracker.Edit{Links: &[]string{link}}
	_, err = edit.Apply(cards[0])
	require.NoError(t, err)
	require.Equal(t, stored, cards[0].Links)
}
