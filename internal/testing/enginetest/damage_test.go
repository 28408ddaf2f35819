package enginetest

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// An event is too large by whatever it holds, and its poison row holds none of it.
func TestT5_AllOfAnEventCountsForItsSize(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", engine.EventMaxBytes)
	for what, e := range map[string]tracker.BoardEvent{
		"actor":    {Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona", Name: long}},
		"external": {After: &tracker.Snapshot{External: &tracker.External{URL: long}}},
		"cause":    {Cause: tracker.Cause{Chain: slices.Repeat([]tracker.CauseLink{{SubscriptionID: "s1", CardID: "c1"}}, 50_000)}},
	} {
		t.Run(what, func(t *testing.T) {
			Virtual(t, accepts, func(t *testing.T, r *Replica) {
				r.Subscribe(t, Tenant, "s1", "bot", "bug")
				r.CreateCard(t, Tenant, "c0")
				seq, err := r.Store.SeqAllocate(t.Context(), Tenant, 1, false)
				require.NoError(t, err)
				e.EID, e.Kind, e.CardID = "board:large", tracker.KindCreated, "c1"
				if e.After == nil {
					e.After = &tracker.Snapshot{}
				}
				require.NoError(t, r.Store.EventInsertMany(t.Context(), Tenant, []trigger.Event{{TenantID: Tenant, Seq: seq, Source: trigger.SourceBoard, BoardEvent: e}}))
				r.Drain(t, Tenant)
				rows := r.Rows(t, Tenant)
				require.Len(t, rows, 1)
				require.Equal(t, trigger.ReasonPoison, rows[0].Reason)
				text, err := json.Marshal(rows[0])
				require.NoError(t, err)
				require.Less(t, len(text), 2000)
			})
		})
	}
}

// damaged is a store with a card that can't be decoded.
type damaged struct {
	*boardmem.Store
	card string
}

var errDamaged = errors.New("the card can't be decoded")

func (s damaged) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	if slices.Contains(ids, s.card) {
		return nil, errDamaged
	}
	return s.Store.CardsGet(ctx, tenantID, ids)
}

// A card that can't be decoded fails its own row, and none that was claimed with it.
func TestW6_ADamagedCardFailsItsOwnRow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		mem := boardmem.New()
		emitting := NewReplica(mem, "r1", accepts)
		emitting.Bot(t, Tenant, "bot")
		emitting.Subscribe(t, Tenant, "s1", "bot", "bug")
		for _, id := range []string{"c1", "bad", "c2"} {
			emitting.CreateCard(t, Tenant, id, "bug")
		}
		emitting.Drain(t, Tenant)
		r := NewReplica(damaged{mem, "bad"}, "r2", accepts)
		r.StartCore(t)
		Pass(10 * time.Second)
		for _, row := range r.Rows(t, Tenant) {
			require.Equal(t, row.CardID != "bad", row.State == trigger.StateDone, row.CardID)
			require.Equal(t, row.CardID == "bad", len(row.Errors) > 0, row.CardID)
		}
	})
}
