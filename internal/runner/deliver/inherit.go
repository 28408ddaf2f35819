package deliver

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// inherit deals with the work that earlier runs have left, and makes this launch the worktree's owner.
func (r *Round) inherit(ctx context.Context, last lastRun) error {
	if r.record.Launch == "" && last.finished { // version 0.4.0 did not store why its push had failed
		r.record.Refused = r.d.repo.Resolve(ctx, "refs/heads/"+r.tree.Branch)
	}
	if last.stopped && !r.tree.IsNew() {
		if err := r.findStoppedWork(ctx); err != nil {
			return err
		}
	}
	switch planInheritance(last) {
	case adoptWork:
	case buildOnWork:
		r.record.Before = nil
	case resumeStoppedWork:
		r.note("The last run was stopped. The worktree still has its unfinished work: keep only what is wanted now.")
	case setStoppedWorkAside:
		if err := r.setAside(ctx); err != nil {
			return err
		}
	}
	if r.result == nil {
		r.forgetResult()
	}
	if last.asked {
		r.record.Withdrawn = nil
	}
	if !last.sameLaunch {
		r.record.Change = change.Change{Title: r.record.Change.Title, Description: r.record.Change.Description}
	}
	event := &r.job.Run.Event
	byPersonOnForge := last.asked && event.Actor.Via != "" && r.cardIsOnForge()
	if byPersonOnForge && r.pull == nil && r.record.Starter == "" {
		r.record.Starter = event.Actor.ID
	}
	r.record.Launch = r.job.Run.EffectID
	r.record.Requests = requests(event)
	r.record.Stopped = false
	return r.saveRecord()
}

// findStoppedWork makes sure that the record says where the stopped work begins.
func (r *Round) findStoppedWork(ctx context.Context) error {
	if r.tree.Has(ctx, r.record.Before) {
		return nil
	}
	h, err := r.observeHistory(ctx)
	if err == nil {
		r.record.Before = new(r.tree.CleanAt(h.Floor[0]))
	}
	return err
}

// setAside moves the work of a stopped run out of the worktree, and withdraws its request.
func (r *Round) setAside(ctx context.Context) error {
	if !r.tree.IsNew() {
		ref, err := r.tree.SetAside(ctx, *r.record.Before)
		if err != nil {
			return err
		}
		if ref != "" {
			r.notice("The work of a stopped run was set aside, and is not published. The runner's clone has it as `%s`.", ref)
		}
	}
	r.record.Before = nil
	r.record.Change = change.Change{}
	r.record.Withdrawn = append(r.record.Withdrawn, r.record.Requests...)
	r.withdrawRequests()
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
func (r *Round) withdrawRequests() {
	event := &r.job.Run.Event
	withdrawn := slices.Clone(r.record.Withdrawn)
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
	r.record.Before = &before
	return r.saveRecord()
}
