package poll

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/provider"
)

// A replica checks the accounts at a hook's first turn, after an edit, and then at these intervals.
const (
	accountsEvery = time.Hour
	accountsRetry = 5 * time.Minute
)

// sharePace lets the connections of one account share their pace, if that is due.
func (t *Turn) sharePace(ctx context.Context) {
	s, e := t.scheduler, t.entry
	checked := e.accountsRevision == t.Hook.Revision && t.Began.Before(e.accountsDue)
	if s.Identify == nil || checked {
		return
	}
	e.accountsRevision = t.Hook.Revision
	e.accountsDue = t.Began.Add(accountsEvery)
	ctx, cancel := provider.Share(ctx)
	defer cancel()
	if err := pace.ShareByAccount(ctx, s.Store, t.Hook, s.Identify); err != nil { // that connection's poll reports a bad token
		s.Logger.Debug().Err(err).Str("tenant", t.Hook.TenantID).Msg("poll: a connection keeps its pace for now")
		e.accountsDue = t.Began.Add(accountsRetry)
	}
}
