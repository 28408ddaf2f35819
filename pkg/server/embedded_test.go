package server

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/server/apply"
)

func TestNewNeedsOnlyAStoreASealerAndALauncher(t *testing.T) {
	t.Parallel()
	b := build(t)
	p := Params{Store: b.Store, Sealer: b.Sealer, Launcher: enginetest.LauncherFunc(enginetest.AcceptsAll)}
	one, err := New(p)
	require.NoError(t, err)
	two, err := New(p)
	require.NoError(t, err)
	assert.Equal(t, TimingDefault(), one.p.Timing)
	assert.NotEmpty(t, one.p.Name)
	assert.NotEqual(t, one.p.Name, two.p.Name)
}

func TestTheAPIKeepsAGoBot(t *testing.T) {
	t.Parallel()
	b := start(t)
	file, err := apply.ParseWithGoBots("rules", []byte("tenants: [{id: own, bots: [{name: app}]}]"))
	require.NoError(t, err)
	_, err = apply.Apply(t.Context(), file, apply.Params{Store: b.Store, Clock: b.Store})
	require.NoError(t, err)
	admin := b.token(t, "")

	edited := b.send(t, admin, http.MethodPut, "/v1/tenants/own/bots/app", "*", `{"name":"app","title":"The application"}`)
	assert.Equal(t, http.StatusOK, edited.Status, edited.Body)
	created := b.send(t, admin, http.MethodPost, "/v1/tenants/own/bots", "", `{"name":"other"}`)
	assert.Equal(t, http.StatusUnprocessableEntity, created.Status, created.Body)
}
