package enginetest

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// A script consumes a label, asks and exits. The comment that answers it also fires a trigger of the
// same bot. Wherever the tail dies, one new run starts, and it has the answer.
func (b *Bundle) TestW16_AnAnswerStartsOneRunAfterAnyCrash(t *testing.T) {
	ctx := t.Context()
	require.NoError(t, b.Real.Bots().Save(ctx, &trigger.Bot{
		TenantID: Tenant, ID: "bot1", BotSpec: trigger.BotSpec{URL: "http://bot.invalid/", Reports: true}, Secret: "s", Revision: 1,
	}))
	b.Subscribe(t, "implement", "go", OneShot("go"))
	b.Subscribe(t, "discuss", "", func(s *trigger.Subscription) {
		s.If = trigger.Conditions{}
		s.On.Kinds = []tracker.Kind{tracker.KindCommented}
	})
	runs := engine.NewRuns(b.Faults, zerolog.Nop())
	b.Tail.Runs = runs
	announcer := &engine.Announcer{Outbox: b.Faults, Runs: runs, Relay: b.Relay, Clock: b.Faults}
	b.Create(t, "c1", "open", "go")
	b.Relayed(t, "c1")
	b.Drain(t)
	b.Work(t, 1)
	id := b.Rows(t)[0].ID

	for n := 0; ; n++ {
		b.Pass(2 * time.Second) // after its first changes, a run's state changes at most once a second
		question := fmt.Sprint("Question ", n)
		_, err := runs.Report(ctx, Tenant, id, n, &trigger.Report{State: trigger.RunNeedsInput, Text: question})
		require.NoError(t, err)
		row, err := runs.Report(ctx, Tenant, id, n, &trigger.Report{State: trigger.RunSucceeded, Text: "bye", KeepQuestion: true})
		require.NoError(t, err)
		require.Equal(t, question, row.Question())
		require.Empty(t, row.Slot)

		answer := tracker.Comment{ID: fmt.Sprint("github-", n), Actor: Mona, URL: "https://tracker.example/1", At: b.Now(), Body: fmt.Sprint("Answer ", n)}
		_, err = b.Board.AddTrackerComment(ctx, Tenant, "c1", board.TrackerComment{Comment: answer})
		require.NoError(t, err)
		dying := b.newTail(io.Discard)
		dying.Runs = engine.NewRuns(b.Faults, zerolog.Nop())
		b.SetCut(func(point string) error { // the reply's write fails, but the cursor could move
			if strings.HasPrefix(point, "EffectUpdate") {
				return ErrCut
			}
			return nil
		})
		_, err = dying.Drain(ctx, Tenant)
		require.ErrorContains(t, err, "deliver the comment")
		seen := 0
		b.SetCut(DieAt(t, n, &seen))
		_, _ = dying.Drain(ctx, Tenant)
		b.SetCut(nil)
		b.Drain(t)
		b.markLate(t)
		require.NoError(t, announcer.Announce(ctx, b.Now().Add(time.Second)))
		b.Work(t, 1)

		launches := b.Launches.All()
		require.Len(t, launches, n+2, "crash at step %d", n)
		var body trigger.LaunchBody
		require.NoError(t, json.Unmarshal([]byte(launches[n+1].Body), &body))
		require.Len(t, body.Event.Answers, n+1)
		require.Equal(t, question, body.Event.Answers[n].Question)
		require.Equal(t, answer.Body, body.Event.Answers[n].Text)
		rows := b.Rows(t)
		require.Len(t, rows, n+2)
		require.Equal(t, trigger.OutcomeAnswered, rows[n+1].Outcome)
		if seen <= n {
			return
		}
	}
}

// markLate does what the lane sweep does.
func (b *Bundle) markLate(t *testing.T) {
	t.Helper()
	marks, err := b.Real.LanesLate(t.Context())
	require.NoError(t, err)
	if len(marks) > 0 {
		require.NoError(t, b.Real.LaneMarkMany(t.Context(), marks))
	}
}
