package partialrows

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// These are the ids of a World's tenant and board.
const (
	Tenant = "acme"
	Board  = "work"
)

// Cards are the ids of a World's cards. The first two block each other.
var Cards = []string{"c1", "c2", "c3", "c4"}

// dice draws the values of rows from small sets, so that rows often have something in common.
type dice struct {
	*rand.Rand
	now time.Time
	// full says that no row's slot is over.
	full bool
	// cards are those that have rows.
	cards []string
}

func pick[T any](d dice, values ...T) T { return values[d.IntN(len(values))] }

func (d dice) past() time.Time {
	ago := pick(d, time.Second, 3*time.Minute, 20*time.Minute, 5*time.Hour, 30*time.Hour)
	return d.now.Add(-ago - time.Duration(d.IntN(1000))*time.Millisecond)
}

func (d dice) maybePast() time.Time { return pick(d, time.Time{}, d.past()) }

func (d dice) anyTime() time.Time { return pick(d, d.past(), d.now.Add(time.Hour)) }

func fill(t *testing.T, store *Store, seed uint64) *World {
	t.Helper()
	ctx := t.Context()
	d := dice{rand.New(rand.NewPCG(seed, 0)), store.Now(), seed%2 == 0, Cards} //nolint:gosec // the rows must repeat
	d.cards = Cards[:pick(d, 1, len(Cards))]
	w := &World{Store: store, Bots: []trigger.Bot{
		{ID: "agent", BotSpec: trigger.BotSpec{Reports: true, RunningMax: pick(d, 1, 2, 8)}},
		{ID: "runner", BotSpec: trigger.BotSpec{Kind: trigger.BotPull, Route: trigger.RouteActor}},
		{ID: "slack", BotSpec: trigger.BotSpec{Kind: trigger.BotSlack}},
	}}
	today := d.now.Format(time.DateOnly)
	require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: Tenant, Revision: 1, LaunchesPerDay: d.IntN(2)}))
	require.NoError(t, store.Usage().Save(ctx, &trigger.Usage{TenantID: Tenant, Day: today, At: d.now, Launches: 1, Revision: 1}))
	require.NoError(t, store.Instances().Save(ctx, &trigger.Instance{TenantID: Tenant, BotID: "runner", Name: "w1", At: d.now.Add(-5 * time.Second), Revision: 1}))
	require.NoError(t, store.Boards().Save(ctx, &tracker.Board{TenantID: Tenant, ID: Board, Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}}}}))
	require.NoError(t, store.Replicas().Save(ctx, &trigger.Replica{Name: "w1", At: d.now, Revision: 1}))
	require.NoError(t, store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: Tenant, Lane: trigger.LaneBot("agent"), Due: d.past()}}))
	if d.IntN(4) == 0 {
		require.NoError(t, store.Pauses().Save(ctx, &trigger.Pause{TenantID: Tenant, BotID: "agent", By: "mona", At: d.now, Revision: 1}))
	}
	for i := range w.Bots {
		bot := &w.Bots[i]
		bot.TenantID = Tenant
		bot.Revision = 1
		require.NoError(t, store.Bots().Save(ctx, bot))
		sub := trigger.Subscription{TenantID: Tenant, ID: "to-" + bot.ID, Revision: 1, UpdatedAt: d.past(), SubscriptionSpec: trigger.SubscriptionSpec{
			BotID: bot.ID, If: trigger.Conditions{LabelsAll: []string{"go"}}, Outsiders: trigger.OutsidersHold,
			Order: trigger.OrderCard, WaitForBlockers: true, MaxPerCard: new(1 + d.IntN(2)),
		}}
		require.NoError(t, store.Subscriptions().Save(ctx, &sub))
		w.Subs = append(w.Subs, sub)
	}
	for seq := range pick[int64](d, 6, 6, 15, 40) { // many rows have more relations, and few hide less
		row := d.row(seq+1, &w.Subs[pick(d, 0, 0, 1, 1, 2)])
		if launch := seq - 1 - d.Int64N(3); launch >= 0 && d.IntN(4) == 0 && !w.Rows[launch].IsThen() {
			d.follow(&row, &w.Rows[launch])
		}
		w.Rows = append(w.Rows, row)
	}
	_, err := store.EffectMaterialize(ctx, Tenant, w.Rows)
	require.NoError(t, err)
	_, err = store.HeadLift(ctx, Tenant)
	require.NoError(t, err)
	for i, id := range Cards {
		require.NoError(t, store.CardsWrite(ctx, tracker.CardWrite{Next: d.card(i, id, w.Rows)})[0])
	}
	return w
}

func (d dice) card(i int, id string, rows []trigger.Effect) *tracker.Card {
	card := &tracker.Card{TenantID: Tenant, ID: id, BoardID: Board, ColumnID: "todo", Position: id, Incarnation: "one", Rev: 1, LastWrite: id}
	if i < 2 {
		card.BlockedBy = []tracker.Blocker{{CardID: Cards[1-i]}}
	}
	for j := range rows {
		if row := &rows[j]; row.CardID == id {
			card.Labelings = append(card.Labelings, tracker.Labeling{Label: fmt.Sprint("label", j), UsedBy: row.ID})
			if d.IntN(3) == 0 {
				card.ActionMarks = append(card.ActionMarks, tracker.ActionMark{Effect: row.ID})
			}
		}
	}
	return card
}

func (d dice) row(seq int64, sub *trigger.Subscription) trigger.Effect {
	cardID := pick(d, d.cards...)
	row := trigger.Effect{
		ID: trigger.EffectID(trigger.EventID(Tenant, seq), sub.ID), Key: fmt.Sprint("key", seq), TenantID: Tenant, EventSeq: seq,
		Kind: trigger.KindLaunch, Lane: trigger.LaneBot(sub.BotID), SubscriptionID: sub.ID, BotID: sub.BotID, CardID: cardID, CardRev: 9, SubscriptionRevision: 1,
		State:     pick(d, append(trigger.States(), trigger.StatePending, trigger.StateRunning, trigger.StateDone, trigger.StateDone, trigger.StateFailed)...),
		CreatedAt: d.past(), UpdatedAt: d.past(), ClaimedAt: d.maybePast(), DueAt: d.maybePast(), NotBefore: d.anyTime(), AnnounceAt: d.maybePast(),
		FailingSince: d.maybePast(), DeliveryStartedAt: d.maybePast(), DoubtUntil: pick(d, time.Time{}, d.anyTime()),
		ClaimID: pick(d, "", "claim1", "claim2"), Worker: pick(d, "w1", "w2"), Person: pick(d, "", "mona"), OrderKey: sub.OrderKey(cardID),
		Attempts: d.IntN(3), Generation: pick(d, 0, 0, 0, 1, 3), RunID: strconv.FormatInt(seq, 10), Told: d.IntN(2), HasThen: d.IntN(2) == 0,
		CountedOn: pick(d, "", d.now.Format(time.DateOnly)), Consume: pick(d, nil, []string{"go"}),
		Slot:    pick(d, "", "", trigger.SlotID(Tenant, sub.BotID, int(seq))),
		Left:    pick(d, nil, nil, &trigger.Departure{Stops: true}),
		History: pick(d, nil, []trigger.HistoryEntry{{Action: trigger.ActionRelease, Reason: trigger.ReasonOutsider, At: d.past()}}),
		Errors:  pick(d, nil, []trigger.AttemptError{{At: d.past(), Message: pick(d, "refused", "timeout"), Status: pick(d, 0, 401)}}),
		Run:     pick(d, nil, d.run()),
		Event: trigger.Event{TenantID: Tenant, Seq: seq, Source: trigger.SourceBoard, LoggedAt: d.past(), BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprint("event", seq), Kind: pick(d, tracker.KindLabeled, tracker.KindCommented), At: d.past(), Bulk: pick(d, "", "bulk"), BoardID: pick(d, Board, Board, Board, "other"),
			CardRev: seq, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, Account: tracker.Account{Presumed: pick(d, "", tracker.Outsider)},
			CardID: cardID, Card: "work-" + cardID, After: &tracker.Snapshot{Title: "Card " + cardID}, Cause: tracker.Cause{}.With(fmt.Sprint("earlier", seq), cardID),
		}},
	}
	if d.full {
		row.DoubtUntil = d.now.Add(time.Hour)
	}
	d.conclude(&row)
	d.vary(&row)
	return row
}

func (d dice) run() *trigger.Run {
	state := pick(d, trigger.RunGoing, trigger.RunNeedsInput, trigger.RunNeedsInput, trigger.RunSucceeded, trigger.RunFailed)
	return &trigger.Run{
		State: state, Text: pick(d, "Testing", "Which one?"), URL: pick(d, "", fmt.Sprint("https://runs.example/", d.IntN(100))),
		StartedAt: d.past(), HeardAt: d.past(), StopAt: d.maybePast(), Steps: []trigger.RunStep{{N: 1, At: d.past(), State: pick(d, state, trigger.RunRetried)}},
		Replies: pick(d, nil, []trigger.Reply{{N: 1, At: d.past(), Text: "The first one"}}),
	}
}

// conclude sets the fields that depend on the row's state.
func (d dice) conclude(row *trigger.Effect) {
	switch row.State {
	case trigger.StateDone:
		row.Outcome = pick(d, trigger.OutcomeLaunched, trigger.OutcomeSucceeded, trigger.OutcomeApplied, trigger.OutcomeLoopCut)
		row.DoneAt = d.past()
	case trigger.StateFailed:
		row.Reason = pick(d, trigger.ReasonPermanent, trigger.ReasonExhausted, trigger.ReasonRunFailed)
		row.MadeGoodBy = pick(d, "", "", "a later row")
	case trigger.StateHeld:
		row.Reason = pick(d, trigger.ReasonPaused, trigger.ReasonApproval)
	case trigger.StateWaiting:
		row.Reason = pick(d, trigger.ReasonOrder, trigger.ReasonOrder, trigger.ReasonBlocked, trigger.ReasonNotDue)
	}
}

// vary turns some launches into rows of other kinds.
func (d dice) vary(row *trigger.Effect) {
	switch d.IntN(18) {
	case 0:
		row.Lane = trigger.LanePromotions
	case 1, 2:
		row.Kind = trigger.KindAction
		row.BotID = ""
		row.Lane = trigger.LanePromotions
	case 3:
		row.Kind = trigger.KindProjection
		row.ProjectionID = "mirror"
	case 4, 5:
		row.Kind = trigger.KindProjection
		row.HookID = "tracker"
		row.Event.Kind = pick(d, row.Event.Kind, trigger.KindDelivery)
	case 6:
		row.HookID = "tracker"
	case 7:
		row.Kind = "of a newer version"
	}
}

// follow turns a row into one of the `then` rows of a launch.
func (d dice) follow(row, launch *trigger.Effect) {
	row.Cue = &trigger.Cue{Moment: pick(d, trigger.MomentStarted, trigger.MomentSucceeded), Step: int(row.EventSeq), StartedAt: d.past()}
	row.ID = trigger.ThenID(launch.ID, row.Cue)
	row.Kind = trigger.KindAction
	row.LaunchID = launch.ID
	row.SubscriptionID = launch.SubscriptionID
	row.CardID = launch.CardID
}
