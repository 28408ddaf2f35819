package poll

import "context"

// refreshAccess calls Params.RefreshAccess, if that is due.
func (t *Turn) refreshAccess(ctx context.Context) {
	s, e := t.scheduler, t.entry
	checked := e.accessRevision == t.Hook.Revision && t.Began.Before(e.accessDue)
	if s.RefreshAccess == nil || checked {
		return
	}
	e.accessRevision = t.Hook.Revision
	e.accessDue = t.Began.Add(s.RefreshAccess(ctx, t.Hook))
}
