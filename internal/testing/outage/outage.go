// Package outage fills a store with the failed and waiting launches of many tenants.
package outage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// eventKind is the custom event that fires each trigger.
const eventKind = "order.paid"

// Tenant has a bot named deploy, which has no URL, and its trigger ship. Their ids differ in each tenant.
type Tenant struct {
	ID  string
	Bot *trigger.Bot
	Sub *trigger.Subscription
	// Began is the time of each row's first error. The last error is an hour later.
	Began time.Time
	seq   int64
}

// NewTenant creates the tenant with a number, such as t007.
func NewTenant(tb testing.TB, store trigger.Store, n int) *Tenant {
	tb.Helper()
	t := &Tenant{ID: fmt.Sprintf("t%03d", n), Began: store.Now().Add(-2 * time.Hour).UTC().Truncate(time.Millisecond)}
	t.Bot = &trigger.Bot{TenantID: t.ID, ID: "deploy~aa" + t.ID, Revision: 1}
	t.Bot.Body = `{"txt": "go"}`
	t.Sub = &trigger.Subscription{TenantID: t.ID, ID: "ship~aa" + t.ID, Revision: 1}
	t.Sub.BotID = t.Bot.ID
	t.Sub.On.Kinds = append(t.Sub.On.Kinds, eventKind)
	require.NoError(tb, store.Tenants().Save(tb.Context(), &trigger.Tenant{ID: t.ID, Revision: 1}))
	require.NoError(tb, store.Bots().Save(tb.Context(), t.Bot))
	require.NoError(tb, store.Subscriptions().Save(tb.Context(), t.Sub))
	return t
}

// Row returns another failed launch, whose error has a text of its own.
func (t *Tenant) Row(host string, status int) trigger.Effect {
	t.seq++
	word := strings.Map(func(digit rune) rune { return digit - '0' + 'a' }, fmt.Sprintf("%03d", t.seq))
	last := trigger.AttemptError{
		At: t.Began.Add(time.Hour), Attempt: 2, Status: status, Message: fmt.Sprintf("bot at %s returned %d", host, status), Said: "can't ship " + word,
	}
	last.Host = host
	row := trigger.Effect{
		ID: trigger.EffectID(trigger.EventID(t.ID, t.seq), t.Sub.ID), TenantID: t.ID, Kind: trigger.KindLaunch, Lane: trigger.LaneBot(t.Bot.ID),
		State: trigger.StateFailed, Reason: trigger.ReasonPermanent, Attempts: 2, BotID: t.Bot.ID, SubscriptionID: t.Sub.ID, SubscriptionRevision: 1,
		EventSeq: t.seq, Event: trigger.Event{TenantID: t.ID, Seq: t.seq}, Rendered: string(t.Bot.Body), CreatedAt: t.Began, UpdatedAt: last.At,
		Errors: []trigger.AttemptError{{At: t.Began, Attempt: 1, Message: "bot at former.example: connection refused"}, last},
	}
	row.Event.Kind = eventKind
	row.Event.Source = trigger.SourceCustom
	if status/100 == 5 {
		row.Reason = trigger.ReasonExhausted
	}
	row.SetTemplate(t.Sub, t.Bot)
	return row
}

// Untried returns another launch that is pending, and has no error.
func (t *Tenant) Untried() trigger.Effect {
	row := t.Row("", 0)
	row.State = trigger.StatePending
	row.Reason = ""
	row.Attempts = 0
	row.Errors = nil
	row.NotBefore = t.Began
	return row
}

// Retried returns another launch that is pending after its errors.
func (t *Tenant) Retried(host string, status int) trigger.Effect {
	row := t.Row(host, status)
	row.State = trigger.StatePending
	row.Reason = ""
	row.FailingSince = t.Began
	row.NotBefore = t.Began.Add(3 * time.Hour)
	return row
}

// Busy returns another launch that its bot has rejected as busy since a time.
func (t *Tenant) Busy(since time.Time) trigger.Effect {
	row := t.Untried()
	row.Busy = trigger.BusyStreak{Since: since, Count: 9}
	row.NotBefore = t.Began.Add(2*time.Hour + 10*time.Minute)
	return row
}

// Pause stores a pause of the tenant's bot, which has lasted since Began.
func (t *Tenant) Pause(tb testing.TB, store trigger.Store, p trigger.Pause) {
	tb.Helper()
	p.TenantID = t.ID
	p.BotID = t.Bot.ID
	p.At = t.Began
	p.Revision = 1
	require.NoError(tb, store.Pauses().Save(tb.Context(), &p))
}

// Add stores rows.
func (t *Tenant) Add(tb testing.TB, store trigger.Store, rows ...trigger.Effect) {
	tb.Helper()
	for page := range slices.Chunk(rows, 300) {
		_, err := store.EffectMaterialize(tb.Context(), t.ID, page)
		require.NoError(tb, err)
	}
}

// Correct changes the bot's template.
func (t *Tenant) Correct(tb testing.TB, store trigger.Store) {
	tb.Helper()
	t.Bot.Body = `{"text": "go"}`
	t.Bot.Revision++
	require.NoError(tb, store.Bots().Save(tb.Context(), t.Bot))
}

// Fleet is a list of tenants.
type Fleet []*Tenant

// Seed creates tenants, each with 8 launches that deploy.example rejected with 401, and 2 that chat.example failed
// with 503. Every third tenant also has 10 that crm.example rejected with 422. So 30 tenants have 400 failures.
func Seed(tb testing.TB, store trigger.Store, tenants int) (fleet Fleet) {
	tb.Helper()
	for n := range tenants {
		t := NewTenant(tb, store, n)
		var rows []trigger.Effect
		fail := func(count int, host string, status int) {
			for range count {
				rows = append(rows, t.Row(host, status))
			}
		}
		fail(8, "deploy.example", 401)
		fail(2, "chat.example", 503)
		if n%3 == 0 {
			fail(10, "crm.example", 422)
		}
		t.Add(tb, store, rows...)
		fleet = append(fleet, t)
	}
	return fleet
}

// Changed counts the rows that were written since Seed, by their status and state, such as "401 pending".
func (f Fleet) Changed(tb testing.TB, store trigger.Store) map[string]int {
	tb.Helper()
	counts := make(map[string]int)
	for _, t := range f {
		rows, err := store.EffectList(tb.Context(), trigger.EffectQuery{TenantID: t.ID, Limit: 100})
		require.NoError(tb, err)
		for i := range rows {
			if last := rows[i].Errors[1]; !rows[i].UpdatedAt.Equal(last.At) {
				counts[fmt.Sprint(last.Status, " ", rows[i].State)]++
			}
		}
	}
	return counts
}
