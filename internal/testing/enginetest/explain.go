package enginetest

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// readOnly is a store that can be read, as far as explaining needs; every
// other method is missing, and a call of it fails the test.
type readOnly struct {
	trigger.Store // nil
	from          trigger.Store
}

func (r readOnly) Now() time.Time { return r.from.Now() }

func (readOnly) InternalPorts() trigger.InternalPorts { return nil }

func (r readOnly) BoardLists() trigger.Table[trigger.BoardList] { return r.from.BoardLists() }

func (r readOnly) EffectsInLines(ctx context.Context, tenantID string, orderKeys []string, limit int) (map[string][]trigger.Effect, error) {
	return r.from.EffectsInLines(ctx, tenantID, orderKeys, limit)
}

func (r readOnly) Boards() trigger.Table[tracker.Board] { return r.from.Boards() }

func (r readOnly) Bots() trigger.Table[trigger.Bot] { return r.from.Bots() }

func (r readOnly) Tenants() trigger.Table[trigger.Tenant] { return r.from.Tenants() }

func (r readOnly) Usage() trigger.Table[trigger.Usage] { return r.from.Usage() }

func (r readOnly) Hooks() trigger.Table[trigger.Hook] { return r.from.Hooks() }

func (r readOnly) HookStates() trigger.Table[trigger.HookState] { return r.from.HookStates() }

func (r readOnly) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	return r.from.EventList(ctx, tenantID, after, upTo)
}

func (r readOnly) EventRefs(ctx context.Context, tenantID string, after, upTo int64, limit int) ([]trigger.EventRef, error) {
	return r.from.EventRefs(ctx, tenantID, after, upTo, limit)
}

func (r readOnly) EventListByCard(ctx context.Context, tenantID, cardID string, before int64, limit int) ([]trigger.Event, error) {
	return r.from.EventListByCard(ctx, tenantID, cardID, before, limit)
}

func (r readOnly) EffectGet(ctx context.Context, tenantID, id string) (*trigger.Effect, error) {
	return r.from.EffectGet(ctx, tenantID, id)
}

func (r readOnly) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	return r.from.EffectList(ctx, q)
}

func (r readOnly) Subscriptions() trigger.Table[trigger.Subscription] {
	return intercept.Table(r.from.Subscriptions(), func(_ context.Context, call, _ string, do func() error) error {
		if call == "Save" || call == "Delete" {
			panic("explaining writes nothing")
		}
		return do()
	})
}

func (r readOnly) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	return r.from.CardsGet(ctx, tenantID, ids)
}

func (r readOnly) CardComments(ctx context.Context, tenantID, id string) ([]tracker.Comment, error) {
	return r.from.CardComments(ctx, tenantID, id)
}

func (r readOnly) HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error) {
	return r.from.HeadGet(ctx, tenantID)
}

func (r readOnly) Pauses() trigger.Table[trigger.Pause] { return r.from.Pauses() }

// Explainer returns an explainer that can only read the store.
func (b *Bundle) Explainer() *ops.Explainer {
	x := ops.NewExplainer(readOnly{from: b.Real})
	x.Time = wait.Deadline // on a busy machine, the default would cut answers short
	return x
}

// RequireExplained explains a card for a subscription, and checks the answer and what
// its sentence says.
func (b *Bundle) RequireExplained(t *testing.T, card, sub string, want ops.Answer, says ...string) *ops.Explanation {
	t.Helper()
	got, err := b.Explainer().Explain(t.Context(), Tenant, card, sub)
	require.NoError(t, err)
	require.Equal(t, want, got.Answer, got.Sentence)
	for _, s := range says {
		require.Contains(t, got.Sentence, s)
	}
	require.True(t, strings.HasSuffix(got.Sentence, "."), "a sentence: %s", got.Sentence)
	require.NotContains(t, got.Sentence, "..")
	require.Equal(t, card, got.CardID)
	require.Equal(t, sub, got.Subscription)
	if got.Row != nil {
		// The subscription's log says the same of the row.
		page, err := b.Explainer().SubscriptionLog(t.Context(), Tenant, sub, 0, ops.LogMax)
		require.NoError(t, err)
		i := slices.IndexFunc(page.Entries, func(e ops.LogEntry) bool { return e.ID == got.Row.ID })
		if !strings.HasSuffix(got.Row.ID, "!") { // the event's, not the subscription's
			require.GreaterOrEqual(t, i, 0)
			require.Equal(t, want, page.Entries[i].Answer)
			require.Equal(t, *got.Row, page.Entries[i])
		}
	}
	return got
}
