package match_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// filled returns n different texts of a length.
func filled(n, length int) (texts []string) {
	for i := range n {
		texts = append(texts, fmt.Sprintf("%0*d", length, i))
	}
	return texts
}

// largestEdit returns an edit of a card whose lists and title are as large as they can be.
func largestEdit(bodyBytes int) (*trigger.Event, *tracker.Card) {
	card := &tracker.Card{
		Title: strings.Repeat("T", tracker.TitleMaxBytes), Body: strings.Repeat("B", bodyBytes), Due: "2027-01-01",
		Labels: filled(tracker.LabelsMax, tracker.LabelMaxBytes), Assignees: filled(tracker.AssigneesMax, tracker.LabelMaxBytes),
		External: &tracker.External{Repo: strings.Repeat("r", 200), PullRequest: true},
	}
	return &trigger.Event{Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
		Kind: tracker.KindEdited, At: time.Unix(1_800_000_000, 0), After: card.Snapshot(), Body: &card.Body, Added: card.Labels, Removed: card.Labels,
		Comment: &tracker.CommentText{Text: strings.Repeat("C", tracker.CommentTextMaxBytes)},
	}}, card
}

func onEdits(when string, restricted bool) *match.Matcher {
	s := &trigger.Subscription{ByMember: restricted}
	s.On.Kinds = []tracker.Kind{tracker.KindEdited}
	s.On.Cards = trigger.CardsAll
	s.When = when
	return match.Stored(s)
}

func TestRestricted_EachPhraseFitsOnTheLargestCard(t *testing.T) {
	t.Parallel()
	event, _ := largestEdit(tracker.BodyMaxBytes)
	files := &tracker.PullFiles{Paths: filled(tracker.PullFilesMax, tracker.PullFilesMaxBytes/tracker.PullFilesMax)}
	for _, phrase := range phrasebook.All() {
		// No value matches, so each is tried on each item.
		term := phrasebook.Term{ID: phrase.ID, Values: []string{"Alpha", "beta*", "gamma", "delta", "epsilon"}, Days: 3, Lines: 500, Zone: "Europe/Berlin"}
		if phrase.ID == phrasebook.AllFiles { // it stops at the first path that no pattern matches
			term.Values = append(term.Values, "0*")
		}
		m := onEdits(term.String(), true)
		require.NoError(t, m.Broken(), phrase.ID)
		assert.NoError(t, match.EvaluateWhen(m, event, files), phrase.ID)
	}
}

func TestRestricted_HeavyExpressionsFail(t *testing.T) {
	t.Parallel()
	event, card := largestEdit(62_000)
	for _, heavy := range []string{
		`card.labels.exists(a, size(card.body) < 0)`,
		`card.labels.exists(a, [1, 2].exists(b, card.body.startsWith("x")))`,
		`card.labels.exists(a, [1, 2].exists(b, !has(card.body)))`,
		`card.title.split("").exists(a, card.title.split("").filter(b, false) != [] && size(card.body) < 0)`,
		`card.body.matches("^x(a|b){100}")`,
		strings.Repeat(`size(card.body) < 0 || `, 45) + "false",
	} {
		if !strings.Contains(heavy, "split") { // that one is too slow without the restriction
			_, err := onEdits(heavy, false).Match(event)
			require.NoError(t, err, heavy)
		}
		_, err := onEdits(heavy, true).Match(event)
		require.ErrorContains(t, err, "does too much work", heavy)
	}
	fires, err := onEdits(`card.body.matches("^B+$") && matches(card.title, "T") && size(card.body) > 0`, true).Match(event)
	require.NoError(t, err)
	assert.True(t, fires)

	s := &trigger.Subscription{ByMember: true}
	const text = `${card.labels.exists(a, size(card.body) < 0)}`
	s.Args = map[string]string{"a": text}
	s.Do = &trigger.CardAction{Comment: text}
	_, err = match.Stored(s).LaunchArgs(event, card)
	require.ErrorContains(t, err, "does too much work")
	_, err = match.Stored(s).Action(s.Do, event, card, nil)
	require.ErrorContains(t, err, "does too much work")
}
