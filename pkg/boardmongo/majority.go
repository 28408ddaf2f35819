package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/store/majority"
)

var _ majority.Store = (*Store)(nil)

const (
	// majorityPatience is how long a write may lack a majority before that counts as missing.
	majorityPatience = 5 * time.Second
	majorityPoll     = 100 * time.Millisecond
)

// MajorityAwait waits until a majority has all earlier writes of a tenant's cards. It sends an update that matches
// no card. The server then applies the write concern to the latest write of any client.
func (s *Store) MajorityAwait(ctx context.Context, tenantID string) error {
	w := write{tenantID: tenantID, coll: collCards, keys: []string{docKey(tenantID, "")}, many: true}
	if _, err := s.updateShared(ctx, w, bson.D{{Key: "$set", Value: bson.D{{Key: "rev", Value: 0}}}}); err != nil {
		return fmt.Errorf("wait for a majority: %w", err)
	}
	return nil
}

// MajorityUnreachable reports whether only a minority of the replica set responds. It sends no command.
func (s *Store) MajorityUnreachable() bool { return s.epoch.minority.Load() }

// MajorityMissing reports whether most members are unreachable, or don't replicate the primary's latest write
// within five seconds. It needs no role. It returns false if it can't tell, as behind a router.
func (s *Store) MajorityMissing(ctx context.Context) bool {
	if !s.replicaSet.Load() {
		return false
	}
	return s.MajorityUnreachable() || replicationStalls(ctx, s.hello) || s.MajorityUnreachable()
}

func (s *Store) hello(ctx context.Context) (set replicaSet, err error) {
	err = s.command(ctx, &set, "hello", 1)
	return set, err
}

// lastWrite has the positions in the oplog of the primary's latest write, and of the latest one that a majority has.
type lastWrite struct {
	Applied   opTime `bson:"opTime"`
	Confirmed opTime `bson:"majorityOpTime"`
}

type opTime struct {
	At bson.Timestamp `bson:"ts"`
}

// replicationStalls reports whether the write that is now the latest stays unconfirmed for majorityPatience.
func replicationStalls(ctx context.Context, hello func(context.Context) (replicaSet, error)) bool {
	set, err := hello(ctx)
	if err != nil || set.members() < 2 {
		return false
	}
	latest := set.LastWrite.Applied.At
	deadline := time.Now().Add(majorityPatience)
	for set.LastWrite.Confirmed.At.Before(latest) {
		if time.Now().After(deadline) {
			return true
		}
		if retry.Sleep(ctx, majorityPoll) != nil {
			return false
		}
		if set, err = hello(ctx); err != nil {
			return false
		}
	}
	return false
}

// isMinority reports whether some members of a replica set respond, but too few to elect a primary.
func isMinority(servers []event.ServerDescription) bool {
	responding := 0
	for i := range servers {
		switch servers[i].Kind {
		case "RSPrimary":
			return false
		case "RSSecondary", "RSArbiter", "RSOther":
			responding++
		}
	}
	return responding > 0 && 2*responding <= len(servers)
}

// isConfirmedDuplicate reports whether a write met a duplicate key that a majority has. Without a majority, the
// server reports both the duplicate and a failed write concern, and the other document may yet be rolled back.
func isConfirmedDuplicate(err error) bool {
	bulk, _ := errors.AsType[mongo.BulkWriteException](err)
	one, _ := errors.AsType[mongo.WriteException](err)
	shared, _ := errors.AsType[mongo.ClientBulkWriteException](err)
	confirmed := bulk.WriteConcernError == nil && one.WriteConcernError == nil && len(shared.WriteConcernErrors) == 0
	return confirmed && mongo.IsDuplicateKeyError(err)
}
