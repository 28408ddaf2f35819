package poll

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestNoWebhooks(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	rejected := trigger.HookDelivery{At: at.Add(time.Hour), Status: trigger.DeliveryRefused}
	heard := &trigger.HookState{Deliveries: []trigger.HookDelivery{rejected, {At: at, Status: trigger.DeliveryAccepted}}}
	hook := &trigger.Hook{Token: "sealed"}

	require.True(t, NoWebhooks(hook, &trigger.HookState{}, time.Time{}), "no webhook has arrived")
	require.False(t, NoWebhooks(hook, heard, at))
	require.True(t, NoWebhooks(hook, heard, at.Add(time.Minute)), "only a rejected one has arrived since")
	require.False(t, NoWebhooks(&trigger.Hook{}, &trigger.HookState{}, at), "polling needs a token")
	hook.Project = "https://github.com/users/mona/projects/1"
	require.True(t, NoWebhooks(hook, heard, at), "a person's project sends no webhooks")
}

// A tenant with many slow hooks leaves a place to others.
func TestTenantsShareTheTurns(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	for i := range 10 {
		require.NoError(t, store.Hooks().Save(t.Context(), &trigger.Hook{TenantID: "many", ID: fmt.Sprint("h", i, "~1"), Revision: 1, Token: "sealed"}))
	}
	s := New(Params{Store: store})
	s.Interval = 0
	for range turnsMax - 1 {
		e, err := s.next(t.Context())
		require.NoError(t, err)
		require.Equal(t, "many", e.TenantID)
	}
	e, err := s.next(t.Context())
	require.NoError(t, err)
	require.Nil(t, e)
	require.NoError(t, store.Hooks().Save(t.Context(), &trigger.Hook{TenantID: "acme", ID: "h~1", Revision: 1, Token: "sealed"}))
	e, err = s.next(t.Context())
	require.NoError(t, err)
	require.Equal(t, "acme", e.TenantID)
}

// Each issue of a repository can have a problem.
func TestAFewProblemsOfATurnAreKept(t *testing.T) {
	t.Parallel()
	turn := &Turn{}
	for range 1000 {
		turn.Note("octo/hello", errors.New("no card can have this"))
	}
	require.Len(t, turn.Problems, notesMax)
	require.Equal(t, "octo/hello: no card can have this", turn.Problems[0])
}
