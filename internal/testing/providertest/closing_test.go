package providertest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	quietWait   = time.Minute
	warningText = "Reply to keep this open."
	closingText = "Closing for inactivity."
)

// closingRules close an issue that has the label "seen".
var closingRules = map[string]trigger.SubscriptionSpec{
	"idle":  {Idle: "1m"},
	"for":   {For: "1m"},
	"sweep": {Idle: "1m", On: trigger.EventFilter{Schedule: "* * * * *"}},
}

// closingWorld has one issue, which a rule warns when its card gets the label "agent". No webhook arrives and no poll
// is due, so only a look finds a change.
type closingWorld struct {
	*virtualWorld
	issue *standInIssue
	// rejected selects the writes that fail, by their bodies.
	rejected atomic.Pointer[rejectedWrites]
	// closingComments counts the accepted comments of the closing rule.
	closingComments atomic.Int32
}

type rejectedWrites struct {
	text   string
	status int
}

func onEachClosing(t *testing.T, rules []string, test func(*testing.T, *closingWorld)) {
	t.Helper()
	for _, name := range rules {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEachTracker(t, byWebhooks, func(t *testing.T, v *virtualWorld) { test(t, newClosingWorld(v, closingRules[name])) })
		})
	}
}

func newClosingWorld(v *virtualWorld, rule trigger.SubscriptionSpec) *closingWorld {
	w := &closingWorld{virtualWorld: v, issue: v.openOld("one")}
	w.transport = w.rejecting(w.transport)
	w.addWebhook = func() {}
	w.timing.GitHubEvery = time.Hour
	w.timing.RowRetention = time.Hour
	w.timing.EventRetention = time.Hour
	w.connect()
	w.setWrites(trigger.HookWrites{})
	w.subscribe("warn", trigger.SubscriptionSpec{
		For: "1s", When: "card.finished || !card.finished", // a reopening does not warn again
		If: trigger.Conditions{LabelsAll: []string{"agent"}},
		Do: &trigger.CardAction{AddLabels: []string{"seen"}, Comment: warningText},
	})
	rule.On.BoardID = boardID
	rule.If.LabelsAll = []string{"seen"}
	rule.Do = &trigger.CardAction{Move: "done", Comment: closingText}
	w.subscribe("close", rule)
	time.Sleep(30 * time.Second) // a sweep has just ended
	return w
}

func (w *closingWorld) rejecting(next http.RoundTripper) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		if r.Method == http.MethodGet || r.Body == nil {
			return next.RoundTrip(r)
		}
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		has := func(text string) bool { return bytes.Contains(body, []byte(text)) }
		writes := !strings.HasSuffix(r.URL.Path, "/graphql") || has("mutation")
		if rejected := w.rejected.Load(); rejected != nil && writes && has(rejected.text) {
			return emptyResponse(r, rejected.status), nil
		}
		if has(closingText) {
			w.closingComments.Add(1)
		}
		return next.RoundTrip(r)
	})
}

func (w *closingWorld) setWrites(writes trigger.HookWrites) {
	hook, err := w.Mem.Hooks().Get(w.t.Context(), tenantID, hookID)
	require.NoError(w.t, err)
	hook.Writes = writes
	hook.Revision++
	require.NoError(w.t, w.Mem.Hooks().Save(w.t.Context(), hook))
}

func (w *closingWorld) warn() {
	w.edit("one", tracker.Edit{AddLabels: []string{"agent"}})
	time.Sleep(quietWait / 2)
	require.Contains(w.t, w.card("one").Labels, "seen")
}

// decideFailed retries or discards all failed writes.
func (w *closingWorld) decideFailed(action trigger.Action) {
	ctx := w.t.Context()
	failed, err := w.Mem.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}, Limit: 10})
	require.NoError(w.t, err)
	require.NotEmpty(w.t, failed)
	for i := range failed {
		w.decide(action, failed[i].ID)
	}
}

func (w *closingWorld) decide(action trigger.Action, id string) {
	board := engine.New(engine.Params{Store: w.Mem, Sealer: w.Sealer, Logger: zerolog.Nop()}).Board
	_, err := ops.NewDeadLetters(w.Mem, board, zerolog.Nop()).Decide(w.t.Context(), trigger.Decision{TenantID: tenantID, EffectID: id, Action: action, By: writer})
	require.NoError(w.t, err)
}

// unwarned returns the summaries of the alerts about missing warnings.
func (w *closingWorld) unwarned() (summaries []string) {
	health := ops.Health{Store: w.Mem, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
	incidents, err := health.Incidents(w.t.Context(), tenantID, nil)
	require.NoError(w.t, err)
	for _, in := range slices.DeleteFunc(incidents, func(in ops.Incident) bool { return in.Kind != string(ops.TroubleUnwarned) }) {
		summaries = append(summaries, in.Summary)
	}
	return summaries
}

func (w *closingWorld) expectOpenAfter(d time.Duration) {
	w.t.Helper()
	time.Sleep(d)
	require.False(w.t, w.issue.closed())
	require.NotEqual(w.t, "done", w.card("one").ColumnID)
	require.Zero(w.t, w.closingComments.Load())
}

func (w *closingWorld) expectClosedAfter(d time.Duration) {
	w.t.Helper()
	time.Sleep(d)
	require.True(w.t, w.issue.closed(), "%s", w.Logs)
	require.EqualValues(w.t, 1, w.closingComments.Load())
}

func TestW33_AnUnseenReplyPostponesTheClosing(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"idle", "sweep"}, func(_ *testing.T, w *closingWorld) {
		w.warn()
		w.issue.comment("Still broken")
		w.expectOpenAfter(quietWait)
		w.expectClosedAfter(2 * quietWait)
	})
}

func TestW33_RulesReactToWhatTheLookFinds(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(_ *testing.T, w *closingWorld) {
		w.subscribe("clear", trigger.SubscriptionSpec{
			On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindActivity}}, Do: &trigger.CardAction{RemoveLabels: []string{"seen"}},
		})
		w.warn()
		w.issue.comment("Still broken")
		w.expectOpenAfter(2 * quietWait)
	})
}

func TestW33_AnUnreadableIssueStaysOpen(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for", "sweep"}, func(t *testing.T, w *closingWorld) {
		w.warn()
		w.rejection.Store(http.StatusNotFound)
		w.expectOpenAfter(quietWait)
		w.issue.fail(commentsPart)
		w.rejection.Store(0)
		w.expectOpenAfter(2 * quietWait)
		require.Contains(t, w.onlyRow("close").Errors[0].Message, "can be read")
		w.issue.fail(blockersPart)
		w.expectClosedAfter(3 * quietWait)
	})
}

func TestW33_ARetriedClosingLooksAgain(t *testing.T) {
	t.Parallel()
	for name, replies := range map[string]bool{"a reply": true, "silence": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEachClosing(t, []string{"idle"}, func(t *testing.T, w *closingWorld) {
				w.warn()
				w.rejected.Store(&rejectedWrites{status: http.StatusForbidden})
				time.Sleep(quietWait)
				require.Equal(t, "done", w.card("one").ColumnID)
				if replies {
					w.issue.comment("Still broken")
				}
				w.rejected.Store(nil)
				w.decideFailed(trigger.ActionReplay)
				if replies {
					w.expectOpenAfter(soon)
				}
				w.expectClosedAfter(soon)
			})
		})
	}
}

func TestW33_AWithdrawnClosingReturnsAnArchivedCard(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"idle"}, func(t *testing.T, w *closingWorld) {
		board, err := w.Mem.Boards().Get(t.Context(), tenantID, boardID)
		require.NoError(t, err)
		board.Columns = append(board.Columns, tracker.Column{ID: "archive", Name: "Archive", Terminal: true})
		board.Revision++
		require.NoError(t, w.Mem.Boards().Save(t.Context(), board))
		w.subscribe("archive", trigger.SubscriptionSpec{On: trigger.EventFilter{BoardID: boardID, To: "done"}, For: "10s", Do: &trigger.CardAction{Move: "archive"}})
		was := w.card("one").ColumnID
		w.warn()
		w.rejected.Store(&rejectedWrites{status: http.StatusForbidden})
		time.Sleep(quietWait)
		require.Equal(t, "archive", w.card("one").ColumnID)

		w.issue.comment("Still broken")
		w.rejected.Store(nil)
		w.decideFailed(trigger.ActionReplay)
		w.expectOpenAfter(soon)
		require.Equal(t, was, w.card("one").ColumnID)
	})
}

func TestW33_TheWaitCountsFromTheWrittenWarning(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{"all writes": "", "the comment": warningText} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEachClosing(t, []string{"idle"}, func(t *testing.T, w *closingWorld) {
				w.rejected.Store(&rejectedWrites{text, http.StatusUnprocessableEntity})
				w.warn()
				w.rejected.Store(nil)
				w.expectOpenAfter(2 * quietWait)
				require.Len(t, w.unwarned(), 1)
				require.Contains(t, w.unwarned()[0], w.card("one").Name())
				wait, err := ops.Waits(t.Context(), w.Mem, new(w.onlyRow("close")))
				require.NoError(t, err)
				require.Contains(t, wait, "lacks its warning")

				w.decideFailed(trigger.ActionReplay)
				due := time.Now().Add(quietWait)
				w.expectOpenAfter(quietWait - time.Second)
				require.Empty(t, w.unwarned())
				require.WithinDuration(t, due, w.onlyRow("close").NotBefore, 10*time.Second)
				w.expectClosedAfter(soon)
			})
		})
	}
}

func TestW33_AMissingCommentOutlastsItsRow(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(t *testing.T, w *closingWorld) {
		w.rejected.Store(&rejectedWrites{warningText, http.StatusUnprocessableEntity})
		w.warn()
		w.decideFailed(trigger.ActionDiscard)
		w.expectOpenAfter(90 * time.Minute)
		left, err := w.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 10})
		require.NoError(t, err)
		require.Len(t, left, 1, "only the timer is left")
		w.decide(trigger.ActionRelease, w.onlyRow("close").ID)
		w.expectClosedAfter(soon)
	})
}

func TestW33_ALabelThatStayedOnTheBoardClosesNothing(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"sweep"}, func(t *testing.T, w *closingWorld) {
		w.setWrites(trigger.HookWrites{Labels: trigger.Off})
		w.warn()
		w.setWrites(trigger.HookWrites{})
		w.expectOpenAfter(2 * quietWait)
		require.Equal(t, trigger.ReasonUnwarned, w.onlyRow("close").Reason)

		w.edit("one", tracker.Edit{RemoveLabels: []string{"seen"}})
		w.expectOpenAfter(soon)
		require.Equal(t, trigger.OutcomeNoLongerMatches, w.onlyRow("close").Outcome)

		w.setWrites(trigger.HookWrites{Labels: trigger.Off})
		w.edit("one", tracker.Edit{AddLabels: []string{"seen"}})
		w.expectClosedAfter(quietWait + soon)
	})
}

// The first sweep comes half a minute after the card has got its warning.
func TestW33_ALateWarningDelaysASweepsClosing(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"sweep"}, func(t *testing.T, w *closingWorld) {
		w.rejected.Store(&rejectedWrites{status: http.StatusUnprocessableEntity})
		w.warn()
		w.rejected.Store(nil)
		w.expectOpenAfter(2 * quietWait)
		require.Len(t, w.unwarned(), 1)

		w.decideFailed(trigger.ActionReplay)

		w.expectOpenAfter(quietWait/2 - 5*time.Second)
		w.expectClosedAfter(soon)
	})
}
