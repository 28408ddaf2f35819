package enginetest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// entry is what a test has done on a day, or on several.
type entry struct {
	cards, rounds, failed, questions, opened, merged, closed, unpriced int
	usd, eur                                                           float64
}

func (e *entry) add(o entry) {
	*e = entry{
		e.cards + o.cards, e.rounds + o.rounds, e.failed + o.failed, e.questions + o.questions, e.opened + o.opened,
		e.merged + o.merged, e.closed + o.closed, e.unpriced + o.unpriced, e.usd + o.usd, e.eur + o.eur,
	}
}

func (e *entry) costs() []trigger.Cost {
	all := []trigger.Cost{{Cost: e.eur, Currency: "EUR"}, {Cost: e.usd, Currency: "USD"}}
	return slices.DeleteFunc(all, func(c trigger.Cost) bool { return c.Cost == 0 })
}

func cardOfDay(day int) string { return fmt.Sprint("card", day) }
func pullOfDay(day int) string { return fmt.Sprint("https://github.com/octo/hello/pull/", day+1) }

// track reports the pull request of a day's card, as a forge does.
func (c *crew) track(day int, state tracker.PullState, reviews ...tracker.Review) {
	c.t.Helper()
	pr := &tracker.PullRequest{URL: pullOfDay(day), State: state, UpdatedAt: c.Now(), Feedback: &tracker.PullFeedback{Head: "1", AskedAt: c.Now(), Reviews: reviews}}
	if state != tracker.PullOpen {
		pr.Feedback.ClosedAt = c.Now()
	}
	if state == tracker.PullMerged {
		pr.MergedAt = c.Now()
	}
	_, err := links.Links{Store: c.Real, Board: c.Board}.TrackFeedback(c.t.Context(), Tenant, pr, tracker.Trusted)
	require.NoError(c.t, err)
	c.Relayed(c.t, cardOfDay(day))
	c.Drain(c.t)
}

// workOn runs the card of a day.
func (c *crew) workOn(day int) entry {
	c.t.Helper()
	did := entry{cards: 1}
	c.queue(cardOfDay(day))
	launch := c.begin()
	if day%3 == 0 {
		did.questions++
		c.report(launch, trigger.Report{State: trigger.RunNeedsInput, Text: "Round up or down?"})
		_, err := c.replicas[0].Runs.Answer(c.t.Context(), Tenant, launch.EffectID, trigger.Reply{ID: "a", By: "mona", At: c.Now(), Text: "Upwards, please."})
		require.NoError(c.t, err)
	}
	end := trigger.Report{State: trigger.RunSucceeded, Text: "Fixed the rounding.", URL: pullOfDay(day), Work: &trigger.RunWork{Branch: cardOfDay(day), Commits: 1}}
	switch day % 7 {
	case 5:
		did.unpriced++
	case 6:
		did.eur = 0.5
		end.Usage = &trigger.RunUsage{Cost: new(did.eur), Currency: "eur"}
	default:
		did.usd = 1 + float64(day)/4
		end.Usage = dollars(did.usd)
	}
	if day%5 == 4 {
		did.failed++
		end.State = trigger.RunFailed
		end.URL = ""
	} else {
		did.opened++
	}
	c.report(launch, end)
	require.NoError(c.t, c.Real.RunOutputPut(c.t.Context(), &trigger.RunOutput{TenantID: Tenant, EffectID: launch.EffectID, Text: "make test"}))
	c.track(day, tracker.PullOpen)
	return did
}

func (b *Bundle) TestW27_FortyDays(t *testing.T) {
	tier.Slow(t)
	const days = 40
	ctx := t.Context()
	c := b.newCrew(t, b.Faults)
	hook := &trigger.Hook{TenantID: Tenant, ID: "github", Revision: 1, HookSpec: trigger.HookSpec{LinkPullRequests: true, Repositories: []string{"octo/hello"}}}
	require.NoError(t, b.Real.Hooks().Save(ctx, hook))
	b.Subscribe(t, "revise", "", func(s *trigger.Subscription) {
		s.SubscriptionSpec = trigger.SubscriptionSpec{BotID: "bot1", On: trigger.EventFilter{Kinds: roundKinds}, Rounds: 3}
	})
	var ledger [days]entry
	for day := range days {
		c.nextNoon()
		ledger[day] = c.workOn(day)
		switch earlier := day - 4; earlier % 5 {
		case 1, 2:
			ledger[day].merged++
			c.track(earlier, tracker.PullMerged)
		case 3:
			ledger[day].closed++
			c.track(earlier, tracker.PullClosed)
		}
	}
	c.Pass(time.Hour)
	oldest := b.Rows(t)[0].ID
	b.Clean(t)
	events, err := b.Real.EventListByCard(ctx, Tenant, cardOfDay(0), SeqMax, 1)
	require.NoError(t, err)
	require.Empty(t, events, "they have expired")
	output, err := b.Real.RunOutputGet(ctx, Tenant, oldest)
	require.NoError(t, err)
	require.Equal(t, "make test", output.Text)
	why, err := ops.NewExplainer(b.Faults).Explain(ctx, Tenant, cardOfDay(0), "start")
	require.NoError(t, err)
	require.Equal(t, ops.AnswerFired, why.Answer)

	c.track(0, tracker.PullOpen, tracker.Review{Verdict: tracker.VerdictChangesRequested, Remark: tracker.Remark{ID: "1", Actor: Mona, Text: "Add a test.", At: c.Now()}})
	round := c.begin()
	require.Equal(t, cardOfDay(0), round.Card.Branch)
	require.Equal(t, pullOfDay(0), round.Card.PullRequest)
	require.Regexp(t, `(?s)Round up or down\?.*Upwards, please.*Fixed the rounding.*Add a test`, round.Event.TranscriptSince(time.Time{}))
	c.report(round, trigger.Report{State: trigger.RunSucceeded, URL: pullOfDay(0), Usage: dollars(2)})
	ledger[days-1].add(entry{rounds: 1, usd: 2})

	stats, err := ops.ReadWorkStats(ctx, b.Faults, Tenant, 30*oneDay)
	require.NoError(t, err)
	require.Len(t, stats.Days, 31, "the period begins after the first day's work")
	var month entry
	for i, did := range slices.Concat([]entry{{}}, ledger[days-30:]) {
		month.add(did)
		require.Equal(t, did.merged, stats.Days[i].Merged, i)
		require.Equal(t, did.unpriced, stats.Days[i].CostUnknown, i)
		require.ElementsMatch(t, did.costs(), stats.Days[i].Costs, i)
	}
	require.Len(t, stats.Bots, 1)
	got := stats.Bots[0]
	require.Equal(t, month.costs(), got.Usage.Costs())
	require.InDelta(t, (4 * oneDay).Seconds(), *got.MergeSeconds, wait.Deadline.Seconds())
	require.Equal(t, ops.BotStats{
		Bot: "bot1", Runs: month.cards + month.rounds, CardsStarted: month.cards, Rounds: month.rounds, Failed: month.failed, Questions: month.questions,
		Opened: month.opened, Merged: &month.merged, Closed: &month.closed, CostUnknown: month.unpriced, Usage: got.Usage, MergeSeconds: got.MergeSeconds,
	}, got)

	c.Pass(91 * oneDay)
	b.Clean(t)
	left := b.Rows(t)
	for day := range days - 4 {
		openOrFailed := day%5 == 0 || day%5 == 4
		require.Equal(t, openOrFailed, slices.ContainsFunc(left, func(row trigger.Effect) bool { return row.CardID == cardOfDay(day) }), day)
	}
	c.track(0, tracker.PullMerged)
	b.Clean(t)
	_, err = b.Real.RunOutputGet(ctx, Tenant, oldest)
	require.ErrorIs(t, err, tracker.ErrNotFound)
}

// StoreFinished stores a done launch for each run, as version 0.4.0 does, but without their events.
func (b *Bundle) StoreFinished(t *testing.T, runs ...*trigger.Run) {
	t.Helper()
	rows := make([]trigger.Effect, len(runs))
	for i, run := range runs {
		rows[i] = Effect(i+1, Lane, b.Now())
		rows[i].State = trigger.StateDone
		rows[i].CardID = cardOfDay(i)
		rows[i].Run = run
	}
	b.Materialize(t, rows...)
	_, err := b.Real.HeadLift(t.Context(), Tenant)
	require.NoError(t, err)
}

func (b *Bundle) TestW27_OnlyRecordsStayLonger(t *testing.T) {
	b.StoreFinished(t, nil, &trigger.Run{State: trigger.RunSucceeded, URL: "https://ci.example/7"},
		&trigger.Run{Work: &trigger.RunWork{}}, &trigger.Run{Usage: dollars(0)}, &trigger.Run{URL: pullURL},
		&trigger.Run{Steps: []trigger.RunStep{{State: trigger.RunNeedsInput}, {State: trigger.RunStopped}}})
	records := b.Rows(t)[2:]
	b.Pass(89 * oneDay)
	clean := func(rows, runs time.Duration) []trigger.Effect {
		e := engine.New(engine.Params{Store: b.Faults, Timing: engine.Timing{RowRetention: rows, RunRetention: runs}})
		require.NoError(t, e.Janitor.Clean(t.Context()))
		return b.Rows(t)
	}
	require.Equal(t, records, clean(0, 0))
	require.Equal(t, records, clean(maintenance.RowRetentionDefault, 0))
	require.Equal(t, records, clean(oneDay, 100*oneDay))
	require.Empty(t, clean(oneDay, 0), "a retention of launches applies to runs too")
}
