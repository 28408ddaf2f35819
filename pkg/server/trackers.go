package server

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/provider/github"
	"github.com/triggerd/triggerd/internal/provider/githubsync/follow"
	"github.com/triggerd/triggerd/internal/provider/githubsync/webhook"
	"github.com/triggerd/triggerd/internal/provider/githubsync/writeback"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/outbound"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/provider/socket"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// wireTrackers creates the parts that all providers share, and plugs GitHub into them: the webhook handler,
// and with Params.Trackers the scheduler of polls and the checker of connections, which it returns.
func (s *Server) wireTrackers(trust trigger.TrustChecker) (*connection.Checker, *githubconnect.Connector) {
	p, board := &s.p, s.engine.Board
	s.webhooks = inbound.New(inbound.Params{
		Cards: inbound.Cards{Store: p.Store, Board: board}, Sealer: p.Sealer, Logger: p.Logger, Tracer: p.Tracer,
		Trust: trust, Transport: p.Trackers, Wake: s.engine.Worker.Wake,
	})
	receiver := webhook.Attach(s.webhooks, webhook.Params{Cards: webhook.Cards{Store: p.Store, Board: board}, Runs: s.engine.Runs, Trust: trust})
	if p.Trackers == nil {
		return nil, nil
	}
	poller := &follow.Poller{
		Store: p.Store, Board: board, Client: s.access.Background, Gone: s.webhooks.Gone, Trust: trust, Clock: s.access.Clock,
		Backoff: s.access.Backoff, BacklogWait: s.access.BacklogWait,
	}
	s.receiver = receiver
	receiver.GitHub = s.access.Client
	receiver.GitHubNow = s.access.Now
	receiver.Columns = poller.Columns
	s.sockets = socket.New(socket.Params{
		Store: p.Store, Sealer: p.Sealer, Logger: p.Logger, Name: p.Name, Transport: p.Trackers, Deliver: s.webhooks.Deliver,
		Tick: min(p.Timing.GitHubEvery/8, socket.TickDefault),
	})
	s.polls = poll.New(poll.Params{
		Store: p.Store, Logger: p.Logger, Name: p.Name, Prefers: s.engine.Members.Prefers, Every: p.Timing.GitHubEvery, Fast: p.Timing.GitHubPoll,
		Unmetered: p.Timing.UnmeteredPoll, Identify: s.identify,
		NoAddress: func(hook *trigger.Hook) bool { return !connection.Reaches(hook.Server, p.PublicURL, p.PublicURL != "") },
		Trackers:  s.webhooks.Poll, Own: map[string]poll.Poller{github.Name: poller.Poll}, Socket: s.sockets.Keep,
	})
	checker := &connection.Checker{
		Store: p.Store, Sealer: p.Sealer, Transport: p.Trackers, PublicURL: s.base, PollEvery: cmp.Or(p.Timing.GitHubPoll, p.Timing.GitHubEvery),
		Cache: new(connection.Cache), Own: map[string]func(*connection.Check) connection.Inspector{github.Name: githubconnect.Inspector(s.access)},
		UnmeteredPoll: p.Timing.UnmeteredPoll,
	}
	s.polls.RefreshAccess = checker.Refresh
	return checker, &githubconnect.Connector{Store: p.Store, Access: s.access, Transport: p.Trackers}
}

// outward executes the rows in the lanes of hooks.
type outward struct {
	*Server
	board    *engine.Board
	commands outbound.Commands
	base     string // empty without a public URL
}

// Write implements trigger.Outward.
func (o *outward) Write(ctx context.Context, row, launch *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	if row.Event.Kind == tracker.KindCommand {
		if outcome, err := o.commands.Apply(ctx, row); outcome != "" || err != nil {
			return outcome, 0, err
		}
	}
	switch {
	case row.Job() == trigger.JobLookUp:
		outcome, err := o.webhooks.Resume(ctx, row)
		return outcome, 0, err
	case o.access == nil:
		return "", 0, fmt.Errorf("write for connection %s: write-back is not configured on this replica", row.HookID)
	case row.Job().IsAction():
		outcome, err := o.openIssue(ctx, row)
		return outcome, 0, err
	case row.Job() == trigger.JobWriteBack && row.Event.Action != nil:
		return o.writeAction(ctx, row)
	}
	return o.writeToIssue(ctx, row, launch)
}

// writeToIssue makes one attempt at a change, a reply or a launch's progress.
func (o *outward) writeToIssue(ctx context.Context, row, launch *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	if after := row.Event.After; after == nil || after.External == nil || tracker.IsGitHub(after.External.Provider) {
		return (&writeback.Writer{Store: o.p.Store, Board: o.board, Access: o.access, Base: o.base}).Write(ctx, row, launch)
	}
	attempt := &outbound.Attempt{
		Store: o.p.Store, Board: o.board, Base: o.base, Row: row, CatchUp: o.webhooks.CatchUp, RefreshStatuses: o.webhooks.RefreshStatuses,
	}
	return attempt.Write(ctx, launch, o.webhooks.Client)
}

// lookUpTrust asks a hook's tracker for a person's access.
func (s *Server) lookUpTrust(ctx context.Context, hook *trigger.Hook, account tracker.Account) (tracker.Trust, error) {
	if hook.IsGitHub() {
		return s.access.LookUp(ctx, hook, account)
	}
	client, err := s.webhooks.Client(hook)
	if err != nil {
		return "", err
	}
	return client.Trust(ctx, account)
}
