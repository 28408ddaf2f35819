package deliver

import (
	"cmp"
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The functions of this file collect the input of plan.go. Their contexts must not end, because an interrupted
// git looks like a missing commit.

// startKinds are the events by which a person starts a card.
var startKinds = []tracker.Kind{
	tracker.KindCreated, tracker.KindMoved, tracker.KindLabeled, tracker.KindUnlabeled, tracker.KindAssigned, trigger.KindSubscriptionRun,
}

// askedByPerson reports whether the launch is a trusted person's command, or their start of the card.
func askedByPerson(event *trigger.LaunchEvent) bool {
	if event.Command.Name != "" {
		return event.CommandBy == nil
	}
	return event.Actor.Kind == tracker.ActorHuman && slices.Contains(startKinds, event.Kind)
}

func (r *Round) story() *trigger.Story { return cmp.Or(r.job.Run.Event.Story, &trigger.Story{}) }

// observeLastRun combines what the runner has seen of the last run with what the server says. Only the server
// knows of a stop while no process was running.
func (r *Round) observeLastRun() lastRun {
	owner := r.record.Launch
	finished := r.tree.Load(resultFile, &result{})
	stops := r.story().Stopped
	ownerUnknown := owner == "" && !r.tree.IsNew() // version 0.4.0 stored none
	if ownerUnknown && !finished && len(stops) > 0 {
		owner = stops[len(stops)-1].EffectID
	}
	reported := slices.ContainsFunc(stops, func(s trigger.StoppedLaunch) bool { return s.EffectID == owner })
	return lastRun{
		stopped: r.record.Stopped || reported, finished: finished,
		sameLaunch: owner == r.job.Run.EffectID, asked: askedByPerson(&r.job.Run.Event),
	}
}

// sharedRef returns the ref of the card's branch, which may not exist: origin's, or else that of the bot which this one follows.
func (r *Round) sharedRef(ctx context.Context) string {
	if other := r.tree.State.Follows; other != "" && r.pushedTip(ctx) == "" {
		return "refs/heads/" + other
	}
	return trackingRef(r.d.origin, r.target)
}

// pushedTip returns the commit of the card's branch on origin, as it was last fetched; "" if there is none.
func (r *Round) pushedTip(ctx context.Context) string {
	return r.tree.Resolve(ctx, trackingRef(r.d.origin, r.target))
}

// observeHistory returns which part of the worktree is unpublished work.
func (r *Round) observeHistory(ctx context.Context) (worktree.History, error) {
	return r.tree.Observe(ctx, r.BaseCommit, r.sharedRef(ctx))
}

func (r *Round) observePosition(ctx context.Context, h worktree.History) (position, error) {
	state := r.tree.State
	p := position{tip: h.Tip, known: state.Shared, unresolved: state.Merge != nil || r.tree.Rebasing()}
	switch {
	case p.unresolved:
		return p, nil
	case p.tip != "" && p.known == "":
		p.known = r.tree.MergeBase(ctx, p.tip, h.Head)
	case p.tip != "":
	case !r.d.PullRequest || r.base.ref != trackingRef(r.source, r.base.branch): // nothing is the truth for such a branch
		return position{}, nil
	default:
		p.tip = r.BaseCommit
		p.onBase = true
		if p.known == "" && r.tree.Includes(ctx, h, state.Start) {
			p.known = state.Start
		}
	}
	p.extends = r.tree.Contains(ctx, p.tip, p.known)
	p.takenIn = r.tree.Contains(ctx, h.Head, p.tip)
	p.merging = slices.Contains(h.Merging, p.tip)
	intact := !h.Rewritten && len(h.Merging) == 0
	if p.takenIn || !intact || r.tree.Contains(ctx, p.tip, h.Head) {
		return p, nil
	}
	uncommitted, err := r.tree.Differs(ctx, h.Head)
	p.keepsCommits = !uncommitted || !r.d.PullRequest
	return p, err
}

func (r *Round) observeDraft(ctx context.Context, h worktree.History) (draft, error) {
	d := draft{rewritten: h.Rewritten, conflicted: r.tree.State.Merge != nil, refused: r.record.Repairing != "", named: r.record.Change.CommitMessage != ""}
	if !d.refused && r.record.Refused != "" { // a person may have repaired it
		d.refused, _ = r.tree.Differs(ctx, r.record.Refused)
	}
	if n := len(h.Commits); n == 0 || !h.Commits[n-1].ByAgent() {
		return d, nil
	}
	uncommitted, err := r.tree.Differs(ctx, h.Head)
	d.committed = !uncommitted
	return d, err
}

func (r *Round) observeOutcome(ctx context.Context, h worktree.History, tip string) (outcome, error) {
	changed, err := r.tree.Changed(ctx, cmp.Or(h.Base, r.BaseCommit), h.Head)
	// If a person has dropped the files that a crashed run has pushed, the agent's wish was still not only to reword.
	wasDropped := r.result.Pushing != "" && h.Head == tip
	return outcome{
		pushed: tip != "", news: h.Head != tip, empty: len(changed) == 0,
		needsNone: r.record.Change.NeedsNone() || r.job.Run.Card == nil,
		reworded:  r.result.Reworded && !wasDropped, squash: r.record.Change.Squashes(),
		mayRewrite: r.d.Rewrite, sole: slices.Contains(r.tree.State.Sole, tip),
	}, err
}
