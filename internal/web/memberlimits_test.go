package web

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnAdminSetsTheMembersLimits(t *testing.T) {
	t.Parallel()
	s := customerSite(t)
	const path = "/w/acme/settings/limits"
	assert.Equal(t, http.StatusNotFound, s.as(t, trigger.RoleEditor).get(t, path).Status)
	admin := s.as(t, trigger.RoleAdmin)
	save := func(runs string) seen {
		return admin.submit(t, admin.get(t, path), "member_limits.bots", "member_limits.bots", "1", "member_limits.runs_per_month", runs)
	}
	assert.Contains(t, save("lots").Body, "Runs per month must be a whole number")
	assert.Contains(t, save("100").Body, `name="member_limits.runs_per_month" value="100"`)
	assert.Contains(t, s.Get(t, s.token(t, trigger.RoleAdmin), "/v1/tenants/acme").Body, `"member_limits":{"bots":1,"runs_per_month":100}`)

	customer := s.as(t, trigger.RoleMember)
	assert.Contains(t, customer.get(t, "/w/acme/triggers/new").Body, "100 per card per day")
	refused := customer.submit(t, customer.get(t, "/w/acme/bots/new"), "url", "name", "second", "url", "https://customer.example")
	assert.Contains(t, refused.Body, "limit is 1 webhook,")
}

func TestATemplateSaysHowMuchRoomItNeeds(t *testing.T) {
	t.Parallel()
	s := customerSite(t)
	subs, err := s.Mem.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	have := len(slices.DeleteFunc(subs, func(s trigger.Subscription) bool { return !s.ByMember }))
	admin := s.as(t, trigger.RoleAdmin)
	customer := s.as(t, trigger.RoleMember)
	addWithRoomFor := func(room int) string {
		admin.submit(t, admin.get(t, "/w/acme/settings/limits"), "member_limits.triggers", "member_limits.triggers", strconv.Itoa(have+room))
		return customer.submit(t, customer.get(t, "/w/acme/templates/stale?board=work"), "template").Body
	}
	assert.Contains(t, addWithRoomFor(1), fmt.Sprintf("you have %d, and this template adds 3: delete 2 first", have))
	addWithRoomFor(3)
	assert.Equal(t, http.StatusOK, customer.get(t, "/w/acme/triggers/m-stale-close").Status)
}

func TestAMembersNamesStartWithAPrefix(t *testing.T) {
	t.Parallel()
	s := customerSite(t)
	customer := s.as(t, trigger.RoleMember)
	for typed, want := range map[string]string{"Zapier": "m-zapier", "m-chat": "m-chat"} {
		customer.submit(t, customer.get(t, "/w/acme/bots/new"), "url", "name", typed, "url", "https://customer.example")
		assert.Equal(t, http.StatusOK, customer.get(t, "/w/acme/bots/"+want).Status, typed)
	}
	customer.submit(t, customer.get(t, "/w/acme/triggers/new?copy=mine"), "base", "bot", "m-zapier", "name", "zap")
	assert.Contains(t, customer.get(t, "/w/acme/triggers").Body, ">Zapier<", "a sentence omits the prefix")
	for typed, want := range map[string]string{"notify": "m-notify", "": "m-mine-copy"} {
		customer.submit(t, customer.get(t, "/w/acme/triggers/new?copy=mine"), "base", "name", typed)
		assert.Equal(t, http.StatusOK, customer.get(t, "/w/acme/triggers/"+want).Status, typed)
	}
}
