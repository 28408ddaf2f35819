package server

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/store/storeformat"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func withSealKeys(t *testing.T, keys string) option {
	t.Helper()
	sealer, err := seal.Parse(keys)
	require.NoError(t, err)
	return func(_ *bundle, p *Params) { p.Sealer = sealer }
}

// formatStore is a sharedStore.
type formatStore struct {
	trigger.Store
	err error
}

func (s *formatStore) CheckFormat(context.Context) error { return s.err }

func TestReadyzFailsWhenTheReplicaCannotWork(t *testing.T) {
	t.Parallel()
	store := &formatStore{}
	b := setup(t, func(_ *bundle, p *Params) {
		store.Store = p.Store
		p.Store = store
	})
	b.server.ready.Store(true)
	const fresh = -time.Hour // however slow the test is
	me := trigger.Replica{Name: "replica-1"}
	probe := func(beatAge time.Duration) string {
		me.Revision++
		me.At = b.Mem.Now().Add(-beatAge)
		require.NoError(t, b.Mem.Replicas().Save(t.Context(), &me))
		_ = b.server.readiness.round(t.Context())
		a := b.get(t, "", "/readyz")
		require.Equal(t, strings.Contains(a.Body, `"ready"`), a.Status == http.StatusOK)
		return a.Body
	}
	require.Contains(t, probe(fresh), `"ready"`)
	require.Contains(t, probe(2*heartbeatStale), "can't be read or written", "a role that may only read")
	store.err = errors.New("not authorized")
	require.Contains(t, probe(fresh), "can't be read or written")
	store.err = storeformat.Check(storeformat.Current + 1)
	require.Contains(t, probe(fresh), "format")
	store.err = nil
	require.Contains(t, probe(fresh), `"ready"`)

	store.err = storeformat.Check(storeformat.Current + 1)
	for range dataEvery - 1 {
		require.NoError(t, b.server.readiness.tick(t.Context()), "only the heartbeat is read")
	}
	require.ErrorIs(t, b.server.readiness.tick(t.Context()), storeformat.ErrUnsupported)
	_ = b.server.readiness.tick(t.Context())
	require.Contains(t, b.get(t, "", "/readyz").Body, "format", "a fresh heartbeat does not hide the fault")
	store.err = nil

	// Another process reseals with a key that this replica lacks.
	other, err := seal.Parse(seal.NewKey())
	require.NoError(t, err)
	for _, tenant := range []string{"acme", "other"} {
		secrets, err := trigger.ListSealedSecrets(t.Context(), b.Mem, tenant)
		require.NoError(t, err)
		for _, s := range secrets {
			sealed, err := other.Seal(s.Owner, []byte("x"))
			require.NoError(t, err)
			require.NoError(t, s.Replace(t.Context(), []trigger.Sealed{sealed}))
		}
	}
	require.Contains(t, probe(fresh), "opens none")
}

func TestMongoDBReportsAChangedFormat(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	require.NoError(t, store.CheckFormat(t.Context()))
	mark := func(marker map[string]any) {
		_, err := store.Database().Collection("schema").ReplaceOne(t.Context(), map[string]any{"_id": "format"}, marker)
		require.NoError(t, err)
	}
	defer mark(map[string]any{"format": storeformat.Current}) // other tests reuse the database
	for _, marker := range []map[string]any{{"format": storeformat.Current + 1}, {"format": storeformat.Current, "unfinished": "restore"}} {
		mark(marker)
		require.ErrorIs(t, store.CheckFormat(t.Context()), storeformat.ErrUnsupported)
	}
}

func TestReadyzFailsWithoutASealKey(t *testing.T) {
	t.Parallel()
	b := start(t, func(_ *bundle, p *Params) { p.Sealer = seal.Missing{} })
	require.Equal(t, http.StatusServiceUnavailable, b.get(t, "", "/readyz").Status)
}

func TestALostSealKeyCostsOnlyTheSecrets(t *testing.T) {
	t.Parallel()
	b := start(t, func(b *bundle, p *Params) {
		withSealKeys(t, seal.NewKey()+" lost:"+b.Sealer.KeyID())(b, p)
		p.Timing.RetryBase = servertest.Tick
		p.Timing.RetryCap = servertest.Tick
	})
	require.Equal(t, http.StatusOK, b.get(t, "", "/readyz").Status)
	require.Contains(t, b.Logs.String(), "the secret of acme/bot/implementer must be replaced")
	token := b.token(t, "")
	b.Subscribe(t)
	b.newCard(t)
	require.Equal(t, trigger.StatePending, servertest.Recv(t, b.Settled).To)
	require.Empty(t, b.Launched)

	a := b.send(t, token, http.MethodPost, "/v1/tenants/acme/bots/implementer/secret", "*", `{}`)
	require.Less(t, a.Status, 300, a.Body)
	var rotated struct{ Secret string }
	require.NoError(t, json.Unmarshal([]byte(a.Body), &rotated))
	require.Equal(t, rotated.Secret, string(servertest.Recv(t, b.Launched).Secret))
}

func TestAStoredBodyOutlivesItsSealKey(t *testing.T) {
	t.Parallel()
	links := func() *trigger.ReportLinks {
		sealer, err := seal.Parse(seal.NewKey())
		require.NoError(t, err)
		return &trigger.ReportLinks{Base: "http://localhost", Signer: sealer.(trigger.Signer)}
	}
	old, current := links(), links()
	row := &trigger.Effect{ID: "acme/000000000001|greet"}
	body := func(mark string) string { return `{"report_url":"` + mark + `","title":"report-url:guess"}` }
	want := current.Fill(row, &trigger.Bot{}, body(current.Mark(row)))
	require.Contains(t, want, "http://localhost/r/")
	require.Equal(t, want, current.Fill(row, &trigger.Bot{}, body(old.Mark(row))))
	const text = `{"title":"report-url:guess"}`
	require.JSONEq(t, text, current.Fill(row, &trigger.Bot{}, text))
}
