package seal

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// tenantPage is how many tenants are read at once.
const tenantPage = 200

// tenants yields the ids of the tenants that may have secrets. It ends after an error.
func tenants(ctx context.Context, store trigger.Tables) iter.Seq2[string, error] {
	next := func(after string) (ids []string, err error) {
		page, err := store.Tenants().Page(ctx, "", after, tenantPage)
		for i := range page {
			ids = append(ids, page[i].ID)
		}
		return ids, err
	}
	if index := storeports.Of(store).Secrets; index != nil {
		next = func(after string) ([]string, error) {
			if after != "" {
				return nil, nil
			}
			return index.TenantsWithSecrets(ctx)
		}
	}
	return func(yield func(string, error) bool) {
		ids, err := next("")
		for ; err == nil && len(ids) > 0; ids, err = next(ids[len(ids)-1]) {
			for _, id := range ids {
				if !yield(id, nil) {
					return
				}
			}
		}
		if err != nil {
			yield("", fmt.Errorf("list the tenants: %w", err))
		}
	}
}

// KeyCheck finds out whether a process has the right seal key. It is not safe for concurrent use.
type KeyCheck struct {
	Store  trigger.Tables
	Sealer trigger.Sealer

	// witness is the tenant whose secret opened last time. It is tried first.
	witness string
}

// Run returns ErrNoKey or ErrOtherKey if secrets are stored and none opens. Those of a lost key
// don't count. It passes if a tenant's secrets can't be read, because one of them may open.
func (c *KeyCheck) Run(ctx context.Context) error {
	var wrong error
	passes := func(tenantID string) bool {
		secrets, err := trigger.ListSealedSecrets(ctx, c.Store, tenantID)
		for _, s := range secrets {
			for _, value := range s.Values {
				switch _, err := c.Sealer.Open(s.Owner, value); {
				case err == nil:
					c.witness = tenantID
					return true
				case errors.Is(err, ErrOtherKey), errors.Is(err, ErrNoKey):
					wrong = err
				}
			}
		}
		return err != nil
	}
	if c.witness != "" && passes(c.witness) {
		return nil
	}
	for id, err := range tenants(ctx, c.Store) {
		if err != nil || passes(id) {
			return err
		}
	}
	return wrong
}

// Unopened is a bot or hook with a secret that can't be opened.
type Unopened struct {
	TenantID string
	trigger.SealedSecrets
	Err error
}

// ListUnopened returns the bots and hooks of all tenants that have a secret which the sealer can't open.
func ListUnopened(ctx context.Context, store trigger.Tables, sealer trigger.Sealer) (list []Unopened, err error) {
	for id, err := range tenants(ctx, store) {
		if err != nil {
			return list, err
		}
		secrets, err := trigger.ListSealedSecrets(ctx, store, id)
		if err != nil {
			return list, fmt.Errorf("read the secrets of tenant %s: %w", id, err)
		}
		for _, s := range secrets {
			for _, value := range s.Values {
				if _, err := sealer.Open(s.Owner, value); err != nil {
					list = append(list, Unopened{id, s, err})
					break
				}
			}
		}
	}
	return list, nil
}

// Reseal seals with the first key every stored secret that another of the sealer's keys opens, and
// returns how many bots and hooks it changed. It may run beside replicas, and again after a failure.
func (s *Sealer) Reseal(ctx context.Context, store trigger.Tables) (changed int, err error) {
	for id, err := range tenants(ctx, store) {
		if err != nil {
			return changed, err
		}
		for range retry.Attempts(ctx) {
			var n int
			n, err = s.resealTenant(ctx, store, id)
			changed += n
			if !errors.Is(err, tracker.ErrConflict) {
				break
			}
		}
		if err != nil {
			return changed, fmt.Errorf("reseal the secrets of tenant %s: %w", id, err)
		}
	}
	return changed, ctx.Err()
}

func (s *Sealer) resealTenant(ctx context.Context, store trigger.Tables, tenantID string) (changed int, err error) {
	secrets, err := trigger.ListSealedSecrets(ctx, store, tenantID)
	if err != nil {
		return 0, err
	}
	for _, owned := range secrets {
		values := slices.Clone(owned.Values)
		for i, value := range values {
			text, err := s.Open(owned.Owner, value)
			if err != nil || strings.HasPrefix(string(value), version+":"+s.KeyID()+":") {
				continue
			}
			if values[i], err = s.Seal(owned.Owner, text); err != nil {
				return changed, err
			}
		}
		if slices.Equal(values, owned.Values) {
			continue
		}
		if err := owned.Replace(ctx, values); err != nil {
			return changed, err
		}
		changed++
	}
	return changed, nil
}
