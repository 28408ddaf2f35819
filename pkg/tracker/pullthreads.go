package tracker

import "slices"

// Limits of what bots have written on a pull request. They have their own, and so displace no person's text.
const (
	botReviewsMax  = 10
	botCommentsMax = 100
	botsMaxBytes   = 64 << 10
)

// Place is the part of a pull request that a Thread is about.
type Place struct {
	Path string `json:"path"`
	// Line is the last line, or 0 for the whole file. StartLine is set for a range of lines.
	StartLine int `json:"start_line,omitempty"`
	Line      int `json:"line,omitempty"`
	// OldSide is set if the lines are those of the file before the change.
	OldSide bool `json:"old_side,omitempty"`
	// Outdated is set if they are those of an earlier commit, and may have changed since.
	Outdated bool `json:"outdated,omitempty"`
}

// Thread is an unresolved inline comment with its replies, in order.
type Thread struct {
	Place    `bson:",inline"`
	Comments []ThreadComment `json:"comments"`
	// LeftOut is the number of its other comments.
	LeftOut int `json:"left_out,omitempty"`
	// Partial is set by a provider if an outsider may have commented before Comments.
	Partial bool `json:"partial,omitempty"`
}

// ThreadComment is a comment of a Thread.
type ThreadComment struct {
	Remark `bson:",inline"`
	// Review is the id of its review, which may be dismissed.
	Review string `json:"review,omitempty"`
}

// allowance is the room that is left for remarks.
type allowance struct{ count, bytes int }

// take shortens a remark to fit, and reports whether there is room for it.
func (a *allowance) take(r *Remark) bool {
	r.Text = ClipWithin(r.Text, max(excerptBytes, min(a.bytes, reviewTextMaxBytes)))
	a.bytes -= len(r.Text)
	a.count--
	return a.count >= 0
}

// mergeThreads keeps the newest threads and reviews by bots, and counts the rest.
func (f *PullFeedback) mergeThreads(old *PullFeedback) {
	if !f.ThreadsKnown {
		f.Threads = old.Threads
		f.ThreadsKnown = old.ThreadsKnown
		f.LeftOut = max(f.LeftOut, old.LeftOut)
		added := slices.DeleteFunc(slices.Clone(f.BotReviews), func(r Review) bool {
			return slices.ContainsFunc(old.BotReviews, func(have Review) bool { return have.ID == r.ID })
		})
		f.BotReviews = slices.Concat(old.BotReviews, added)
	}
	people := allowance{reviewCommentsMax, reviewsMaxBytes}
	bots := allowance{botCommentsMax, botsMaxBytes}
	threads := slices.Clone(f.Threads)
	// A person's reply needs what it answers, so those threads come first.
	for _, withPerson := range []bool{true, false} {
		for i := range slices.Backward(threads) {
			if f.Threads[i].hasPerson() == withPerson {
				f.LeftOut += threads[i].fit(&people, &bots)
			}
		}
	}
	f.Threads = slices.DeleteFunc(threads, func(t Thread) bool { return len(t.Comments) == 0 })

	older := max(0, len(f.BotReviews)-botReviewsMax)
	f.LeftOut += older
	f.BotReviews = slices.Clone(f.BotReviews[older:])
	for i := range slices.Backward(f.BotReviews) {
		bots.take(&f.BotReviews[i].Remark)
	}
}

func (t *Thread) hasPerson() bool {
	return slices.ContainsFunc(t.Comments, func(c ThreadComment) bool { return c.Actor.Kind != ActorBot })
}

// fit keeps the comments for which there is room, and returns the number of the others.
func (t *Thread) fit(people, bots *allowance) (dropped int) {
	all := t.Comments
	t.Comments = nil
	for _, c := range all {
		room := people
		if c.Actor.Kind == ActorBot {
			room = bots
		}
		if room.take(&c.Remark) {
			t.Comments = append(t.Comments, c)
		}
	}
	dropped = len(all) - len(t.Comments)
	t.LeftOut += dropped
	return dropped
}
