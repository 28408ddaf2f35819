package match

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const changesDocs = `card.pull_request.files.exists(f, glob(f, "docs/**"))`

func pullCard(paths ...string) *tracker.Card {
	return &tracker.Card{
		ID: "c1", External: &tracker.External{PullRequest: true}, Files: &tracker.PullFiles{Paths: paths},
		PullRequest: tracker.PullFields{Draft: true, Base: "main", Head: "fix/a", Additions: 3, Deletions: 4},
	}
}

func ownEvent(kind tracker.Kind, card *tracker.Card) *trigger.Event {
	e := tracker.BoardEvent{Kind: kind, CardID: card.ID, Before: card.Snapshot(), After: card.Snapshot(), Notice: &tracker.Notice{}, OwnPull: true}
	e.TakeBody(card, card)
	return &trigger.Event{Source: trigger.SourceBoard, BoardEvent: e}
}

func pullRule(cards trigger.Cards, when string, kinds ...tracker.Kind) *trigger.Subscription {
	return &trigger.Subscription{ID: "rule", SubscriptionSpec: trigger.SubscriptionSpec{BotID: "bot", On: trigger.EventFilter{Cards: cards, Kinds: kinds}, When: when}}
}

// explainedMatch also requires that the verdict's conditions agree with the result.
func explainedMatch(t *testing.T, s *trigger.Subscription, e *trigger.Event) bool {
	t.Helper()
	require.NoError(t, Validate(s))
	v := Stored(s).Verdict(e)
	require.Empty(t, v.Error)
	require.Equal(t, v.Fires, len(v.Unmet()) == 0, v.Summary)
	return v.Fires
}

func TestOnCardsSelectsCardsAndTheirOwnEvents(t *testing.T) {
	t.Parallel()
	linked := func(card *tracker.Card) *trigger.Event {
		e := ownEvent(tracker.KindMerged, card)
		e.OwnPull = false
		return e
	}
	events := []*trigger.Event{linked(&tracker.Card{}), linked(&tracker.Card{External: &tracker.External{}}), linked(pullCard()), ownEvent(tracker.KindMerged, pullCard())}
	for cards, want := range map[trigger.Cards][]bool{
		"":                        {true, true, true, false},
		trigger.CardsIssues:       {true, true, false, false},
		trigger.CardsPullRequests: {false, false, true, true},
		trigger.CardsAll:          {true, true, true, true},
	} {
		for i, e := range events {
			require.Equal(t, want[i], explainedMatch(t, pullRule(cards, "", tracker.KindMerged), e), "cards %q, event %d", cards, i)
		}
	}
}

func TestPullRequestsInExpressions(t *testing.T) {
	t.Parallel()
	e := ownEvent(tracker.KindPushed, pullCard("docs/.hidden/a\n\"<b>.md", "main.go"))
	e.Actor.Kind = tracker.ActorBot
	for when, want := range map[string]bool{
		`has(card.pull_request) && card.pull_request.draft && !card.pull_request.merged`: true,
		`card.pull_request.base == "main" && glob(card.pull_request.head, "fix/*")`:      true,
		`card.pull_request.additions * 10 + card.pull_request.deletions == 34`:           true,
		`card.pull_request.files.all(f, glob(f, "**/*.{md,g[a-o]}"))`:                    true,
		`card.pull_request.files.exists(f, glob(f, "*.md") || glob(f, "DOCS/**"))`:       false,
		`card.pull_request.files.all(f, glob(f, "docs/**"))`:                             false,
		`event.before.pull_request.base != "main"`:                                       false,
	} {
		require.Equal(t, want, explainedMatch(t, pullRule("", when, tracker.KindPushed), e), when)
	}
}

func TestUnknownValuesOfAPullRequestNeverMatch(t *testing.T) {
	t.Parallel()
	card := pullCard()
	require.False(t, explainedMatch(t, pullRule("", "!"+changesDocs, tracker.KindPushed), ownEvent(tracker.KindPushed, card)))
	card.PullRequest = tracker.PullFields{}
	require.False(t, explainedMatch(t, pullRule("", "!card.pull_request.draft", tracker.KindPushed), ownEvent(tracker.KindPushed, card)))
}

func TestAPushCanFireAStateTrigger(t *testing.T) {
	t.Parallel()
	large := pullRule("", "card.pull_request.additions > 100")
	e := ownEvent(tracker.KindPushed, pullCard())
	e.After.PullRequest.Additions = 101
	require.True(t, explainedMatch(t, large, e))
	e.Before.PullRequest.Additions = 102
	require.False(t, explainedMatch(t, large, e))
}

func TestASweepTestsTheCardsPaths(t *testing.T) {
	t.Parallel()
	m := Stored(pullRule("", changesDocs, tracker.KindPushed))
	require.Empty(t, m.EventField())
	for path, want := range map[string]bool{"docs/a.txt": true, "main.go": false} {
		card := pullCard(path)
		e := m.SweepEvent(&trigger.Sweep{}, card)
		require.Nil(t, e.Files)
		v := m.SweepVerdict(&e, card)
		require.Equal(t, want, v.Fires)
		require.Equal(t, want, len(v.Unmet()) == 0)
	}
}

func TestFiftyPatternsFitTheLargestPullRequest(t *testing.T) {
	t.Parallel()
	card := pullCard()
	for i := range tracker.PullFilesMax {
		card.Files.Paths = append(card.Files.Paths, fmt.Sprintf("%sfile-%d.java", strings.Repeat("directory/", 15), i))
	}
	var loops []string
	for i := range 50 {
		loops = append(loops, fmt.Sprintf(`card.pull_request.files.exists(f, glob(f, "**/module-%d/**/*.{go,md,ts}"))`, i))
	}
	m := Stored(pullRule("", strings.Join(loops, " || "), tracker.KindPushed))
	fires, err := m.Match(ownEvent(tracker.KindPushed, card))
	require.NoError(t, err)
	require.False(t, fires)

	card.Files = &tracker.PullFiles{TooMany: true}
	_, err = m.Match(ownEvent(tracker.KindPushed, card))
	require.ErrorIs(t, err, ErrTooManyFiles)
}

func TestInvalidRulesForPullRequests(t *testing.T) {
	t.Parallel()
	for want, s := range map[string]*trigger.Subscription{
		"on.cards: must be issues":         pullRule("prs", "", tracker.KindCreated),
		"on.cards: must be pull_requests":  pullRule(trigger.CardsIssues, "", tracker.KindPushed),
		"can be used only with on.kinds":   pullRule("", changesDocs),
		"or with a schedule over cards":    pullRule("", changesDocs, tracker.KindPushed, tracker.KindCreated),
		"files can be used only in when":   pullRule("", `"a" in event.before.pull_request.files`, tracker.KindPushed),
		"must be a string in quotes":       pullRule("", `glob("*.md", card.title)`),
		"the pattern of glob is invalid":   pullRule("", `glob(card.title, "[a")`),
		"have more than 1000 combinations": pullRule("", `glob(card.title, "`+strings.Repeat("{a,a}", 70)+`")`),
		"the braces in the pattern":        pullRule("", `glob(card.title, "`+strings.Repeat("{[}],a,a}", 7)+`")`),
	} {
		require.ErrorContains(t, Validate(s), want)
	}
}
