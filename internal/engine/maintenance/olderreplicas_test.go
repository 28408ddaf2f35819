package maintenance

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sharedStore is a store that other processes may use.
type sharedStore struct{ trigger.Store }

func (s sharedStore) InternalPorts() trigger.InternalPorts { return s }

func (sharedStore) CheckFormat(context.Context) error { return nil }

func TestAReplicaStartsOnlyBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		replica trigger.Replica
		age     time.Duration
		rejects bool
	}{
		"the release before the previous one": {replica: trigger.Replica{Version: "v0.11.0"}, rejects: true},
		"an early release":                    {replica: trigger.Replica{Version: "0.2.1"}, rejects: true},
		"an older release that is silent":     {replica: trigger.Replica{Version: "v0.11.0"}, age: 20 * time.Second, rejects: true},
		"an older release that was killed":    {replica: trigger.Replica{Version: "v0.11.0"}, age: time.Minute},
		"the previous release":                {replica: trigger.Replica{Version: "v0.12.0"}},
		"a build after an older tag":          {replica: trigger.Replica{Version: "v0.11.0-812-g990f7d38f"}},
		"a program with its own version":      {replica: trigger.Replica{Version: "0.3.0", Release: trigger.ReleaseCurrent}},
		"the next release":                    {replica: trigger.Replica{Release: trigger.ReleaseCurrent + 1}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := boardmem.New()
			other := c.replica
			other.Name = "other"
			other.Revision = 1
			other.At = store.Now().Add(-c.age)
			require.NoError(t, store.Replicas().Save(t.Context(), &other))
			require.NoError(t, CheckReleases(t.Context(), store), "in the embedded store, the heartbeat is that of an ended process")
			err := CheckReleases(t.Context(), sharedStore{store})
			if c.rejects {
				require.ErrorContains(t, err, "the replica other runs release")
			} else {
				require.NoError(t, err)
			}
		})
	}
}

// A replica of 0.12.0 gives its rows no keys beside one that doesn't announce SendsKeys.
func TestAHeartbeatHasWhatOtherReleasesRead(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	require.NoError(t, NewMembership(store, zerolog.Nop(), "me", nil).Beat(t.Context()))
	me, err := store.Replicas().Get(t.Context(), "", "me")
	require.NoError(t, err)
	require.True(t, me.SendsKeys)
	require.Equal(t, trigger.ReleaseCurrent, me.Release)
}
