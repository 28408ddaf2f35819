package api

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/text/fieldpath"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// undoStep is how long one call works, and undoWait its timeout.
	undoStep = 2 * time.Second
	undoWait = 45 * time.Second
	// undoContinues is how long an undo can be continued under its audit entry.
	undoContinues = 24 * time.Hour
)

type undoBody struct {
	Since string `json:"since,omitempty" minLength:"1" maxLength:"63" doc:"undo the changes from this time on: an age such as 2h, a date, or a time such as 2027-03-31T09:00:00Z. The default zone is UTC. Without it, the undo starts at a schedule's latest sweep that changed a card, or else a day ago"`
	undo.Options
}

type undoInput struct {
	ResourceInput
	Continue string `query:"continue" maxLength:"1000" doc:"the next of the previous response. The period stays that of the first call, and the other fields must be the same"`
	Body     undoBody
}

func (a *API) registerUndo(api *routeTable) {
	const path = "/v1/tenants/{tenant}/subscriptions/{name}/undo"
	step := func(dryRun bool) func(context.Context, *undoInput) (*one[undo.Summary], error) {
		return func(ctx context.Context, in *undoInput) (*one[undo.Summary], error) {
			out, err := a.undo(ctx, in, dryRun)
			if err != nil {
				return nil, a.fail(err)
			}
			return &one[undo.Summary]{*out}, nil
		}
	}
	onPost(api, path, step(false),
		named("undo-subscription", "Pause the trigger, and revert what its do has changed. The trigger may be deleted. A call works for a few seconds: continue with next."),
		smallBody, newCallLimit(4, false).apply, func(o *huma.Operation) { mark(o, "audited_once", true) })
	onPost(api, path+"/dry-run", step(true),
		named("dry-run-undo", "Show what an undo of the trigger would do. Changes nothing."), readsOnly, smallBody, newCallLimit(4, false).apply)
}

func (a *API) undo(ctx context.Context, in *undoInput, dryRun bool) (*undo.Summary, error) {
	u := &undo.Undo{Store: a.Store, Dead: a.Dead, TenantID: in.Tenant, Trigger: in.Name, By: actor(ctx), DryRun: dryRun, ByMember: isMember(ctx)}
	u.Options = in.Body.Options
	u.Comment = strings.TrimSpace(u.Comment)
	if u.Comment == "" && in.Body.Comment != "" {
		return nil, tracker.Fieldf("body.comment", "must not be blank")
	}
	if err := a.resolveRestriction(ctx, u); err != nil {
		return nil, err
	}
	prepare := a.beginUndo
	if in.Continue != "" {
		prepare = a.continueUndo
	}
	if err := prepare(ctx, u, in); err != nil {
		return nil, err
	}
	// A caller who disconnects must not interrupt a relay.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoWait)
	defer cancel()
	out, err := u.Step(ctx, undoStep)
	if err == nil && !u.Finished() {
		out.Next = newCursor("undo", asJSON(u.Place))
	}
	return out, err
}

// resolveRestriction checks the undo's labels, and replaces the names of its labels and cards with their ids.
func (a *API) resolveRestriction(ctx context.Context, u *undo.Undo) error {
	for i, label := range u.Labels {
		if u.Labels[i] = strings.TrimSpace(label); u.Labels[i] == "" {
			return tracker.Fieldf(fieldpath.Index("body.labels", i), "must not be blank")
		}
	}
	lookup := a.cardsOf(u.TenantID).forTrigger(u.Trigger)
	if len(u.Labels) > 0 {
		boardID, err := lookup.boardID(ctx)
		if err != nil {
			return err
		}
		if u.Labels, err = declared.LabelIDs(ctx, a.Store, u.TenantID, boardID, u.Labels); err != nil {
			return err
		}
	}
	for i, name := range u.Cards {
		field := fieldpath.Index("body.cards", i)
		id, err := a.cardIDBy(ctx, lookup, field, CardText(name))
		if err != nil {
			return err
		}
		switch _, err := tracker.CardGet(ctx, a.Store, u.TenantID, id); {
		case errors.Is(err, tracker.ErrNotFound):
			return tracker.Fieldf(field, "must name an existing card, as its board shows it")
		case err != nil:
			return err
		}
		u.Cards[i] = id
	}
	return nil
}

// beginUndo fixes the period, and records it in the call's audit entry before anything changes.
func (a *API) beginUndo(ctx context.Context, u *undo.Undo, in *undoInput) error {
	now := a.Store.Now()
	since, _, err := parsePeriod("body.since", in.Body.Since, now)
	if in.Body.Since == "" {
		since, err = u.DefaultSince(ctx)
	}
	if err != nil {
		return err
	}
	if since.Unix() < 0 || since.After(now) {
		return tracker.Fieldf("body.since", "must be a time between 1970 and now, such as 2h")
	}
	u.Since = since.UTC().Truncate(time.Millisecond)
	if err := a.limitMemberUndo(ctx, u); err != nil {
		return err
	}
	entry, audited := ctx.Value(entryKey{}).(*trigger.AuditEntry)
	if !audited {
		return nil
	}
	u.ID = entry.ID
	change := undoChange(u)
	noteChange(ctx, change.Kind, change.ID, nil, json.RawMessage(change.After))
	next := *entry
	next.Changes = []trigger.Change{change}
	next.Revision++
	if err := a.Store.Audit().Save(ctx, &next); err != nil {
		return err
	}
	*entry = next
	return nil
}

// continueUndo reads the cursor. The call has no audit entry of its own, so that of the first call has to cover it.
func (a *API) continueUndo(ctx context.Context, u *undo.Undo, in *undoInput) error {
	invalid := tracker.Fieldf("query.continue", "must be the next of your previous call for this undo: start again without it")
	place, err := readCursor("undo", in.Continue)
	if err != nil || json.Unmarshal([]byte(place), &u.Place) != nil || !u.Valid() {
		return invalid
	}
	if u.DryRun {
		return nil
	}
	entry, err := a.Store.Audit().Get(ctx, u.TenantID, u.ID)
	if errors.Is(err, tracker.ErrNotFound) {
		return invalid
	}
	if err != nil {
		return err
	}
	recent := a.Store.Now().Sub(entry.At) < undoContinues
	if !recent || entry.TokenID != caller(ctx).ID || !slices.Contains(entry.Changes, undoChange(u)) {
		return invalid
	}
	if store := storeports.Of(a.Store).Majority; store != nil { // other calls wait for a majority when they save their entry
		return store.MajorityAwait(ctx, u.TenantID)
	}
	return nil
}

func undoChange(u *undo.Undo) trigger.Change {
	audited := struct {
		Since time.Time `json:"undo_since"`
		undo.Options
	}{u.Since, u.Options}
	return trigger.Change{Kind: "subscription", ID: u.Trigger, After: asJSON(audited)}
}
