package deliver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// basePoll is the time between fetches of a base for which cards wait.
const basePoll = 10 * time.Second

// WatchBases keeps EndedWaits current until ctx ends. It contacts a remote only while a card waits for it.
func (d *Deliverer) WatchBases(ctx context.Context) {
	for {
		d.waits.Store(new(d.findWaits(ctx)))
		if retry.Sleep(ctx, basePoll) != nil {
			return
		}
	}
}

// watchedWait is a card's saved wait. moved is set if its base has another commit by now.
type watchedWait struct {
	trigger.BaseWait
	moved bool
}

// EndedWaits returns the cards that wait for a base which has moved, has passed the check since, or has not been
// checked since a restart. It reads the results again, or a card whose base has failed again would resume at once.
func (d *Deliverer) EndedWaits() (ended []trigger.BaseWait) {
	waits := d.waits.Load()
	if waits == nil {
		return nil
	}
	for _, w := range *waits {
		if w.moved || !d.bases.of(w.RedBase).hasFailed() {
			ended = append(ended, w.BaseWait)
		}
	}
	return ended
}

func (d *Deliverer) findWaits(ctx context.Context) (waits []watchedWait) {
	tips := make(map[string]string)
	for _, card := range d.Set.Cards() {
		var saved record
		d.Set.Peek(card, recordFile, &saved)
		for _, w := range saved.Waits {
			if time.Now().After(w.Until) { // the server resumes that launch, unless it was stopped
				continue
			}
			tip, fetched := tips[w.Ref]
			if !fetched {
				_ = d.fetch(ctx, d.remoteOf(w.Repository), w.Branch) // the next poll retries
				tip = d.repo.Resolve(ctx, w.Ref)
				tips[w.Ref] = tip
			}
			waits = append(waits, watchedWait{BaseWait: trigger.BaseWait{CardID: card, RedBase: w.Commit}, moved: tip != "" && tip != w.Commit})
		}
	}
	return waits
}

// baseName returns what people call the base.
func (r *Round) baseName() string {
	if r.base.ref == trackingRef(r.source, r.base.branch) {
		return r.base.branch
	}
	return r.base.ref
}

// followBase puts unpushed work on the current base, and reports whether that changed the worktree. Commits that
// have to stay get a merge instead, but only if their own base has failed the check.
func (r *Round) followBase(ctx context.Context) (moved bool, err error) {
	ctx = context.WithoutCancel(ctx)
	wanted := r.wantsBase
	r.wantsBase = false
	mayReplay := r.d.PullRequest && r.tree.State.Shared == ""
	if (!wanted && !mayReplay) || r.tree.Contains(ctx, "HEAD", r.BaseCommit) {
		return false, nil
	}
	h, err := r.observeHistory(ctx)
	if err != nil || h.Base == "" || h.Base == r.BaseCommit {
		return false, err
	}
	p, err := r.observePosition(ctx, h)
	if err != nil || p.unresolved || planCatchUp(p) == replayWork { // catchUp knows what a rewrite has removed
		return false, err
	}
	replays := mayReplay && p.onBase
	if !replays && !wanted {
		return false, nil
	}
	if err := r.state.bringingIn(); err != nil {
		return false, err
	}
	if replays {
		optional := !r.d.Agent && !wanted // a script can't resolve conflicts
		err = r.tree.Replay(ctx, h, worktree.ReplayParams{From: h.Base, Onto: r.BaseCommit, Name: r.baseName(), IsBase: true, Strict: optional})
	} else {
		err = r.tree.Merge(ctx, h, worktree.MergeParams{Name: r.baseName(), Commit: r.BaseCommit, Message: r.mergeSubject(ctx, r.BaseCommit), Strict: !r.d.Agent})
	}
	if errors.Is(err, worktree.ErrConflict) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	r.progress(fmt.Sprintf("The work now builds on %s at %.12s.", r.baseName(), r.BaseCommit))
	return true, r.conflictWith(r.baseName())
}

// leaveRedBase commits finished work on the current base, if its own base has failed the check.
func (r *Round) leaveRedBase(ctx context.Context) error {
	if !r.wantsBase {
		return nil
	}
	if moved, err := r.followBase(ctx); err != nil || !moved {
		return err
	}
	return r.commit(ctx)
}

// followBaseAfterAnswer is followBase for a run that has waited for a person, who may have repaired the base.
func (r *Round) followBaseAfterAnswer(ctx context.Context) error {
	if r.fetch(ctx) != nil {
		return nil //nolint:nilerr // the agent still gets the answer, and publishing fetches again
	}
	moved, err := r.followBase(ctx)
	if conflict, ok := errors.AsType[*refusal](err); ok {
		r.job.Request = paragraphs(r.job.Request, conflict.advice)
		return nil
	}
	if moved {
		r.job.Request = paragraphs(r.job.Request, "Since that check, triggerd has put your work on the latest commit of the base.")
	}
	return err
}
