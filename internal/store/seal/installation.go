package seal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// heartbeatValid is how long a heartbeat shows that its replica runs.
const heartbeatValid = 10 * time.Second

// KeyIDs returns the value of trigger.Replica.SealKeyIDs.
func (s *Sealer) KeyIDs() string {
	var ids []string
	for i := range s.keys {
		ids = append(ids, s.keys[i].id)
	}
	return strings.Join(ids, " ")
}

// CheckReplicas returns a *trigger.RefusedError if a running replica could not open what s seals.
func (s *Sealer) CheckReplicas(ctx context.Context, store trigger.Store) error {
	if storeports.Of(store).Format == nil {
		return nil // no replica runs while this process has the file
	}
	replicas, err := store.Replicas().List(ctx, "")
	if err != nil {
		return fmt.Errorf("list the replicas: %w", err)
	}
	for _, r := range replicas {
		ids := strings.Fields(r.SealKeyIDs)
		running := store.Now().Sub(r.At) < heartbeatValid
		if running && len(ids) > 0 && !slices.Contains(ids, s.KeyID()) {
			return s.wrongKey(fmt.Sprintf("the replica %s has key %s. Set %s (%s) to that key, or first add the new key on every replica",
				r.Name, ids[0], KeyEnv, keyFileFlag))
		}
	}
	return nil
}

func (s *Sealer) wrongKey(evidence string) error {
	return &trigger.RefusedError{Why: fmt.Sprintf("no secret can be stored, because the seal key %s is not the installation's: %s", s.KeyID(), evidence)}
}

// ForCommand returns a sealer for a process that is no replica. Its Seal returns a *trigger.RefusedError if
// the running replicas or the stored secrets have another key. It checks that at its first call, so commands
// that store no secret work with any key.
func ForCommand(ctx context.Context, store trigger.Store, sealer trigger.Sealer) trigger.Sealer {
	s, ok := sealer.(*Sealer)
	if !ok {
		return sealer
	}
	return checkedSealer{s, sync.OnceValue(func() error {
		if err := s.CheckReplicas(ctx, store); err != nil {
			return err
		}
		err := (&KeyCheck{Store: store, Sealer: s}).Run(ctx)
		if errors.Is(err, ErrOtherKey) {
			return s.wrongKey("it opens none of the stored secrets: " + err.Error())
		}
		return err
	})}
}

type checkedSealer struct {
	*Sealer
	check func() error
}

func (c checkedSealer) Seal(owner string, secret []byte) (trigger.Sealed, error) {
	if err := c.check(); err != nil {
		return "", err
	}
	return c.Sealer.Seal(owner, secret)
}
