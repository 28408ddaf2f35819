package web

import (
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Enter finds the cards that stay visible while somebody types, which board.js decides by data-search.
func TestFindCardsIsTheSameAfterEnter(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	for id, card := range map[string]*tracker.Card{
		"c1": {BoardID: "issues", ColumnID: "todo", Title: "Paint it", Labels: []string{"Bug"}, Assignees: []string{"mona"}},
		"c2": {BoardID: "issues", ColumnID: "todo", Title: "Paint more", External: &tracker.External{Provider: "github", Repo: "octo/hello", Number: 15}},
	} {
		_, err := s.engine.Board.Change(t.Context(), "acme", id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return card, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}}, nil
		})
		require.NoError(t, err)
	}
	searchTexts := func(query string) (found []string) {
		page := v.get(t, "/w/acme/boards/issues"+query).Body
		for _, m := range regexp.MustCompile(`data-search="([^"]*)"`).FindAllStringSubmatch(page, -1) {
			found = append(found, strings.ToLower(html.UnescapeString(m[1])))
		}
		return found
	}
	all := searchTexts("")
	require.Len(t, all, 2)
	for text, want := range map[string]int{"bug": 1, "HELLO#15": 1, "mona": 1, "paint": 2, "github": 0, "mona paint": 1, "more bug": 0} {
		var typed []string
		for _, texts := range all {
			lacks := func(word string) bool { return !strings.Contains(texts, word) }
			if !slices.ContainsFunc(strings.Fields(strings.ToLower(text)), lacks) {
				typed = append(typed, texts)
			}
		}
		require.Len(t, typed, want, text)
		require.Equal(t, typed, searchTexts("?text="+url.QueryEscape(text)), text)
	}
}
