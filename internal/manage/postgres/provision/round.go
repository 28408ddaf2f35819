package provision

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// A round handles at most this many requests, and this many tenants whose offers are outdated.
	requestsPerRound = 100
	updatesPerRound  = 200
	tenantsAtOnce    = 16
	tenantsPage      = 500
	// A pass that has changed something is repeated soon, because a link may meanwhile have created a tenant with
	// the former offers.
	passAgainAfter = 20 * time.Second
	passEvery      = 10 * time.Minute
)

// offersPass is the progress of bringing the offers to all tenants.
type offersPass struct {
	digest string
	// after is the last tenant that the pass has looked at, or empty between two passes.
	after      string
	hasChanged bool
	nextAt     time.Time
}

// Round stores the public address, carries out some of the application's requests, and updates some tenants' offers. It
// reports whether more work may be waiting. One tenant's error stops no other tenant.
func (p *Provisioner) Round(ctx context.Context) (more bool, _ error) {
	setup, err := p.Database.Setup(ctx, p.PublicURL, requestsPerRound)
	if err != nil {
		return false, err
	}
	offered := newOffers(setup.Offers)
	var hasAdvanced atomic.Bool
	requestsErr := forEach(setup.Requests, func(r pgoutbox.Request) error {
		isDone, err := p.carryOut(ctx, r, offered)
		if isDone {
			hasAdvanced.Store(true)
		}
		return err
	})
	more, err = p.spreadOffers(ctx, offered)
	return more || hasAdvanced.Load(), errors.Join(requestsErr, err)
}

// carryOut leaves a request for a later round if its tenant can't be created yet.
func (p *Provisioner) carryOut(ctx context.Context, r pgoutbox.Request, offered offers) (isDone bool, err error) {
	switch {
	case r.IsDeletion:
		err = p.deleteTenant(ctx, r.TenantID)
	case p.HasHandler:
		if err = p.provide(ctx, r.TenantID, "", offered); err == nil {
			err = p.PublishProblems(ctx, r.TenantID) // either side may have been restored
		}
	default: // the application provisions its tenants through the API
		_, err = p.Store.Tenants().Get(ctx, "", r.TenantID)
	}
	if errors.Is(err, errDeleting) || errors.Is(err, tracker.ErrNotFound) {
		return false, nil
	}
	if err == nil {
		err = p.Database.RequestDone(ctx, r)
	}
	return err == nil, err
}

// spreadOffers continues the pass over the provisioned tenants, or begins one if it is due.
func (p *Provisioner) spreadOffers(ctx context.Context, offered offers) (more bool, _ error) {
	if p.pass.digest != offered.digest {
		p.pass = offersPass{digest: offered.digest, hasChanged: true}
	}
	if !p.HasHandler || time.Now().Before(p.pass.nextAt) {
		return false, nil
	}
	outdated, isLast, err := p.nextOutdated(ctx)
	if err != nil {
		return false, err
	}
	p.pass.hasChanged = p.pass.hasChanged || len(outdated) > 0
	if isLast {
		pause := passEvery
		if p.pass.hasChanged {
			pause = passAgainAfter
		}
		p.pass = offersPass{digest: offered.digest, nextAt: time.Now().Add(pause)}
	}
	return !isLast, forEach(outdated, func(id string) error { return p.updateOffers(ctx, id, offered) })
}

// nextOutdated returns the next tenants of the pass whose offers are outdated.
func (p *Provisioner) nextOutdated(ctx context.Context) (ids []string, isLast bool, _ error) {
	for after := p.pass.after; ; {
		page, err := p.Store.Tenants().Page(ctx, "", after, tenantsPage)
		if err != nil {
			return nil, false, fmt.Errorf("read the tenants: %w", err)
		}
		for i := range page {
			if after = page[i].ID; p.pass.isOutdated(&page[i]) {
				ids = append(ids, after)
			}
			if len(ids) == updatesPerRound {
				p.pass.after = after
				return ids, false, nil
			}
		}
		if len(page) < tenantsPage {
			return ids, true, nil
		}
	}
}

func (o *offersPass) isOutdated(t *trigger.Tenant) bool {
	return t.Offers != "" && t.Offers != o.digest && t.DeletingAt.IsZero()
}

// updateOffers creates no tenant, because a person may just have deleted it.
func (p *Provisioner) updateOffers(ctx context.Context, id string, offered offers) error {
	err := retryConflicts(ctx, func() error {
		tenant, err := p.Store.Tenants().Get(ctx, "", id)
		if err != nil {
			return err
		}
		return p.update(ctx, tenant, "", offered)
	})
	if err == nil || errors.Is(err, errDeleting) || errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	return fmt.Errorf("update the offered actions of the tenant %s: %w", id, err)
}

// forEach runs a step for all items, some at a time, and returns the first error.
func forEach[T any](items []T, step func(T) error) error {
	var steps errgroup.Group
	steps.SetLimit(tenantsAtOnce)
	for _, item := range items {
		steps.Go(func() error { return task.Run(nil, func() error { return step(item) }) })
	}
	return steps.Wait()
}
