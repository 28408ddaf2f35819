package web

import (
	"context"
	"net/http"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Checking an address connects to nothing, and these sites have no other way to send.
func TestEditor_RejectsAMembersPrivateAddress(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		role                     trigger.Role
		networks, memberNetworks []netip.Prefix
		isSaved                  bool
	}{
		"a member":                         {role: trigger.RoleMember},
		"a member, with --bot-networks":    {role: trigger.RoleMember, networks: launch.Loopback},
		"a member, with --member-networks": {role: trigger.RoleMember, memberNetworks: launch.Loopback, isSaved: true},
		"an editor":                        {role: trigger.RoleEditor, isSaved: true},
	} {
		for _, action := range []string{"+call", "+notify"} {
			t.Run(name+" "+action, func(t *testing.T) {
				t.Parallel()
				s := newProductSite(t, 0)
				s.api.CheckAddress = launch.New(launch.HTTPParams{Networks: c.networks, MemberNetworks: c.memberNetworks}).CheckAddress
				s.Launch = func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
					t.Error("saving has sent a request")
					return trigger.Launched{}, nil
				}
				stored := func() [2]int {
					bots, err := s.Mem.Bots().List(t.Context(), "acme")
					require.NoError(t, err)
					triggers, err := s.Mem.Subscriptions().List(t.Context(), "acme")
					require.NoError(t, err)
					return [2]int{len(bots), len(triggers)}
				}
				before := stored()

				e := s.as(t, c.role).edit(t, "new?board="+siteBoard).set("event", "created", "bot", action)
				e.enter(e.all("name", "address")[0], "https://127.0.0.1/services/T0/B0/hook")
				page := e.send("")
				if c.isSaved {
					assert.Equal(t, [2]int{before[0] + 1, before[1] + 1}, stored())
					return
				}
				require.Equal(t, http.StatusUnprocessableEntity, page.Status)
				page.shows(t, "reached from the internet: use a public one.")
				assert.NotContains(t, page.Body, "-networks")
				assert.Equal(t, before, stored())
			})
		}
	}
}
