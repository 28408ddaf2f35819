package githubsync

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// send notes the first change that GitHub lacks.
func (s *story) send() Write {
	list := Unsent(s.m, s.card)
	require.NotEmpty(s.t, list)
	require.NoError(s.t, s.apply("write", Sending(s.m, list[0], "row", s.now)))
	return list[0]
}

func (s *story) move(column string) {
	s.onBoard(tracker.KindMoved, func(c *tracker.Card) { c.ColumnID = column })
}

// A card is moved to Ready and on to Doing on the board. Whenever the echoes of the two writes come,
// the card stays in Doing. The token is a person's.
func TestTheEchoOfAMoveDoesNotBringTheCardBack(t *testing.T) {
	t.Parallel()
	testEchoes(t, 5, 5.2, 5, 5.6)
	testEchoes(t, 5, 6.1, 6, 6.3) // GitHub's times for a change can differ by a second
	testEchoes(t, 1, 1.2, 1, 1.6) // the database's clock is 4 s ahead
}

// testEchoes has the times in GitHub's answers to two writes, and in their webhooks.
func testEchoes(t *testing.T, answer, echo, secondAnswer, secondEcho float64) {
	first, second := moved("mona", "edited", "s1", "s2", echo), moved("mona", "edited", "s2", "s3", secondEcho)
	echoes := []func(*story){func(s *story) { s.deliver(first) }, func(s *story) { s.deliver(second) }, func(s *story) { s.deliver(first) }}
	at := func(second float64) time.Time { return now.Add(time.Duration(second) * time.Second) }
	for place := range 64 { // each echo comes at one of four moments
		s := onProject(t)
		moment := func(n int) {
			for i, echo := range echoes {
				if place>>(2*i)&3 == n && (i != 1 || n >= 2) { // before, the second write was not sent: its echo is lost
					echo(s)
				}
			}
		}
		s.now = now.Add(5 * time.Second)
		s.move("ready")
		w := s.send()
		require.Equal(t, Write{Field: WriteStatus, Value: "s2"}, w)
		moment(0)
		s.move("doing")
		require.NoError(t, s.apply("write", Sent(s.m, w, at(answer), nil)))
		moment(1)
		w = s.send()
		require.Equal(t, Write{Field: WriteStatus, Value: "s3"}, w)
		moment(2)
		require.NoError(t, s.apply("write", Sent(s.m, w, at(secondAnswer), nil)))
		require.Empty(t, Unsent(s.m, s.card))
		moment(3)
		require.Equal(t, []string{"open → ready", "ready → doing"}, s.columns(), "%d %s", place, s.text())
		require.Empty(t, Unsent(s.m, s.card), "%d %s", place, s.text())

		// Somebody moves it back on GitHub a little later.
		s.deliver(moved("mona", "edited", "s3", "s2", 15))
		require.Equal(t, "ready", s.card.ColumnID)
		require.Equal(t, 2, s.forColumn)
	}
}

// usedLabel returns a story in which a trigger has used the label bug, and its launch still waits. rev
// is the card's revision since which it had the label.
func usedLabel(t *testing.T) (s *story, rev int64) {
	s = newStory(t, mapping, 1)
	s.look()
	s.now = now.Add(time.Second)
	s.onGitHub(people["mona"], actionLabeled, "bug")
	s.deliver(s.onTheWay[0])
	s.onTheWay = nil
	rev = s.card.Rev
	s.now = now.Add(2 * time.Minute)
	s.onBoard(tracker.KindUnlabeled, func(c *tracker.Card) {
		require.True(t, c.UseLabel("bug", rev, "e1"))
		c.RemoveLabels([]string{"bug"})
	})
	return s, rev
}

// A trigger has used the label, and its launch still waits. That triggerd takes the label off the
// issue does not cancel the launch, however GitHub reports it.
func TestW7_TakingASpentLabelOffTheIssueCancelsNothing(t *testing.T) {
	t.Parallel()
	for name, report := range map[string]func(s *story){
		"its own delivery": func(s *story) { s.deliver(s.onTheWay[0]) },
		"a snapshot": func(s *story) {
			s.onGitHub(people["mona"], actionLabeled, "docs")
			s.deliver(s.onTheWay[1])
			s.deliver(s.onTheWay[0])
		},
		"a snapshot, much later": func(s *story) {
			s.now = s.now.Add(2 * window.Request)
			s.onGitHub(people["mona"], actionLabeled, "docs")
			s.deliver(s.onTheWay[1])
		},
		"the answer": func(s *story) {
			require.NoError(s.t, s.apply("write", Sent(s.m, Write{Field: WriteLabel, Value: "bug", Off: true}, s.now, nil)))
			s.deliver(s.onTheWay[0])
		},
		"the catch-up": func(s *story) { s.look() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, rev := usedLabel(t)
			require.Equal(t, Write{Field: WriteLabel, Value: "bug", Off: true}, s.send())
			s.now = s.now.Add(time.Second)
			s.onGitHub(people["mona"], actionUnlabeled, "bug") // by triggerd, with mona's token
			report(s)
			require.False(t, s.card.Labeling("bug", rev).TakenOff, s.text())
			require.NoError(s.t, s.apply("write", Sent(s.m, Write{Field: WriteLabel, Value: "bug", Off: true}, s.now, nil)))
			require.Empty(t, Unsent(mapping, s.card))

			s.now = s.now.Add(time.Minute)
			s.onGitHub(people["mona"], actionLabeled, "bug")
			s.deliver(s.onTheWay[len(s.onTheWay)-1])
			require.Equal(t, 2, s.forLabel, "a person sets it again")
		})
	}
}

func TestUnsent(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.issue.Labels = boundedList[Label]{{labelID("docs"), "docs"}}
	s.look()
	require.Empty(t, Unsent(mapping, s.card))
	s.move("doing")
	require.Empty(t, Unsent(mapping, s.card), "the issue is open")
	s.onBoard(tracker.KindMoved, func(c *tracker.Card) {
		c.ColumnID = "done"
		c.SetLabel("bug")
		c.RemoveLabels([]string{"Docs"})
	})
	state, on, off := Write{Field: WriteState, Value: "closed"}, Write{Field: WriteLabel, Value: "bug"}, Write{Field: WriteLabel, Value: "docs", Off: true}
	require.Equal(t, []Write{state, off, on}, Unsent(mapping, s.card))
	for _, w := range []Write{state, off, on} {
		require.NoError(t, s.apply("write", Sending(mapping, w, "row", s.now)))
		require.NoError(t, s.apply("write", Sent(s.m, w, now, []githubapi.Label{{ID: labelID("bug"), Name: "bug"}})))
	}
	require.Empty(t, Unsent(mapping, s.card))
	require.ErrorIs(t, s.apply("write", Sending(mapping, on, "row", s.now)), mirror.ErrSent)

	s.move("doing")
	require.Equal(t, []Write{{Field: WriteState, Value: "open"}}, Unsent(mapping, s.card), "all columns but one are for open issues")
	other := mapping
	other.BoardID = "b2"
	require.Empty(t, Unsent(other, s.card), "that hook's columns are others")
	s.card.External = nil
	require.Empty(t, Unsent(mapping, s.card))

	s = onProject(t)
	s.move("local")
	require.Empty(t, Unsent(s.m, s.card), "no status stands for this column")
	s.later("mona", actionClosed, "")
	s.look()
	s.move("local")
	require.Empty(t, Unsent(s.m, s.card), "the issue has a status, and stays closed")
}

func TestNothingIsWrittenForADeletedCard(t *testing.T) {
	t.Parallel()
	w := Write{Field: WriteStatus, Value: "s2"}
	_, _, err := Sending(withProject(), w, "row", now)(nil, now)
	require.ErrorIs(t, err, mirror.ErrSent)
	for _, change := range []tracker.Changer{Sent(withProject(), w, now, nil), NotSent(w)} {
		next, _, err := change(nil, now)
		require.NoError(t, err)
		require.Nil(t, next)
	}
}

// Somebody moves the issue on while triggerd waits for GitHub's answer.
func TestAnAnswerDoesNotUndoALaterMove(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	s.now = now.Add(5 * time.Second)
	s.move("ready")
	w := s.send()
	s.deliver(moved("mona", "edited", "s2", "s3", 9))
	require.NoError(t, s.apply("write", Sent(s.m, w, now.Add(5*time.Second), nil)))
	require.Equal(t, "doing", s.card.ColumnID)
	require.Empty(t, Unsent(s.m, s.card))
}

// Mona takes the label off the issue, so that the bot does not start. Her webhook comes after triggerd
// has begun to take the label off, too.
func TestW7_APersonsChangeBeforeAWriteIsNotTakenForIt(t *testing.T) {
	t.Parallel()
	s, rev := usedLabel(t)
	s.onGitHub(people["mona"], actionUnlabeled, "bug")
	s.now = s.now.Add(10 * time.Second)
	s.send()
	s.deliver(s.onTheWay[0])
	require.True(t, s.card.Labeling("bug", rev).TakenOff, s.text())
}

// GitHub's own workflow moves the issue while triggerd writes a move from here, which replaces it.
func TestWhileAStatusIsWrittenNoBotMovesTheCard(t *testing.T) {
	t.Parallel()
	for by, column := range map[string]string{"hubot": "ready", "mona": "doing"} {
		s := onProject(t)
		s.now = now.Add(5 * time.Second)
		s.move("ready")
		s.send()
		s.deliver(moved(by, "edited", "s1", "s3", 6))
		require.Equal(t, column, s.card.ColumnID, by)
		require.Equal(t, "s3", s.card.Upstream.Facts["status/"+s.m.Project.ProjectID].Value)
		s.now = s.now.Add(window.Request)
		s.deliver(moved(by, "edited", "s3", "s1", 70))
		require.Equal(t, "open", s.card.ColumnID, "the write has failed, and is not waited for any longer")
	}
}

// GitHub has refused a write. A later change by a person is not taken for it.
func TestWhatWasNotSentIsForgotten(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	s.move("ready")
	w := s.send()
	require.NoError(t, s.apply("write", NotSent(w)))
	require.Empty(t, s.card.Upstream.Sent)
	s.move("open")
	s.deliver(moved("mona", "edited", "s1", "s2", 20))
	require.Equal(t, "ready", s.card.ColumnID)

	// But what GitHub had accepted earlier is not forgotten.
	for _, column := range []string{"doing", "ready", "doing"} {
		s.now = s.now.Add(time.Minute)
		s.move(column)
		w = s.send()
		if len(s.card.Upstream.Sent) < 3 {
			require.NoError(t, s.apply("write", Sent(s.m, w, s.now, nil)))
		}
	}
	require.NoError(t, s.apply("write", NotSent(w)))
	require.Len(t, s.card.Upstream.Sent, 2)
}

// A worker has died while it moved the card to Ready on GitHub, and somebody moves the card there,
// about then. The next worker can't know which came last, and makes sure.
func TestALostAnswerIsMadeUpFor(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	s.now = now.Add(5 * time.Second)
	s.move("ready")
	s.send()
	require.Equal(t, []Write{{Field: WriteStatus, Value: "s2"}}, Unsent(s.m, s.card))
	s.deliver(moved("mona", "edited", "s1", "s3", 6))
	require.Equal(t, "doing", s.card.ColumnID)
	w := Write{Field: WriteStatus, Value: "s3"}
	require.Equal(t, []Write{w}, Unsent(s.m, s.card))
	require.ErrorIs(t, s.apply("write", Sending(s.m, w, "other", s.now)), mirror.ErrWriting, "the first request may still arrive")
	require.ErrorIs(t, s.apply("write", Sending(s.m, w, "row", s.now)), mirror.ErrWriting, "also after its row has stopped waiting for it")
	s.now = s.now.Add(window.Request)
	require.NoError(t, s.apply("write", Sending(s.m, w, "other", s.now)))
	s.deliver(moved("mona", "edited", "s3", "s2", 7)) // the first request's echo
	require.Equal(t, "doing", s.card.ColumnID)
	require.NoError(t, s.apply("write", Sent(s.m, w, s.now, nil)))
	require.Empty(t, Unsent(s.m, s.card))
}

func TestACardRemembersItsLatestWrites(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	for i := range 2 * mirror.SentMax {
		s.now = s.now.Add(time.Second)
		s.move([]string{"ready", "doing"}[i%2])
		require.NoError(t, s.apply("write", Sent(s.m, s.send(), s.now, nil)))
	}
	require.Len(t, s.card.Upstream.Sent, mirror.SentMax)
}

// A webhook from before triggerd's own write comes after GitHub's answer.
func TestAnOlderWebhookDoesNotUndoAWrite(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.later("mona", actionLabeled, "bug")
	s.look()
	s.later("mona", actionUnlabeled, "bug")
	s.later("mona", actionLabeled, "bug")
	s.onBoard(tracker.KindUnlabeled, func(c *tracker.Card) { c.RemoveLabels([]string{"bug"}) })
	s.now = s.now.Add(5 * time.Second)
	require.NoError(t, s.apply("write", Sent(s.m, s.send(), s.now, nil)))
	s.deliver(s.onTheWay[2])
	require.Empty(t, s.card.Labels, s.text())
}

// A card was moved to Ready here, which has started its bot. Later its item is archived, and restored.
func TestARestoredItemIsNoMoveAfterAnOwnWrite(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	s.now = now.Add(time.Minute)
	s.move("ready")
	for s.write(false) {
		s.now = s.now.Add(time.Second)
	}
	s.deliver(s.onTheWay[0])
	s.deliver(moved("mona", "archived", "", "", 90))
	s.item.UpdatedAt = now.Add(95 * time.Second)
	s.deliver(moved("mona", "restored", "", "s2", 95))
	require.Equal(t, "ready", s.card.ColumnID)
	s.now, s.looked = now.Add(2*time.Minute), now
	s.look()
	require.Equal(t, 1, s.forColumn, s.text())
}
