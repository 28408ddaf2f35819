package providers_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const sharedPull = "https://github.com/octo/hello/pull/7"

// sharing has a GitHub hook and two Linear hooks. Each follows one card, and all have the same name.
// The card "local" links the pull request by itself.
type sharing struct {
	*servertest.Bundle
	board *engine.Board
	hooks map[string]*trigger.Hook
	at    time.Time
}

func newSharing(t *testing.T) *sharing {
	t.Helper()
	s := &sharing{Bundle: servertest.New(t), hooks: make(map[string]*trigger.Hook), at: time.Now()}
	s.board = engine.NewBoard(s.Mem, zerolog.Nop())
	cards := []*tracker.Card{{ID: cardOf("local"), Links: []tracker.Link{{Value: sharedPull, Key: tracker.LinkKey(sharedPull)}}}}
	for name, x := range map[string]tracker.External{
		"github": {Provider: "github", Repo: "octo/hello", Number: 1, URL: "https://github.com/octo/hello/issues/1"},
		"eng":    {Provider: "linear", Repo: "ENG", Key: "ENG-1", Number: 1, URL: "https://linear.app/acme/issue/ENG-1"},
		"ops":    {Provider: "linear", Repo: "OPS", Key: "OPS-1", Number: 1, URL: "https://linear.app/other/issue/OPS-1"},
	} {
		s.hooks[name] = &trigger.Hook{ID: name, HookSpec: trigger.HookSpec{Provider: x.Provider, Server: "https://" + trigger.HostOf(x.URL), Repositories: []string{x.Repo}}}
		cards = append(cards, &tracker.Card{ID: cardOf(name), External: &x})
	}
	for _, card := range cards {
		card.BoardID = "issues"
		card.ColumnID = "todo"
		card.Title = "A bug"
		_, err := s.board.Change(t.Context(), "acme", card.ID, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return card, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}}, nil
		})
		require.NoError(t, err)
	}
	return s
}

func cardOf(name string) string { return uuid.NewSHA1(uuid.NameSpaceURL, []byte(name)).String() }

// report applies a hook's report, which is newer than all before it.
func (s *sharing) report(t *testing.T, hook string, state tracker.PullState, closes bool) {
	t.Helper()
	s.at = s.at.Add(time.Second)
	pr := &tracker.PullRequest{URL: sharedPull, State: state, UpdatedAt: s.at, MergedBy: tracker.Actor{Kind: tracker.ActorHuman, ID: hook}}
	if closes {
		pr.Closes = []string{cardOf(hook)}
	}
	_, err := links.Links{Store: s.Mem, Board: s.board, Hook: s.hooks[hook]}.TrackPull(t.Context(), "acme", pr)
	require.NoError(t, err)
}

// states lists the cards that have the link, with its state.
func (s *sharing) states(t *testing.T) string {
	t.Helper()
	var all []string
	for _, name := range []string{"github", "eng", "ops", "local"} {
		card, err := tracker.CardGet(t.Context(), s.Mem, "acme", cardOf(name))
		require.NoError(t, err)
		if link := card.Link(sharedPull); link != nil {
			all = append(all, fmt.Sprint(name, " ", link.State))
		}
	}
	return strings.Join(all, ", ")
}

func TestHooksKeepEachOthersLinks(t *testing.T) {
	t.Parallel()
	s := newSharing(t)
	for _, step := range []struct {
		hook   string
		state  tracker.PullState
		closes bool
		want   string
	}{
		{"eng", tracker.PullOpen, true, "eng open, local open"},
		{"github", tracker.PullOpen, true, "github open, eng open, local open"},
		{"ops", tracker.PullOpen, true, "github open, eng open, ops open, local open"},
		{"eng", tracker.PullClosed, true, "github open, eng closed, ops open, local open"},
		{"ops", tracker.PullOpen, false, "github open, eng closed, local open"},
		{"github", tracker.PullOpen, false, "eng closed, local open"},
	} {
		s.report(t, step.hook, step.state, step.closes)
		require.Equal(t, step.want, s.states(t), "%+v", step)
	}
}

func TestAMergeFiresOnceOnEachTrackersCard(t *testing.T) {
	t.Parallel()
	for _, order := range [][]string{{"github", "eng"}, {"eng", "github"}} {
		s := newSharing(t)
		s.report(t, "github", tracker.PullOpen, true)
		for range 2 {
			for _, hook := range order {
				s.report(t, hook, tracker.PullMerged, true)
			}
		}
		var merges []string
		for _, e := range s.Events(t) {
			if e.Kind == tracker.KindMerged {
				merges = append(merges, e.CardID+" by "+e.Actor.ID)
			}
		}
		require.ElementsMatch(t, []string{cardOf("github") + " by github", cardOf("local") + " by github", cardOf("eng") + " by eng"}, merges, order)
	}
}
