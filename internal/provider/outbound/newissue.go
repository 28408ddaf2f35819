package outbound

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/store/restored"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// issueLag is how long an issue has to stay missing before it is opened again. A tracker may finish a request
// after its gateway has given up, and its lists may lag.
const issueLag = 15 * time.Second

// Opening is one attempt at the issue in Row.Posted.Issue.
type Opening struct {
	Store  trigger.Store
	Row    *trigger.Effect
	Opener provider.Opener
	// Follow creates the card of the opened issue, unless a webhook or a poll was faster, and returns its id.
	Follow func(context.Context, *trigger.NewIssue) (cardID string, err error)

	draft trigger.NewIssue
	// incomplete says what the tracker has dropped from the issue that this attempt has opened.
	incomplete error
}

// Run opens the issue once (A1, exactly once), and brings its card. The row notes each request before it is sent,
// so that the attempt after a crash or a lost response looks for the issue first. So does a row that a restore has
// brought back.
func (o *Opening) Run(ctx context.Context) (err error) {
	o.draft = *o.Row.Posted.Issue
	if o.draft.Opened == nil {
		if err := o.find(ctx); err != nil {
			return err
		}
	}
	if o.draft.Opened == nil {
		if err := o.open(ctx); err != nil {
			return err
		}
	}
	if o.draft.CardID, err = o.Follow(ctx, &o.draft); err == nil {
		err = o.save(ctx)
	}
	return cmp.Or(o.incomplete, err)
}

// find looks for the issue, if an earlier attempt may have opened it. It returns an error as long as a missing one may
// still appear.
func (o *Opening) find(ctx context.Context) error {
	lostSince, err := restored.LostSince(ctx, o.Store, o.Row)
	if o.draft.Began = cmp.Or(o.draft.Began, lostSince); err != nil || o.draft.Began.IsZero() {
		return err
	}
	asked := o.Store.Now()
	if o.draft.Opened, err = o.Opener.FindIssue(ctx, &o.draft); err != nil {
		return err
	}
	if o.draft.Opened != nil && !lostSince.IsZero() {
		o.draft.Column = "" // people may have moved or closed the issue since
	}
	o.draft.MissedAt = cmp.Or(o.draft.MissedAt, asked)
	if err := o.save(ctx); err != nil || o.draft.Opened != nil {
		return err
	}
	if wait := issueLag - asked.Sub(o.draft.MissedAt); wait > 0 {
		return &trigger.LaunchError{Message: "an earlier request may still open the issue", Busy: true, RetryAfter: wait}
	}
	return nil
}

func (o *Opening) open(ctx context.Context) (err error) {
	now := o.Store.Now()
	receipt := &trigger.Receipt{TenantID: o.Row.TenantID, ID: provider.IssueReceipt(o.draft.Key), Revision: 1, ResourceID: o.Row.ID, At: now}
	if err := o.Store.Receipts().Save(ctx, receipt); err != nil && !errors.Is(err, tracker.ErrConflict) {
		return err
	}
	earlier := o.draft
	o.draft.Began = cmp.Or(o.draft.Began, now)
	o.draft.MissedAt = time.Time{}
	if err := o.save(ctx); err != nil {
		return err
	}
	o.draft.Opened, err = o.Opener.OpenIssue(ctx, &o.draft)
	if o.draft.Opened != nil {
		o.incomplete = err
		return o.save(ctx)
	}
	if failure, ok := errors.AsType[*trigger.LaunchError](err); ok && failure.Definite {
		o.draft = earlier
		if failure.Permanent { // a retry takes the corrected trigger
			o.draft.Began = time.Time{}
		}
		return errors.Join(err, o.save(ctx))
	}
	return err
}

func (o *Opening) save(ctx context.Context) error {
	o.Row.Posted.Issue = new(o.draft)
	return o.Store.EffectUpdate(ctx, o.Row.Fence(), trigger.PostedStep(o.Row.Posted))
}
