// Package provision carries out what an application on PostgreSQL asks for through SQL. It creates and deletes tenants,
// and gives them the feed, the offered actions and the report of their problems.
//
// Each step compares what is stored with what is wanted, so any replica can repeat it at any time.
package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/manage/alerts/current"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// auditName stands for the application in the audit log.
const auditName = "PostgreSQL"

// RefusedError says why a tenant can't be provisioned or opened. A visitor may read it.
type RefusedError string

func (e RefusedError) Error() string { return string(e) }

const errDeleting RefusedError = "the tenant is being deleted: try again in some minutes"

// Provisioner is safe for concurrent use, apart from Round.
type Provisioner struct {
	Store    trigger.Store
	Database pgoutbox.Provisioning
	Dead     *ops.DeadLetters
	Logger   zerolog.Logger
	// HasHandler is set if the application has a handler. Without one, no tenant is created or changed.
	HasHandler bool
	// PublicURL begins the application's links. It may be empty.
	PublicURL      string
	AuditRetention time.Duration

	pass offersPass
}

// Tenant creates a tenant unless it exists, and gives the tenant what it lacks. A name that isn't empty replaces the stored one.
func (p *Provisioner) Tenant(ctx context.Context, id, name string) error {
	setup, err := p.Database.Setup(ctx, "", 0)
	if err != nil {
		return err
	}
	return p.provide(ctx, id, name, newOffers(setup.Offers))
}

func (p *Provisioner) provide(ctx context.Context, id, name string, offered offers) error {
	err := retryConflicts(ctx, func() error {
		tenant, err := p.getOrCreate(ctx, id, name)
		if err != nil {
			return err
		}
		return p.update(ctx, tenant, name, offered)
	})
	if err != nil {
		return fmt.Errorf("provision the tenant %s: %w", id, err)
	}
	return nil
}

func (p *Provisioner) getOrCreate(ctx context.Context, id, name string) (*trigger.Tenant, error) {
	tenant, err := p.Store.Tenants().Get(ctx, "", id)
	if !errors.Is(err, tracker.ErrNotFound) {
		return tenant, err
	}
	tenant = &trigger.Tenant{ID: id, Name: cmp.Or(display.TenantName(name), id), Postgres: true, Revision: 1, UpdatedAt: p.Store.Now()}
	if err := p.Store.Tenants().Save(ctx, tenant); err != nil {
		return nil, err
	}
	p.audit(ctx, "create-tenant", http.MethodPost, id)
	return tenant, nil
}

// update saves the tenant last, because its Offers say that its bots and triggers are complete.
func (p *Provisioner) update(ctx context.Context, tenant *trigger.Tenant, name string, offered offers) error {
	if !tenant.DeletingAt.IsZero() {
		return errDeleting
	}
	if err := p.updateResources(ctx, tenant.ID, offered); err != nil {
		return err
	}
	name = cmp.Or(display.TenantName(name), tenant.Name)
	if tenant.Offers == offered.digest && tenant.Name == name {
		return nil
	}
	tenant.Offers = offered.digest
	tenant.Name = name
	return p.saveTenant(ctx, tenant)
}

func (p *Provisioner) saveTenant(ctx context.Context, tenant *trigger.Tenant) error {
	tenant.Revision++
	tenant.UpdatedAt = p.Store.Now()
	return p.Store.Tenants().Save(ctx, tenant)
}

// deleteTenant begins the deletion of a tenant that PostgreSQL has fed. It leaves any other tenant alone.
func (p *Provisioner) deleteTenant(ctx context.Context, id string) error {
	return retryConflicts(ctx, func() error {
		tenant, err := p.Store.Tenants().Get(ctx, "", id)
		switch {
		case errors.Is(err, tracker.ErrNotFound):
			return nil
		case err != nil:
			return err
		case !tenant.Postgres, !tenant.DeletingAt.IsZero():
			return nil
		}
		tenant.DeletingAt = p.Store.Now()
		if err := p.saveTenant(ctx, tenant); err != nil {
			return err
		}
		p.audit(ctx, "delete-tenant", http.MethodDelete, id)
		return maintenance.TenantQuiesce(ctx, p.Store, tenant) // after an error, the reaper does it
	})
}

// audit records the creation or deletion of a tenant, as the API does.
func (p *Provisioner) audit(ctx context.Context, operation, method, tenantID string) {
	now := p.Store.Now()
	entry := &trigger.AuditEntry{
		ID: trigger.AuditID(now), Revision: 1, At: now, Retention: p.AuditRetention, TokenName: auditName, Role: trigger.RoleAdmin,
		Operation: operation, Method: method, Path: "/v1/tenants/" + tenantID,
		AuditEnd: trigger.AuditEnd{Outcome: trigger.AuditDone, Status: http.StatusOK, EndedAt: now, Changes: []trigger.Change{{Kind: "tenant", ID: tenantID}}},
	}
	if err := p.Store.Audit().Save(ctx, entry); err != nil {
		p.Logger.Warn().Err(err).Str("tenant", tenantID).Msg("postgres: the audit entry of a tenant's creation or deletion could not be saved")
	}
}

// PublishProblems gives the schema the open problems of a tenant's members, as the alerts have announced them.
func (p *Provisioner) PublishProblems(ctx context.Context, tenantID string) error {
	readAt := p.Store.Now()
	announced, err := current.Announced(ctx, p.Store, tenantID)
	if err != nil {
		return fmt.Errorf("read the problems of the tenant %s: %w", tenantID, err)
	}
	var problems []pgoutbox.MemberProblem
	for i := range announced {
		if problem := &announced[i].Problem; problem.ByMember {
			problems = append(problems, pgoutbox.MemberProblem{ID: problem.ID, Summary: problem.Summary})
		}
	}
	return p.Database.StoreProblems(ctx, tenantID, readAt, problems)
}

// retryConflicts repeats a step while another writer is quicker.
func retryConflicts(ctx context.Context, step func() error) error {
	err := ctx.Err()
	for range retry.Attempts(ctx) {
		if err = step(); !errors.Is(err, tracker.ErrConflict) {
			break
		}
	}
	return err
}
