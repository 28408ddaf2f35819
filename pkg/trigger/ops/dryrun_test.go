package ops_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// draft is a subscription that nobody saved.
func draft(label string) *trigger.Subscription {
	return &trigger.Subscription{ID: "draft", SubscriptionSpec: trigger.SubscriptionSpec{BotID: "bot1", If: trigger.Conditions{LabelsAll: []string{label}}}, ActiveFromSeq: 999}
}

func dryRun(t *testing.T, b *enginetest.Bundle, s *trigger.Subscription, p ops.DryRunParams) (*ops.DryRun, []int64) {
	t.Helper()
	got, err := b.Explainer().DryRun(t.Context(), enginetest.Tenant, s, p)
	require.NoError(t, err)
	seqs := []int64{}
	fired := 0
	for _, v := range got.Verdicts {
		seqs = append(seqs, v.EventSeq)
		if v.Fires {
			fired++
		}
	}
	require.Equal(t, fired, got.Fired)
	require.NotEmpty(t, got.Notes)
	return got, seqs
}

func TestDryRun_OverTheLog(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	_, seqs := dryRun(t, b, draft("bug"), ops.DryRunParams{})
	require.Empty(t, seqs, "a tenant without a log")
	for i := range 6 {
		card := fmt.Sprint("c", i)
		b.Create(t, card, "open", []string{"bug", "docs"}[i%2])
		b.Relayed(t, card)
	}
	first, err := b.Allocate(ctx, enginetest.Tenant, 1)
	require.NoError(t, err)
	require.NoError(t, b.Real.EventFillVoids(ctx, enginetest.Tenant, []int64{first}))
	b.Create(t, "c7", "open", "bug")
	b.Relayed(t, "c7") // 8; no tail has read any
	got, seqs := dryRun(t, b, draft("bug"), ops.DryRunParams{})
	require.Equal(t, []int64{8, 6, 5, 4, 3, 2, 1}, seqs, "newest first, no void")
	require.Equal(t, 4, got.Fired, "neither enabled nor active: that is not looked at")
	require.Zero(t, got.Next)
	require.Equal(t, "c7", got.Verdicts[0].CardID)
	require.Equal(t, tracker.KindCreated, got.Verdicts[0].EventKind)
	require.Equal(t, enginetest.Mona, got.Verdicts[0].Actor)

	got, seqs = dryRun(t, b, draft("bug"), ops.DryRunParams{Last: 3})
	require.Equal(t, []int64{8, 6, 5}, seqs)
	require.EqualValues(t, 5, got.Next)
	got, seqs = dryRun(t, b, draft("bug"), ops.DryRunParams{Last: 3, BeforeSeq: got.Next})
	require.Equal(t, []int64{4, 3, 2}, seqs)
	got, seqs = dryRun(t, b, draft("bug"), ops.DryRunParams{Last: 3, BeforeSeq: got.Next})
	require.Equal(t, []int64{1}, seqs)
	require.Zero(t, got.Next)
	require.Empty(t, b.Rows(t))
}

func TestDryRun_LogWithGaps(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	_, err := b.Allocate(ctx, enginetest.Tenant, 5000)
	require.NoError(t, err)
	require.NoError(t, b.Real.EventInsertMany(ctx, enginetest.Tenant, []trigger.Event{b.LateEvent(7), {
		TenantID: enginetest.Tenant, Seq: 4990, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{EID: "board:x", Kind: tracker.KindCreated, CardID: "x", After: &tracker.Snapshot{}},
	}}))
	// A dry run looks past so many seqs, and says where to go on.
	p := ops.DryRunParams{Last: 100}
	var all []int64
	runs := 0
	for range 6 {
		runs++
		got, seqs := dryRun(t, b, draft("bug"), p)
		all = append(all, seqs...)
		if got.Next == 0 {
			break
		}
		require.GreaterOrEqual(t, got.Next, max(orEnd(p.BeforeSeq)-1100, 1))
		p.BeforeSeq = got.Next
	}
	require.Equal(t, []int64{4990, 7}, all)
	require.Greater(t, runs, 3)
	_, seqs := dryRun(t, b, draft("bug"), ops.DryRunParams{CardID: "late"})
	require.Equal(t, []int64{7}, seqs, "a card's are found at once")
}

func orEnd(before int64) int64 {
	if before == 0 {
		return 5001
	}
	return before
}

func TestDryRun_OverACard(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Create(t, "c1", "open")
	b.Create(t, "c2", "open", "bug")
	b.Change(t, "c1", enginetest.AddLabel("bug"))
	for i := range 120 {
		b.Change(t, "c1", enginetest.Retitle(fmt.Sprint("Title ", i)))
		b.Relayed(t, "c1")
	}
	b.Relayed(t, "c2")
	got, seqs := dryRun(t, b, draft("bug"), ops.DryRunParams{CardID: "c1", Last: 1000})
	require.Len(t, seqs, 122)
	require.True(t, slices.IsSortedFunc(seqs, func(a, b int64) int { return int(b - a) }))
	require.Equal(t, 1, got.Fired)
	require.Zero(t, got.Next)
	var paged []int64
	for p := (ops.DryRunParams{CardID: "c1", Last: 50}); ; {
		got, part := dryRun(t, b, draft("bug"), p)
		paged = append(paged, part...)
		if p.BeforeSeq = got.Next; p.BeforeSeq == 0 {
			break
		}
	}
	require.Equal(t, seqs, paged)

	// Without time each page has one event, and none is left out.
	hurried := b.Explainer()
	hurried.Time = 0
	for _, card := range []string{"c1", ""} {
		paged = nil
		for p := (ops.DryRunParams{CardID: card, Last: 1000}); ; {
			got, err := hurried.DryRun(t.Context(), enginetest.Tenant, draft("bug"), p)
			require.NoError(t, err)
			require.LessOrEqual(t, len(got.Verdicts), 1)
			for _, v := range got.Verdicts {
				if v.CardID == "c1" {
					paged = append(paged, v.EventSeq)
				}
			}
			if p.BeforeSeq = got.Next; p.BeforeSeq == 0 {
				break
			}
		}
		require.Equal(t, seqs, paged)
	}
	_, seqs = dryRun(t, b, draft("bug"), ops.DryRunParams{CardID: "nobody"})
	require.Empty(t, seqs)
}

func TestDryRun_Refusals(t *testing.T) {
	b := enginetest.Embedded(t)
	for field, c := range map[string]struct {
		change func(*trigger.Subscription)
		p      ops.DryRunParams
	}{
		"name":      {func(s *trigger.Subscription) { s.ID = "" }, ops.DryRunParams{}},
		"bot":       {func(s *trigger.Subscription) { s.BotID = "" }, ops.DryRunParams{}},
		"on, if":    {func(s *trigger.Subscription) { s.If = trigger.Conditions{} }, ops.DryRunParams{}},
		"tenant_id": {func(s *trigger.Subscription) { s.TenantID = "other" }, ops.DryRunParams{}},
		"requires":  {func(s *trigger.Subscription) { s.Requires = []string{"telepathy"} }, ops.DryRunParams{}},
		"last":      {func(*trigger.Subscription) {}, ops.DryRunParams{Last: ops.DryRunLastMax + 1}},
		"before":    {func(*trigger.Subscription) {}, ops.DryRunParams{BeforeSeq: -1}},
	} {
		s := draft("bug")
		c.change(s)
		_, err := b.Explainer().DryRun(t.Context(), enginetest.Tenant, s, c.p)
		var fe *tracker.FieldError
		require.ErrorAs(t, err, &fe, field)
		require.Equal(t, field, fe.Field)
	}
	_, err := b.Explainer().DryRun(t.Context(), enginetest.Tenant, draft("bug"), ops.DryRunParams{Last: -1})
	require.Error(t, err)
	_, err = b.Explainer().SubscriptionLog(t.Context(), enginetest.Tenant, "s1", 0, ops.LogMax+1)
	require.Error(t, err)
}

// A verdict comes through as the matcher gave it, conditions and all, in a dry
// run and in an explanation.
func TestDryRun_VerdictsAreTheMatchers(t *testing.T) {
	b := enginetest.Embedded(t)
	sub := owing(t, b)
	readLog(t, b, "c1", byBot("docs"))
	readLog(t, b, "c1", enginetest.Retitle("Other"))
	m, err := match.New(sub)
	require.NoError(t, err)
	got, seqs := dryRun(t, b, sub, ops.DryRunParams{})
	require.Equal(t, []int64{3, 2, 1}, seqs)
	events := b.Events(t)
	for i, v := range got.Verdicts {
		want := m.Verdict(&events[2-i])
		if want.Conditions == nil {
			want.Conditions = []match.Condition{}
		}
		require.Equal(t, want, v.Verdict)
	}
	e := b.RequireExplained(t, "c1", "s1", ops.AnswerPending)
	require.Equal(t, got.Verdicts[2].Verdict, *e.Verdict)
	require.Equal(t, got.Verdicts[0].Verdict, *e.Latest)
}

func TestSubscriptionLog(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	b.Subscribe(t, "s2", "bug")
	for i := range 7 {
		card := fmt.Sprint("c", i)
		b.Create(t, card, "open", "bug")
		b.Relayed(t, card)
	}
	b.Drain(t)
	b.Decide(t, *b.Row(t, failedRow(t, b, 3)), trigger.ActionDiscard)
	x := b.Explainer()
	var seqs []int64
	answers := map[int64]ops.Answer{}
	for before := int64(0); ; {
		page, err := x.SubscriptionLog(t.Context(), enginetest.Tenant, "s1", before, 3)
		require.NoError(t, err)
		require.LessOrEqual(t, len(page.Entries), 3)
		for _, e := range page.Entries {
			seqs = append(seqs, e.EventSeq)
			answers[e.EventSeq] = e.Answer
			require.Equal(t, trigger.EffectID(trigger.EventID(enginetest.Tenant, e.EventSeq), "s1"), e.ID)
			require.Equal(t, fmt.Sprint("c", e.EventSeq-1), e.CardID)
			require.NotEmpty(t, e.Sentence)
		}
		if before = page.Next; before == 0 {
			break
		}
	}
	require.Equal(t, []int64{7, 6, 5, 4, 3, 2, 1}, seqs)
	require.Equal(t, ops.AnswerDiscarded, answers[3])
	require.Equal(t, ops.AnswerPending, answers[4])
	_, err := x.SubscriptionLog(t.Context(), enginetest.Tenant, "s9", 0, 3)
	require.ErrorIs(t, err, tracker.ErrNotFound)
}

// failedRow claims s1's rows, has that of the seq fail, and hands the others
// back; it returns the id.
func failedRow(t *testing.T, b *enginetest.Bundle, seq int64) string {
	t.Helper()
	id := trigger.EffectID(trigger.EventID(enginetest.Tenant, seq), "s1")
	rows, err := b.Real.EffectClaim(t.Context(), b.ClaimParams(enginetest.Lane, 100, 1e12))
	require.NoError(t, err)
	for _, row := range rows {
		s := trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: trigger.StatePending, HandBack: true, NotBefore: b.Real.Now()}
		if row.ID == id {
			s.To, s.HandBack, s.Reason = trigger.StateFailed, false, trigger.ReasonPermanent
		}
		require.True(t, b.Settle(t, s))
	}
	return id
}

func TestDryRun_ForeseesFailures(t *testing.T) {
	b := enginetest.Embedded(t)
	bot := &trigger.Bot{TenantID: enginetest.Tenant, ID: "bot1", Revision: 1}
	bot.URL = `http://bot.invalid/${key}/${"ui" in card.labels ? "ui" : ""}/run`
	bot.ToStored()
	require.NoError(t, b.Real.Bots().Save(t.Context(), bot))
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Create(t, "c2", "open", "bug", "ui")
	b.Relayed(t, "c2")
	got, _ := dryRun(t, b, draft("bug"), ops.DryRunParams{})
	require.Empty(t, got.Verdicts[0].Failure)
	require.Contains(t, got.Verdicts[1].Failure, "url: ")

	sweep, idle := draft("bug"), draft("bug")
	sweep.On.Schedule = "0 9 * * *"
	idle.Idle = "1d"
	for _, s := range []*trigger.Subscription{sweep, idle} {
		s.On.BoardID = b.Card(t, "c1").BoardID
		s.When = `1 / (2 - size(card.labels)) == 1`
		got, err := ops.NewExplainer(b.Real).DryRun(t.Context(), enginetest.Tenant, s, ops.DryRunParams{})
		require.NoError(t, err)
		require.Equal(t, 1, got.Matching.Total)
		require.Equal(t, 1, got.Matching.Errors)
		for _, card := range got.Matching.Cards {
			require.Equal(t, card.ID == "c1", card.Failure != "", card)
		}
	}
}
