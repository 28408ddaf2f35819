package runs

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// trackerSkew is how far a tracker's clock may be behind the database's.
	trackerSkew = time.Minute
	// A comment waits for up to postPatience while its question is being posted, and checks every postPoll.
	postPatience = 3 * time.Second
	postPoll     = 50 * time.Millisecond
)

// followsQuestion reports whether the event's comment was written after the row's open question. A tracker may
// have delivered it much later. In doubt, it answers an ordinary question, and confirms nothing.
func (r *Runs) followsQuestion(ctx context.Context, e *trigger.Event, row *trigger.Effect) (bool, error) {
	asked := row.AskedAt()
	switch {
	case e.At.Before(asked) || e.TrackerAt.IsZero():
		return !e.At.Before(asked), nil
	case !row.Run.Confirm:
		return !e.TrackerAt.Before(asked.Add(-trackerSkew)), nil
	}
	hook, err := r.postingHook(ctx, row)
	if err != nil {
		return false, err
	}
	if hook == nil {
		if e.TrackerAt.Nanosecond() == 0 { // the tracker tells only the second, at whose start botkit asks
			asked = asked.Truncate(time.Second)
		}
		return !e.TrackerAt.Before(asked), nil
	}
	posted, err := r.postedQuestion(ctx, row)
	if err != nil || posted == nil {
		return false, err
	}
	// Numeric ids give the order without clocks.
	id, err := strconv.ParseInt(e.CommentID[strings.LastIndexByte(e.CommentID, '-')+1:], 10, 64)
	if err == nil && posted.Question.ID != 0 && e.Actor.Via == "hook:"+hook.ID {
		return id > posted.Question.ID, nil
	}
	return !e.TrackerAt.Before(posted.At), nil
}

// postingHook returns the hook that posts each of the row's questions as a comment; nil if none does.
func (r *Runs) postingHook(ctx context.Context, row *trigger.Effect) (*trigger.Hook, error) {
	if row.HookID == "" || r.links.Store == nil {
		return nil, nil
	}
	hook, err := r.links.Store.Hooks().Get(ctx, row.TenantID, row.HookID)
	if errors.Is(err, tracker.ErrNotFound) || (err == nil && (hook.Writes.Comments == trigger.Off || !hook.SyncsComments())) {
		return nil, nil
	}
	return hook, err
}

// postedQuestion returns what was posted about the row, if that includes its open question; otherwise nil. A
// quick answer can arrive before the worker has stored the id of the question's comment.
func (r *Runs) postedQuestion(ctx context.Context, row *trigger.Effect) (*trigger.Posted, error) {
	step := row.Run.Steps[len(row.Run.Steps)-1].N
	for range postPatience / postPoll {
		progress, err := r.Outbox.EffectGet(ctx, row.TenantID, row.ProgressID())
		switch {
		case errors.Is(err, tracker.ErrNotFound):
			return nil, nil
		case err != nil:
			return nil, err
		case progress.Posted.Asked == step && progress.Posted.Question.Digest != "":
			return &progress.Posted, nil
		case progress.Posted.Asked != step || progress.State != trigger.StateClaimed:
			return nil, nil
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(postPoll):
		}
	}
	return nil, nil
}
