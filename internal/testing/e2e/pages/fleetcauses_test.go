package pages_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/outage"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The causes of 400 failures fit on a phone's screen, and three clicks retry one of them in all tenants.
func TestThreeClicksRetryACauseOfTheFleet(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	fleet := outage.Seed(t, store, 30)
	fleet[1].Correct(t, store)
	require.NoError(t, store.Pauses().Save(t.Context(), &trigger.Pause{By: "test", At: store.Now(), Revision: 1}), "so retried launches stay queued")
	_, token, err := api.TokenCreate(t.Context(), store, api.TokenParams{Name: "ann", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	key := filepath.Join(t.TempDir(), "key")
	require.NoError(t, os.WriteFile(key, []byte(seal.NewKey()), 0o600))
	s := startAt(t, freeport.Address(t), "--mongo-uri", testdb.URI(t), "--database", store.Database().Name(), "--seal-key-file", key)
	s.Token = token

	p := s.open(t, "/w/t001/attention")
	p.See(".cause button", "Send corrected")
	p.CheckAccessible()
	p.CheckWidth()
	p.Go(s.URL + "/workspaces")
	p.See("h2", "400 failed launches in 30 tenants, with 3 causes")
	p.CheckAccessibleInEachLook()
	p.CheckWidth()
	p.Look(browser.Phone)
	p.Eval(`if (document.getElementById('failed').getBoundingClientRect().bottom > innerHeight) throw Error('the causes need scrolling')`)

	p.Click("#failed li:first-child a", "Retry")
	p.See(".ask h2", "Retry 240 launches in 30 tenants")
	p.CheckAccessibleInEachLook()
	p.Click(".ask label", "All at once")
	p.Click(".ask button", "Retry")
	p.See("h2", "160 failed launches in 30 tenants, with 2 causes")
	require.Equal(t, map[string]int{"401 pending": 240}, fleet.Changed(t, store))
}
