package connection

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The result for earlier revisions of a hook does not stay in memory.
func TestTheLatestResultOfAHookIsKept(t *testing.T) {
	t.Parallel()
	c := &Cache{}
	was, is := &trigger.Hook{TenantID: "acme", ID: "github~1", Revision: 1}, &trigger.Hook{TenantID: "acme", ID: "github~1", Revision: 2}
	first := c.resultOf(was)
	require.Same(t, first, c.resultOf(was))
	second := c.resultOf(is)
	require.NotSame(t, first, second)
	require.Len(t, c.results, 1)
	c.forget(was)
	require.Same(t, second, c.resultOf(is))
	c.forget(is)
	require.Empty(t, c.results)
}

func TestWhichAddressesATrackerReaches(t *testing.T) {
	t.Parallel()
	const enterprise = "https://github.example.com"
	for _, c := range []struct {
		server, address string
		public, want    bool
	}{
		{"", "https://triggerd.example.com", false, true},
		{"", "http://localhost:8080", true, false},
		{"", "https://10.0.0.1", true, false},
		{"https://octo.ghe.com", "https://10.0.0.1", true, false},
		{enterprise, "http://10.0.0.1", false, true},
		{enterprise, "http://[::1]:8080", false, false},
		{enterprise, "http://127.0.0.1:8080", true, true},
		{enterprise, "", false, false},
	} {
		require.Equal(t, c.want, Reaches(c.server, c.address, c.public), c)
	}
}

func TestAnImportNamesOnlyAKnownTotal(t *testing.T) {
	t.Parallel()
	for total, want := range map[int]string{0: "20 issues imported so far", 20: "20 issues imported so far", 500: "20 of about 500 issues are imported"} {
		var k Check
		k.addImport(time.Now(), &trigger.HookFollow{Import: trigger.HookImport{BeganAt: time.Now(), Done: 20, Total: total}}, false)
		require.Equal(t, want, k.steps[0].Text)
	}
}

// hanging inspects a tracker that never responds.
type hanging struct{ *Check }

func (h hanging) Ask(ctx context.Context) {
	<-ctx.Done()
	h.Add("token", provider.Failed, "no response", "", "")
}

func (hanging) Activity(ctx context.Context) error { return ctx.Err() }

func TestAHangingTrackerIsNoFailureOfTheStore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		own := map[string]func(*Check) Inspector{"gitea": func(k *Check) Inspector { return hanging{k} }}
		c := &Checker{Store: boardmem.New(), Cache: &Cache{}, Own: own}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		steps, err := c.Connect(ctx, &trigger.Hook{TenantID: "acme", ID: "gitea~1", HookSpec: trigger.HookSpec{Provider: "gitea"}}, "")
		require.NoError(t, err)
		require.Equal(t, []provider.Step{{Name: "token", State: provider.Failed, Text: "no response"}}, steps)
	})
}
