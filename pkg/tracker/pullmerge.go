package tracker

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"time"
)

// MergeDoubtFor is how long MergeDoubtful has to last to become MergeConflict.
const MergeDoubtFor = 10 * time.Second

// MergeFeedback returns the report as it is stored: within the limits, and with what it leaves unknown taken
// from the stored one, which may be nil. Both have a Feedback. changed ignores when they were asked for.
func (pr *PullRequest) MergeFeedback(stored *PullRequest) (_ *PullRequest, changed bool) {
	next, f, old := *pr, *pr.Feedback, PullFeedback{}
	next.Feedback = &f
	next.Closes = nil
	if stored != nil {
		old = *stored.Feedback
	}
	if f.Head == "" {
		f.Head = old.Head
		f.BaseCommit = old.BaseCommit
	}
	f.Branch = cmp.Or(f.Branch, old.Branch)
	f.Base = cmp.Or(f.Base, old.Base)
	if f.Head != old.Head {
		old.Merge = ""
		old.Checks = nil
		old.ChecksKnown = false
		old.NoChecks = false
		old.ChecksLeftOut = 0
		old.ChecksDueAt = time.Time{}
		old.PushedBy = ""
	}
	f.PushedBy = cmp.Or(f.PushedBy, old.PushedBy)
	f.mergeMergeability(&old)
	f.mergeChecks(&old)
	f.mergeDelay(&old)
	f.mergeReviews(&old)
	f.mergeThreads(&old)
	if stored == nil {
		return &next, true
	}
	f.AskedAt = old.AskedAt
	a, _ := json.Marshal(&next) // it has only strings, numbers and times
	b, _ := json.Marshal(stored)
	f.AskedAt = pr.Feedback.AskedAt
	return &next, !bytes.Equal(a, b)
}

func (f *PullFeedback) mergeMergeability(old *PullFeedback) {
	switch {
	case f.Merge == "":
		f.Merge = old.Merge
		f.DoubtedAt = old.DoubtedAt
	case f.Merge != MergeDoubtful:
	case old.Merge == MergeConflict:
		f.Merge = MergeConflict
	case old.Merge != MergeDoubtful || old.BaseCommit != f.BaseCommit:
		f.DoubtedAt = f.AskedAt
	case f.AskedAt.Sub(old.DoubtedAt) < MergeDoubtFor:
		f.DoubtedAt = old.DoubtedAt
	default:
		f.Merge = MergeConflict
	}
}

// mergeReviews keeps the newest reviews. Texts beyond reviewsMaxBytes are shortened, oldest first, so that
// their reviews still have an event and a link.
func (f *PullFeedback) mergeReviews(old *PullFeedback) {
	all := slices.Clone(f.Reviews)
	for i := range old.Reviews {
		if !f.AllReviews && !slices.ContainsFunc(all, func(r Review) bool { return r.ID == old.Reviews[i].ID }) {
			all = append(all, old.Reviews[i])
		}
	}
	slices.SortStableFunc(all, func(a, b Review) int { return a.At.Compare(b.At) })
	f.Reviews = all[max(0, len(all)-ReviewsMax):]
	room := reviewsMaxBytes
	fit := func(r *Remark) {
		r.Text = ClipWithin(r.Text, max(excerptBytes, min(room, reviewTextMaxBytes)))
		room -= len(r.Text)
	}
	comments := reviewCommentsMax
	for i := len(f.Reviews) - 1; i >= 0; i-- {
		r := &f.Reviews[i]
		fit(&r.Remark)
		r.Comments = slices.Clone(r.Comments[:min(len(r.Comments), comments)])
		comments -= len(r.Comments)
		for j := range r.Comments {
			fit(&r.Comments[j].Remark)
		}
	}
}

// excerptBytes is how much of a text stays beyond reviewsMaxBytes.
const excerptBytes = 200

// ReviewCommands returns, as comments, the new remarks with a command in the reviews of a linked pull request.
// The Presumed of pr.Author must have been looked up.
func (c *Card) ReviewCommands(pr *PullRequest) (commands []Comment) {
	link, f := c.Link(pr.URL), pr.Feedback
	if link == nil || !f.Commands || !link.Reported && pr.Author.Presumed == Outsider {
		return nil
	}
	add := func(prefix string, r *Remark, submitted time.Time) {
		at := r.At
		if at.Before(submitted) { // it was written while its review was pending
			at = submitted
		}
		if r.Edited || len(TypedCommands(r.Text)) == 0 || slices.ContainsFunc([]time.Time{f.Since, f.CommandsSince, c.Upstream.Since}, at.Before) {
			return
		}
		commands = append(commands, Comment{ID: prefix + r.ID, Actor: r.Actor, At: at, Body: r.Text, URL: cmp.Or(r.URL, pr.URL)})
	}
	for i := range f.Reviews {
		r := &f.Reviews[i]
		add(f.Provider+"-review-", &r.Remark, r.At)
		for j := range r.Comments {
			if inline := &r.Comments[j]; inline.Conversation {
				add(f.Provider+"-", &inline.Remark, r.At)
			} else {
				add(f.Provider+"-inline-", &inline.Remark, r.At)
			}
		}
	}
	return commands
}
