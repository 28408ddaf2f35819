// Package member has the rules of the role member (T13, members): what a member may change, which bots their triggers
// launch, and what they see of everything else. The API lists the operations that a member may call.
package member

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// DeniedError says what a member may not do.
type DeniedError string

func (e DeniedError) Error() string { return string(e) }

// The reasons for which a member's call is denied.
const (
	ErrNotTheirs    DeniedError = "a member may do this only with the triggers and webhooks that members have created, and their runs: ask an editor"
	ErrEditorsPause DeniedError = "an editor has paused it, and only an editor can resume it"
	ErrKeyedCard    DeniedError = "a member can't edit a card with a key: change it in its application"
	ErrReactions    DeniedError = "a member can't undo the reactions of other triggers: omit reactions"
	ErrFile         DeniedError = "a member can't plan or apply a file"
)

// IsDenied reports whether an error is a DeniedError.
func IsDenied(err error) bool { return errors.As(err, new(DeniedError)) }

// Owns reports whether a stored resource belongs to the members. Only triggers and bots can.
func Owns[T any](resource *T) bool {
	switch v := any(resource).(type) {
	case *trigger.Subscription:
		return v.ByMember
	case *trigger.Bot:
		return v.OfMembers()
	}
	return false
}

// MayUseKinds reports whether a members' trigger may fire on the kinds of events. Those without a card have others'
// data and errors.
func MayUseKinds(kinds []tracker.Kind) bool {
	return !slices.ContainsFunc(kinds, func(k tracker.Kind) bool { return !trigger.HasCard(k) })
}

// MayEnd reports whether a member may end somebody's pause of a members' trigger or bot. by is empty without a pause.
func MayEnd(by string) bool {
	automatic := by == trigger.StormGuard || by == trigger.PausedByTriggerd
	return by == "" || automatic || pausedby.IsMember(by)
}

// ReplacesPause reports whether somebody's pause becomes the trigger's. An editor's replaces any that a member could end.
func ReplacesPause(s *trigger.Subscription, by string) bool {
	switch {
	case !s.Paused:
		return true
	case pausedby.IsMember(by):
		return false
	}
	return pausedby.Yields(s.PausedBy) || (s.ByMember && MayEnd(s.PausedBy))
}

// CheckStart returns an error unless a member may start a trigger's work even if it is paused.
func CheckStart(s *trigger.Subscription) error {
	switch {
	case !s.ByMember:
		return ErrNotTheirs
	case !MayEnd(s.PausedBy):
		return ErrEditorsPause
	}
	return nil
}

// CheckDecision returns an error if the decision is a member's, and not theirs to make.
func CheckDecision(ctx context.Context, outbox trigger.EffectOutbox, tables trigger.Tables, d *trigger.Decision) error {
	if !d.ByMember {
		return nil
	}
	row, err := outbox.EffectGet(ctx, d.TenantID, d.EffectID)
	if err != nil {
		return err
	}
	if row.Members == "" {
		return ErrNotTheirs
	}
	sub, err := tables.Subscriptions().Get(ctx, row.TenantID, row.SubscriptionID)
	onlyEnds := d.Action == trigger.ActionDiscard || d.Action == trigger.ActionConfirm
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil
	case err != nil:
		return err
	case onlyEnds && sub.ByMember:
		return nil
	}
	return CheckStart(sub)
}
