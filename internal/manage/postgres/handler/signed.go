package handler

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// commitLag is how long after its response a signed feed's handler may commit, without a repeated launch.
const commitLag = 200 * time.Millisecond

// launchSigned sends a signed feed's launch. It takes the handler's success only if the schema has the result.
func (l *Launcher) launchSigned(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	var exchange *trigger.Exchange
	if record := r.Record; record != nil {
		r.Record = func(x *trigger.Exchange) {
			exchange = x
			record(x)
		}
	}
	launched, err := l.Next.Launch(ctx, r)
	if err != nil {
		return launched, err
	}
	if err = l.confirm(ctx, &r); err != nil && exchange != nil {
		exchange.Accepted = false
	}
	return launched, err
}

func (l *Launcher) confirm(ctx context.Context, r *trigger.LaunchRequest) error {
	var body result
	if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
		return fmt.Errorf("read the feed's launch: %w", err)
	}
	if body.State == nil {
		return nil
	}
	want := pgoutbox.Result{TenantID: r.TenantID, Key: body.State.Key, Version: body.State.Version, Rev: body.State.Rev}
	if body.Comment != nil {
		want.CommentID = body.Comment.ID
	}
	isStored, err := l.Tickets.IsStored(ctx, want)
	if err == nil && !isStored && retry.Sleep(ctx, commitLag) == nil {
		isStored, err = l.Tickets.IsStored(ctx, want)
	}
	switch {
	case isStored:
		return nil
	case err == nil:
		return &trigger.LaunchError{
			Message: "the application's handler responded with success, but didn't commit the result: commit the transaction of triggerd.receive, also if that returns null",
			Status:  http.StatusOK,
		}
	}
	// An outage of PostgreSQL doesn't concern a tenant whose changes come from elsewhere.
	if tenant, unread := l.Tenants.Get(ctx, "", r.TenantID); unread == nil && !tenant.Postgres {
		return nil
	}
	return databaseFailure(err)
}
