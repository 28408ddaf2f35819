package deliver

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// inherit deals with the work that earlier runs have left, and makes this launch the worktree's owner.
func (r *Round) inherit(ctx context.Context, last lastRun) (err error) {
	event := &r.job.Run.Event
	b := beginning{last: last, launch: r.job.Run.EffectID}
	if r.record.Launch == "" && last.finished { // version 0.4.0 did not store why its push had failed
		b.refused = r.d.repo.Resolve(ctx, "refs/heads/"+r.tree.Branch)
	}
	if last.stopped && !r.tree.IsNew() {
		if b.stoppedSince, err = r.findStoppedWork(ctx); err != nil {
			return err
		}
	}
	switch planInheritance(last) {
	case adoptWork, buildOnWork:
	case resumeStoppedWork:
		r.note("The last run was stopped. The worktree still has its unfinished work: keep only what is wanted now.")
	case setStoppedWorkAside:
		if err := r.setAside(ctx, b.stoppedSince); err != nil {
			return err
		}
	}
	byPersonOnForge := last.asked && event.Actor.Via != "" && r.cardIsOnForge()
	if byPersonOnForge && r.pull == nil {
		b.starter = event.Actor.ID
	}
	b.requests = requests(event)
	return r.state.begin(b)
}

// findStoppedWork returns the checkpoint at which the stopped work begins.
func (r *Round) findStoppedWork(ctx context.Context) (*worktree.Checkpoint, error) {
	if r.tree.Has(ctx, r.record.Before) {
		return r.record.Before, nil
	}
	h, err := r.observeHistory(ctx)
	if err != nil {
		return nil, err
	}
	return new(r.tree.CleanAt(h.Floor[0])), nil
}

// setAside moves the work of a stopped run out of the worktree, and withdraws its request. since is nil for a new worktree.
func (r *Round) setAside(ctx context.Context, since *worktree.Checkpoint) error {
	if since != nil {
		ref, err := r.tree.SetAside(ctx, *since)
		if err != nil {
			return err
		}
		if ref != "" {
			r.notice("The work of a stopped run was set aside, and is not published. The runner's clone has it as `%s`.", ref)
		}
	}
	r.withdrawRequests(r.record.Requests...)
	r.job.NewConversation = true
	return nil
}

// requests returns the ids of the comment or the reviews that have started a launch.
func requests(event *trigger.LaunchEvent) (ids []string) {
	if event.CommentID != "" {
		ids = append(ids, event.CommentID)
	}
	for _, f := range event.Feedback {
		for i := range f.Reviews {
			if f.Reviews[i].New && byReview(event) {
				ids = append(ids, f.Reviews[i].ID)
			}
		}
	}
	return ids
}

// withdrawRequests removes what stopped runs were asked to do from the launch, unless a person has started it.
// more has the requests that the record does not list as withdrawn yet.
func (r *Round) withdrawRequests(more ...string) {
	event := &r.job.Run.Event
	withdrawn := slices.Concat(r.record.Withdrawn, more)
	wanted := askedByPerson(event)
	for _, stopped := range r.story().Stopped {
		wanted = wanted || stopped.EffectID == r.job.Run.EffectID
		withdrawn = append(withdrawn, stopped.StartedBy)
	}
	if wanted {
		return
	}
	isWithdrawn := func(id string) bool { return id != "" && slices.Contains(withdrawn, id) }
	r.story().Entries = slices.DeleteFunc(r.story().Entries, func(e trigger.StoryEntry) bool { return isWithdrawn(e.ID) })
	for i := range event.Feedback {
		f := &event.Feedback[i]
		f.Reviews = slices.DeleteFunc(f.Reviews, func(review trigger.LaunchReview) bool { return isWithdrawn(review.ID) })
		f.Threads = withoutReviews(f.Threads, isWithdrawn)
	}
}

// markStart records the worktree as it is before this run's work, unless that continues unfinished work.
func (r *Round) markStart(ctx context.Context) error {
	if r.record.Before != nil {
		return nil
	}
	before, err := r.tree.Checkpoint(ctx)
	if err != nil {
		return err
	}
	return r.state.startAt(before)
}
