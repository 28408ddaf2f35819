package boardmongo

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"
)

func TestMajority_ABusyPrimaryIsNotStalled(t *testing.T) {
	t.Parallel()
	for lag, want := range map[time.Duration]bool{0: false, majorityPatience / 2: false, 2 * majorityPatience: true} {
		synctest.Test(t, func(t *testing.T) {
			hello := func(context.Context) (replicaSet, error) {
				set := replicaSet{Hosts: []string{"a", "b", "c"}}
				set.LastWrite.Applied.At.T = uint32(time.Now().Unix())
				set.LastWrite.Confirmed.At.T = uint32(time.Now().Add(-lag).Unix())
				return set, nil
			}
			require.Equal(t, want, replicationStalls(t.Context(), hello), lag)
		})
	}
}

func TestMajority_Unreachable(t *testing.T) {
	t.Parallel()
	for kinds, want := range map[string]bool{
		"RSSecondary Unknown Unknown":     true,
		"RSSecondary Unknown":             true,
		"RSSecondary RSSecondary Unknown": false, // an election
		"RSSecondary RSArbiter Unknown":   false,
		"RSPrimary Unknown Unknown":       false,
		"Unknown Unknown Unknown":         false, // perhaps a wrong address
		"Mongos Unknown":                  false,
	} {
		var change event.TopologyDescriptionChangedEvent
		for kind := range strings.FieldsSeq(kinds) {
			change.NewDescription.Servers = append(change.NewDescription.Servers, event.ServerDescription{Kind: kind})
		}
		var s Store
		s.epoch.changed(&change)
		require.Equal(t, want, s.MajorityUnreachable(), kinds)
	}
}

func TestE1_AnUnconfirmedDuplicateIsNoConflict(t *testing.T) {
	t.Parallel()
	err := mongo.BulkWriteException{WriteErrors: []mongo.BulkWriteError{{WriteError: mongo.WriteError{Code: 11000}}}}
	require.True(t, isConfirmedDuplicate(err))
	err.WriteConcernError = &mongo.WriteConcernError{Name: "MaxTimeMSExpired", Code: 50}
	require.False(t, isConfirmedDuplicate(err))
}
