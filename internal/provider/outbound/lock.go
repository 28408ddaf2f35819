package outbound

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
)

// writeLock locks or unlocks the issue, if the row's event did so to the card, and the card has not changed back.
func (a *Attempt) writeLock(ctx context.Context, locked bool) error {
	e := &a.Row.Event
	concerned := e.ChangesLock() && e.After.Locked == locked && e.Actor.Via == ""
	if !concerned || !trackercap.Of(a.Hook.Provider).Locks {
		return nil
	}
	card, err := a.card(ctx)
	unsent := mirror.UnsentLock(card)
	if len(unsent) == 0 || card.Locked != locked {
		return err
	}
	switch err := a.send(ctx, mirror.Mapping{}, card, unsent[0]); { // no column concerns a lock
	case err == nil:
		a.kept++
	case errors.Is(err, provider.ErrNoLocks):
		a.lockNotShown = true
	case errors.Is(err, mirror.ErrWriting):
		return awaitOtherWrite(err)
	case !errors.Is(err, mirror.ErrSent):
		return err
	}
	return nil
}
