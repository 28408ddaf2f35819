package launch

import (
	"net/http"
	"net/netip"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestT13_MembersBotsHaveTheirOwnNetworks(t *testing.T) {
	t.Parallel()
	var called atomic.Int32
	base := serve(t, func(http.ResponseWriter, *http.Request) { called.Add(1) }).URL
	theirs := request(base)
	theirs.Bot.StopURL = base
	theirs.Bot.SetOfMembers(true)

	h := newHTTP(t, HTTPParams{})
	_, err := h.Launch(t.Context(), request(base)) // its connection stays open
	require.NoError(t, err)
	_, err = h.Launch(t.Context(), theirs)
	require.ErrorIs(t, err, trigger.ErrAddressDenied)
	require.ErrorIs(t, h.Stop(t.Context(), theirs), trigger.ErrAddressDenied)
	h.members.proxy = func(*http.Request) (*url.URL, error) { return url.Parse(base) }
	_, err = h.Launch(t.Context(), theirs)
	require.ErrorIs(t, err, trigger.ErrAddressDenied, "through a proxy")
	require.EqualValues(t, 1, called.Load())

	h = newHTTP(t, HTTPParams{Networks: []netip.Prefix{}, MemberNetworks: Loopback})
	_, err = h.Launch(t.Context(), theirs)
	require.NoError(t, err)
	_, err = h.Launch(t.Context(), request(base))
	require.ErrorIs(t, err, trigger.ErrAddressDenied)
}
