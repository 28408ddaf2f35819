package cli

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestStatusReadsOnlyTheItemsOfInboxesThatCanHaveSome(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	for _, id := range []string{"acme", "unused"} {
		require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Name: id, Revision: 1}))
	}
	row := trigger.Effect{ID: trigger.EffectID(trigger.EventID("acme", 1), "s"), TenantID: "acme", EventSeq: 1, State: trigger.StateDone}
	_, err := store.EffectMaterialize(t.Context(), "acme", []trigger.Effect{row})
	require.NoError(t, err)
	_, err = store.HeadLift(t.Context(), "acme")
	require.NoError(t, err)
	_, token, err := api.TokenCreate(t.Context(), store, api.TokenParams{Name: "t", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte(token), 0o600))
	handler := api.New(api.Params{Store: store, Sealer: clitest.NewSealer(t), Logger: zerolog.Nop()})

	var mu sync.Mutex
	var calls []string
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/inbox") {
			mu.Lock()
			calls = append(calls, r.URL.RequestURI())
			mu.Unlock()
		}
		handler.ServeHTTP(w, r)
	}))
	defer srv.Close()
	require.NotContains(t, command(t, "status", "--fleet", "--server", srv.URL, "--token-file", file).err, "can't be read")
	require.Equal(t, []string{"/v1/tenants/acme/inbox?items_only=true&texts=true"}, calls)
}
