package server

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheAPIAppliesGroupsAndShowsWhatAnActionSkipped(t *testing.T) {
	t.Parallel()
	b := start(t)
	require.NoError(t, b.Store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "app", Revision: 1}))
	_, token, err := api.TokenCreate(t.Context(), b.Store, api.TokenParams{Name: "test", Role: trigger.RoleEditor, TenantID: "app"})
	require.NoError(t, err)
	post := func(path, body string) answer { return b.send(t, token, "POST", "/v1/tenants/app/"+path, "", body) }
	as[struct{}](t, http.StatusOK, post("board-changes", `{"board":"work","version":1,"columns":[{"id":"todo"}],"people":[{"id":"u1"}],
		"labels":[{"id":"low","group":"Priority"},{"id":"high","group":"Priority"}]}`))
	as[struct{}](t, http.StatusCreated, post("subscriptions", `{"name":"rule","on":{"kinds":["card.created"]},"do":{"assign":["${card.title}"]}}`))
	as[struct{}](t, http.StatusOK, post("card-changes", `{"key":"T-1","version":1,"actor":"u1","create":{"board":"work","column":"todo","title":"Mona","labels":["low"]}}`))
	servertest.Recv(t, b.Settled)

	effects := as[struct{ Items []api.Effect }](t, http.StatusOK, b.get(t, token, "/v1/tenants/app/effects")).Items
	require.Len(t, effects, 1)
	assert.Equal(t, &trigger.Undeclared{People: []string{"Mona"}}, effects[0].Row().Undeclared)

	card := as[api.Card](t, http.StatusOK, post("cards/"+effects[0].CardID+"/labels", `{"add":["high"]}`))
	assert.Equal(t, []string{"high"}, card.Labels)
}
