package enginetest

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// ColumnAndComments returns c1's column and comments, once the actions have had a second.
func (r *Replica) ColumnAndComments(t *testing.T) string {
	t.Helper()
	Pass(time.Second)
	card, err := r.Board.CardGet(t.Context(), Tenant, "c1")
	require.NoError(t, err)
	comments, err := r.Store.CardComments(t.Context(), Tenant, "c1")
	require.NoError(t, err)
	parts := []string{card.ColumnID}
	for _, c := range comments {
		parts = append(parts, c.Body)
	}
	return strings.Join(parts, ", ")
}

// Decide applies an operator's action to a row, and lets a second pass.
func (r *Replica) Decide(t *testing.T, id string, action trigger.Action) {
	t.Helper()
	_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: id, Action: action, By: "mona"})
	require.NoError(t, err)
	Pass(time.Second)
}

// Fetch asks for a launch as an instance of the bot does, and waits for a second.
func (r *Replica) Fetch(t *testing.T, instance, id string, keeps ...string) []engine.Fetched {
	t.Helper()
	bot, err := r.Store.Bots().Get(t.Context(), Tenant, "bot")
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	got, err := r.Worker.Fetch(ctx, bot, engine.Fetch{ID: id, Instance: instance, Max: 1, Keeps: keeps})
	require.NoError(t, err)
	return got
}

// Subscription returns the subscription as it is now.
func (r *Replica) Subscription(t *testing.T, id string) *trigger.Subscription {
	t.Helper()
	s, err := r.Store.Subscriptions().Get(t.Context(), Tenant, id)
	require.NoError(t, err)
	return s
}

// Edit saves a change of the subscription.
func (r *Replica) Edit(t *testing.T, id string, change func(*trigger.Subscription)) {
	t.Helper()
	s := r.Subscription(t, id)
	change(s)
	s.Edited(r.Store.Now())
	require.NoError(t, r.Store.Subscriptions().Save(t.Context(), s))
}

// States counts the tenant's rows by their states.
func (r *Replica) States(t *testing.T) map[trigger.State]int {
	t.Helper()
	out := make(map[trigger.State]int)
	for _, row := range r.Rows(t, Tenant) {
		out[row.State]++
	}
	return out
}

// PauseSub pauses a subscription.
func (r *Replica) PauseSub(t *testing.T, id string) {
	t.Helper()
	_, err := r.Dead.SubscriptionPause(t.Context(), Tenant, id, "mona", "")
	require.NoError(t, err)
}

// ResumeSub resumes a subscription.
func (r *Replica) ResumeSub(t *testing.T, id string) {
	t.Helper()
	_, _, err := r.Dead.SubscriptionResume(t.Context(), Tenant, id, "mona")
	require.NoError(t, err)
}

// ReportingBot creates a bot that reports its runs.
func (r *Replica) ReportingBot(t *testing.T, id string, with ...func(*trigger.BotSpec)) {
	t.Helper()
	spec := trigger.BotSpec{URL: "http://bot.invalid/" + id, Reports: true}
	for _, f := range with {
		f(&spec)
	}
	require.NoError(t, r.Store.Bots().Save(t.Context(), &trigger.Bot{TenantID: Tenant, ID: id, BotSpec: spec, Secret: "s", Revision: 1}))
}

// Report reports on the run of a row, as its bot does.
func (r *Replica) Report(t *testing.T, row *trigger.Effect, state trigger.RunState, text string) *trigger.Effect {
	t.Helper()
	got, err := r.Runs.Report(t.Context(), Tenant, row.ID, row.Generation, &trigger.Report{State: state, Text: text})
	require.NoError(t, err)
	return got
}

// Kinds returns the kinds of the events about rows in the log, in order.
func (r *Replica) Kinds(t *testing.T) (kinds []string) {
	t.Helper()
	events, err := r.Store.EventList(t.Context(), Tenant, 0, 1_000_000)
	require.NoError(t, err)
	for _, e := range events {
		if trigger.IsEffectEvent(e.Kind) {
			kinds = append(kinds, string(e.Kind))
		}
	}
	return kinds
}

// Schedule makes an enabled subscription with a schedule.
func (r *Replica) Schedule(t *testing.T, id, bot, schedule string, with ...func(*trigger.Subscription)) {
	t.Helper()
	s := &trigger.Subscription{TenantID: Tenant, ID: id, SubscriptionSpec: trigger.SubscriptionSpec{BotID: bot, On: trigger.EventFilter{Schedule: schedule}}}
	for _, f := range with {
		f(s)
	}
	s.Edited(r.Store.Now())
	require.NoError(t, match.Validate(s))
	require.NoError(t, r.Store.Subscriptions().Save(t.Context(), s))
}

// LimitPerDay sets the tenant's daily limit of launches.
func (r *Replica) LimitPerDay(t *testing.T, perDay int) {
	t.Helper()
	limited := &trigger.Tenant{ID: Tenant, Revision: 1, LaunchesPerDay: perDay}
	if have, err := r.Store.Tenants().Get(t.Context(), "", Tenant); err == nil {
		limited.Revision = have.Revision + 1
	}
	require.NoError(t, r.Store.Tenants().Save(t.Context(), limited))
}

// Count counts the rows in a state.
func (r *Replica) Count(t *testing.T, state trigger.State) (n int) {
	t.Helper()
	for _, row := range r.Rows(t, Tenant) {
		if row.State == state {
			n++
		}
	}
	return n
}
