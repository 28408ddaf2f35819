package policies

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/web/gallery"
)

func TestW33_AnAnswerBeforeALateLabelCounts(t *testing.T) {
	t.Parallel()
	onEachReading(t, trackersWithHistory, func(t *testing.T, s *stage) {
		s.apply(closeStale)
		s.apply(`triggers:
  - {name: label, on: {board: team, command: label}, outsiders: allow, do: {add_labels: [stale]}}
  - {name: ask, on: {board: team, command: ask}, outsiders: allow, do: {add_labels: [stale], comment: Any logs}}`)
		reply := step{by: outsider, does: comments}
		all := []tale{
			{steps: story{{by: mona, does: "/label"}, reply}},
			{steps: story{reply, {by: mona, does: "/label"}}},
			{steps: story{{by: mona, does: "/ask"}, reply}},
		}
		items := s.openItems(all)
		time.Sleep(4 * time.Minute)
		s.administer(http.MethodPost, "subscriptions/label/pause", "{}")
		s.administer(http.MethodPost, "subscriptions/ask/pause", "{}")
		playTales(all, items, 30*time.Second)
		time.Sleep(8 * time.Minute)
		s.administer(http.MethodPost, "subscriptions/label/resume", "{}")
		s.administer(http.MethodPost, "subscriptions/ask/resume", "{}")
		time.Sleep(2 * time.Minute)

		assert.Empty(t, items[0].read())
		assert.True(t, items[1].read()[closed], "neither the command nor an earlier comment is an answer")
		assert.True(t, items[2].read()[closed], "nobody has answered the action's own question")
	})
}

const correction = "Closed by mistake."

// undoWithCorrection undoes the trigger close.
func (s *stage) undoWithCorrection() (sum undo.Summary) {
	for first := true; first || sum.Next != ""; first = false {
		got := s.Send(s.t, s.tokens[mona], http.MethodPost, "/v1/tenants/acme/subscriptions/close/undo?continue="+sum.Next, "", `{"comment":"`+correction+`"}`)
		require.Equal(s.t, http.StatusOK, got.Status, got.Body)
		var step undo.Summary
		require.NoError(s.t, json.Unmarshal([]byte(got.Body), &step))
		sum.Add(&step)
	}
	return sum
}

func TestA5_UndoingACloseAnswersItsWarning(t *testing.T) {
	t.Parallel()
	for name, more := range map[string]string{"the label stays": "", "the closing removes the label": ", remove_labels: [stale]"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEachReading(t, trackersWithHistory, func(t *testing.T, s *stage) {
				s.apply(fmt.Sprintf(`triggers:
  - {name: close, on: {board: team}, if: {labels_any: [stale, low]}, idle: 2m, outsiders: allow, do: {move: done%s}}`, more))
				all := []tale{{steps: story{{by: mona, does: warns}}}, {steps: story{{by: mona, does: "+low"}}}}
				items := s.openItems(all)
				time.Sleep(4 * time.Minute)
				playTales(all, items, 3*time.Minute)

				sum := s.undoWithCorrection()
				assert.Equal(t, []string{
					"Added the correction to 2 cards.",
					"Removed the warning's label from 1 reopened card.",
					"If you resume the trigger unchanged, it closes 1 reopened issue again 2m after the undo.",
				}, sum.Consequences(true))
				time.Sleep(30 * time.Second)
				again := s.undoWithCorrection()
				assert.Zero(t, again.Cards+again.Answered+again.Corrections)
				s.administer(http.MethodPost, "subscriptions/close/resume", "{}")
				time.Sleep(time.Minute)
				assert.False(t, items[1].read()[closed])
				time.Sleep(2 * time.Minute)

				assert.Empty(t, items[0].read())
				assert.True(t, items[1].read()[closed], "no trigger clears this label")
				for _, item := range items {
					assert.Equal(t, 1, strings.Count(strings.Join(item.comments(), ""), correction))
				}
			})
		})
	}
}

func TestTheNeedsInfoTemplateClosesOnlyUnansweredIssues(t *testing.T) {
	t.Parallel()
	onEachReading(t, []trackerKind{gitea, github}, func(t *testing.T, s *stage) {
		s.apply(strings.ReplaceAll(gallery.Named("needs-info").File, "14d", "90s"))
		question, reminder := step{by: mona, does: "+needs info"}, step{by: mona, does: comments}
		all := []tale{
			{steps: story{question, reminder}},
			{steps: story{question, {by: outsider, does: comments}}},
			{steps: story{question, {by: outsider, does: retitles}}},
			{steps: story{question, {by: mona, does: "+@mona"}}},
			{steps: story{question, reminder, reminder, {by: outsider, does: comments}}},
			{steps: story{question, reminder, reminder, {by: mona, does: "-closed"}}},
		}
		items := s.openItems(all)
		time.Sleep(time.Minute)
		playTales(all, items, time.Minute)
		time.Sleep(3 * time.Minute)
		for n, want := range []facts{{closed: true, dropped: true, "needs info": true}, {}, {}, {"@mona": true, "needs info": true}, {}, {}} {
			assert.Equal(t, want, items[n].read(), all[n].String())
		}
	})
}

func TestTheNeedsInfoTemplateTakesTheAuthorsEditedComment(t *testing.T) {
	t.Parallel()
	onEachReading(t, []trackerKind{gitea, github}, func(t *testing.T, s *stage) {
		s.apply(strings.ReplaceAll(gallery.Named("needs-info").File, "14d", "90s"))
		items := []*taleItem{s.openAs(mona, mona), s.openAs(outsider, mona)}
		time.Sleep(time.Minute)
		amends := tale{steps: story{{by: mona, does: "+needs info"}, {by: mona, does: editsComment}}}
		playTales([]tale{amends, amends}, items, time.Minute)
		time.Sleep(3 * time.Minute)
		assert.Empty(t, items[0].read())
		assert.True(t, items[1].read()[closed], "another person's edit is no answer")
	})
}
