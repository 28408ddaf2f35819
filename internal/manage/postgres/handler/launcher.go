package handler

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/manage/postgres/provision"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Launcher delivers the launches of bots with `handler`, and passes the others on.
type Launcher struct {
	// Next launches the other bots.
	Next    trigger.Launcher
	Tenants trigger.Table[trigger.Tenant]
	// Tickets and Provisioner are nil on a replica without PostgreSQL, and Client is nil on one without the handler's address.
	Tickets     pgoutbox.Tickets
	Provisioner *provision.Provisioner
	Client      *Client

	turns turns
}

// Launch implements trigger.Launcher.
func (l *Launcher) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	reportsProblems := r.Bot.Handler && provision.RoleOf(r.BotID) == provision.ProblemsBot
	switch {
	case !r.Bot.Handler && r.Feed && l.Tickets != nil:
		return l.launchSigned(ctx, r)
	case !r.Bot.Handler:
		return l.Next.Launch(ctx, r)
	case reportsProblems && l.Provisioner != nil:
		if err := l.Provisioner.PublishProblems(ctx, r.TenantID); err != nil {
			return trigger.Launched{}, databaseFailure(err)
		}
		return trigger.Launched{}, nil
	case l.Client == nil:
		return trigger.Launched{}, &trigger.LaunchError{Message: "a replica lacks --application-handler (TRIGGERD_APPLICATION_HANDLER)", Definite: true}
	case r.Test:
		return trigger.Launched{}, l.Client.Probe(ctx)
	}
	return trigger.Launched{}, l.sendTicket(ctx, &r)
}

func (l *Launcher) sendTicket(ctx context.Context, r *trigger.LaunchRequest) error {
	launch, err := storedLaunch(r)
	if err != nil {
		return &trigger.LaunchError{Message: err.Error(), Permanent: true, Definite: true}
	}
	patience := l.Client.Timeout
	if deadline, ok := ctx.Deadline(); ok { // the handler keeps its whole time
		patience = time.Until(deadline) - l.Client.Timeout
	}
	unlock := l.turns.take(ctx, r.TenantID, r.Attempt > 1, patience)
	if unlock == nil {
		return &trigger.LaunchError{Message: "the application's handler is busy with the tenant's earlier launches", Busy: true, Definite: true}
	}
	defer unlock()
	done, err := l.Client.deliver(ctx, &pgoutbox.Ticket{Key: r.Key, TenantID: r.TenantID, Launch: launch, RetriedAt: r.RetriedAt}, r.TraceParent)
	if err != nil {
		return err
	}
	return done.failure()
}

// result is what the schema needs of a feed's launch.
type result struct {
	State   *trigger.LaunchState   `json:"state,omitempty"`
	Comment *trigger.LaunchComment `json:"comment,omitempty"`
}

// action is what triggerd.receive returns for an offered action, apart from the tenant.
type action struct {
	Action string `json:"action"`
	// Key is nil without a keyed card.
	Key  *string           `json:"key"`
	Args map[string]string `json:"args"`
}

// storedLaunch returns the part of a launch that the handler gets. PostgreSQL can't store the character NUL.
func storedLaunch(r *trigger.LaunchRequest) ([]byte, error) {
	var body struct {
		result
		Card struct{ Key *string }
		Args map[string]string
	}
	if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
		return nil, fmt.Errorf("the launch has another body than the default one of the bot %s", tracker.NameOf(r.BotID))
	}
	if r.Feed {
		if body.Comment != nil {
			body.Comment.Text = strings.ReplaceAll(body.Comment.Text, "\x00", "")
		}
		return json.Marshal(body.result)
	}
	args := make(map[string]string, len(body.Args))
	for name, value := range body.Args {
		args[name] = strings.ReplaceAll(value, "\x00", "")
	}
	return json.Marshal(action{Action: provision.RoleOf(r.BotID), Key: body.Card.Key, Args: args})
}
