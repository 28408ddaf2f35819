package api

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/triggerd/triggerd/internal/engine/stream"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func isMember(ctx context.Context) bool {
	token := caller(ctx)
	return token != nil && token.Role == trigger.RoleMember
}

// seesAsMember reports whether the caller is a member, or a run of a members' bot.
func seesAsMember(ctx context.Context) bool {
	run := callingRun(ctx)
	return isMember(ctx) || (run != nil && run.Bot.OfMembers())
}

// newMemberViews returns the APIs that serve members' reads. They run the same handlers on a view of the store.
func (a *API) newMemberViews() map[memberSource]func() *API {
	on := func(view member.View) func() *API {
		return sync.OnceValue(func() *API {
			p := a.Params
			p.Store = view
			p.Dead = nil
			return New(p)
		})
	}
	return map[memberSource]func() *API{
		fromView:   on(member.View{Store: a.Store}),
		fromTheirs: on(member.View{Store: a.Store, OnlyTheirs: true}),
	}
}

func (a *API) isMemberView() bool {
	_, is := a.Store.(member.View)
	return is
}

// admit authenticates a call, and passes a member's read on to its view.
func (a *API) admit(api huma.API) func(huma.Context, func(huma.Context)) {
	if a.isMemberView() {
		return func(ctx huma.Context, next func(huma.Context)) { next(ctx) }
	}
	authenticate := a.authenticate(api)
	return func(ctx huma.Context, next func(huma.Context)) {
		authenticate(ctx, func(ctx huma.Context) {
			op, listed := memberOperations[ctx.Operation().OperationID]
			if !isMember(ctx.Context()) || !listed || op.source == fromStore {
				next(ctx)
				return
			}
			r, w := humago.Unwrap(ctx)
			a.memberViews[op.source]().mux.ServeHTTP(w, r.WithContext(ctx.Context()))
		})
	}
}

// guardMembers is the middleware that runs an operation's guard.
func (a *API) guardMembers(api huma.API) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		var err error
		if guard := memberOperations[ctx.Operation().OperationID].guard; guard != nil && isMember(ctx.Context()) {
			err = guard(a, ctx)
		}
		if err != nil {
			a.writeError(api, ctx, err)
			return
		}
		next(ctx)
	}
}

// checkOwner returns an error if a member is about to change a resource of others.
func checkOwner[T any](ctx context.Context, resource *T) error {
	if isMember(ctx) && !member.Owns(resource) {
		return member.ErrNotTheirs
	}
	return nil
}

// setOwner gives a new trigger or bot to the members, if the caller is one.
func setOwner[T any](ctx context.Context, resource *T, now time.Time) {
	if !isMember(ctx) {
		return
	}
	switch v := any(resource).(type) {
	case *trigger.Subscription:
		v.ByMember = true
		v.ByMemberAt = now
	case *trigger.Bot:
		v.SetOfMembers(true)
	}
}

// theirs returns the resource in the path, if it is the members'.
func theirs[T any](ctx huma.Context, table trigger.Table[T]) (*T, error) {
	v, err := table.Get(ctx.Context(), ctx.Param("tenant"), ctx.Param("name"))
	if err != nil {
		return nil, err
	}
	return v, checkOwner(ctx.Context(), v)
}

func theirTrigger(a *API, ctx huma.Context) error {
	_, err := theirs(ctx, a.Store.Subscriptions())
	return err
}

func theirStartableTrigger(a *API, ctx huma.Context) error {
	sub, err := theirs(ctx, a.Store.Subscriptions())
	if err != nil {
		return err
	}
	return member.CheckStart(sub)
}

func theirBot(a *API, ctx huma.Context) error {
	_, err := theirs(ctx, a.Store.Bots())
	return err
}

func theirStartableBot(a *API, ctx huma.Context) error {
	bot, err := theirs(ctx, a.Store.Bots())
	if err != nil {
		return err
	}
	pause, err := a.Store.Pauses().Get(ctx.Context(), "", trigger.KeyOf(&trigger.Pause{TenantID: bot.TenantID, BotID: bot.ID}).ID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil
	case err == nil && !member.MayEnd(pause.By):
		return member.ErrEditorsPause
	}
	return err
}

// launchInPath returns the row in the path, if a member may end it.
func (a *API) launchInPath(ctx huma.Context) (*trigger.Effect, error) {
	tenant := ctx.Param("tenant")
	id, err := a.effectID(ctx.Context(), &EffectInput{TenantInput{tenant}, ctx.Param("effect")})
	if err != nil {
		return nil, err
	}
	end := &trigger.Decision{TenantID: tenant, EffectID: id, Action: trigger.ActionDiscard, ByMember: true}
	if err := member.CheckDecision(ctx.Context(), a.Store, a.Store, end); err != nil {
		return nil, err
	}
	return a.Store.EffectGet(ctx.Context(), tenant, id)
}

func theirLaunch(a *API, ctx huma.Context) error {
	_, err := a.launchInPath(ctx)
	return err
}

// theirRun is theirLaunch for a launch whose bot is the members' too.
func theirRun(a *API, ctx huma.Context) error {
	row, err := a.launchInPath(ctx)
	if err == nil && !member.SeesAll(row) {
		return member.ErrNotTheirs
	}
	return err
}

func theirBulk(a *API, ctx huma.Context) error {
	bulk, err := a.Dead.BulkGet(ctx.Context(), ctx.Param("tenant"), ctx.Param("bulk"))
	if err == nil && !bulk.Filter.ByMember {
		return member.ErrNotTheirs
	}
	return err
}

// references reads a tenant's references as the caller sees them, since errors and warnings quote them.
func (a *API) references(ctx context.Context, tenantID string) (*config.References, error) {
	if isMember(ctx) {
		return config.ReadReferences(ctx, member.View{Store: a.Store}, tenantID)
	}
	return config.ReadReferences(ctx, a.Store, tenantID)
}

// visibleRow returns a row as the caller sees it.
func visibleRow(ctx context.Context, row *trigger.Effect) *trigger.Effect {
	if seesAsMember(ctx) {
		return new(member.Row(row))
	}
	return row
}

// visibleCard returns a card as the caller sees it.
func visibleCard(ctx context.Context, card *tracker.Card) *tracker.Card {
	if seesAsMember(ctx) {
		return new(member.Card(card))
	}
	return card
}

// visibleChange returns a stream's change as the caller sees it.
func visibleChange(ctx context.Context, c stream.Change) stream.Change {
	switch {
	case c.Event == nil:
		c.Effect = visibleRow(ctx, c.Effect)
	case isMember(ctx):
		c.Event = new(member.Event(c.Event))
	}
	return c
}

// pauser is by for a pause, which records whether a member has set it.
func pauser(ctx context.Context) string {
	if isMember(ctx) {
		return pausedby.Member(by(ctx))
	}
	return by(ctx)
}

// limitMemberUndo keeps a member's undo from reaching other triggers, including a deleted one of the same name.
func (a *API) limitMemberUndo(ctx context.Context, u *undo.Undo) error {
	if !u.ByMember {
		return nil
	}
	if u.Reactions {
		return member.ErrReactions
	}
	sub, err := a.Store.Subscriptions().Get(ctx, u.TenantID, u.Trigger)
	if err == nil && sub.ByMemberAt.After(u.Since) {
		u.Since = sub.ByMemberAt.UTC().Truncate(time.Millisecond)
	}
	return err
}

// created returns the resource that an earlier try of the call has created, unless a file has taken it over since.
func (k *resource[T, V]) created(ctx context.Context, tenantID, id string) (*T, error) {
	have, err := k.table().Get(ctx, tenantID, id)
	if err != nil {
		return nil, err
	}
	return have, checkOwner(ctx, have)
}
