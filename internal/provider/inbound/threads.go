package inbound

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// voice says who has written a remark, and so whether a run may read it (W15, outsiders).
type voice int

const (
	outsider voice = iota
	person
	reviewBot
	otherBot
)

// voiceOf returns the voice of a remark, and marks its actor if that is a bot.
func (s PullSource) voiceOf(ctx context.Context, r *tracker.Remark) (voice, error) {
	r.Actor = s.actor(r.Actor)
	switch {
	case r.Actor.ID == "":
		return outsider, nil
	case provider.IsReviewBot(s.Hook, r.Actor.ID):
		r.Actor.Kind = tracker.ActorBot
		return reviewBot, nil
	case r.Actor.Kind != tracker.ActorHuman:
		return otherBot, nil
	}
	if trust, err := s.trust(ctx, r.Account); err != nil || trust != tracker.Trusted {
		return outsider, err
	}
	return person, nil
}

// keepReadable removes what no run may read from the reviews and threads, and counts it.
func (s PullSource) keepReadable(ctx context.Context, f *tracker.PullFeedback) (err error) {
	threads := f.Threads
	f.Threads = nil
	var swayed []string
	for _, t := range threads {
		reviews, err := s.filterThread(ctx, &t)
		if err != nil {
			return err
		}
		swayed = append(swayed, reviews...)
		f.LeftOut += t.LeftOut
		if len(t.Comments) > 0 {
			f.Threads = append(f.Threads, t)
		}
	}
	for _, r := range f.Reviews {
		switch by, err := s.voiceOf(ctx, &r.Remark); {
		case err != nil:
			return err
		case by == person, !saysSomething(&r.Remark):
		case by == reviewBot && !slices.Contains(swayed, r.ID):
			cleanRemark(&r.Remark)
			r.Comments = nil
			f.BotReviews = append(f.BotReviews, r)
		default:
			f.LeftOut++
		}
	}
	f.Reviews, err = s.trustedReviews(ctx, f.Reviews)
	return err
}

// filterThread keeps the comments of trusted people and review bots, and those of other bots to which a trusted person
// replies. After an outsider's comment, a bot may repeat that. swayed has the reviews that such a bot has added.
func (s PullSource) filterThread(ctx context.Context, t *tracker.Thread) (swayed []string, err error) {
	all := slices.Clone(t.Comments)
	voices := make([]voice, len(all))
	lastReply := -1
	for i := range all {
		if voices[i], err = s.voiceOf(ctx, &all[i].Remark); err != nil {
			return nil, err
		}
		if voices[i] == person && saysSomething(&all[i].Remark) {
			lastReply = i
		}
	}
	t.Path = oneLine(t.Path)
	t.Comments = nil
	afterOutsider := t.Partial
	for i, c := range all {
		switch by := voices[i]; {
		case by == outsider:
			afterOutsider = true
			t.LeftOut++
		case !saysSomething(&c.Remark):
		case by != person && afterOutsider:
			t.LeftOut++
			if c.Review != all[0].Review {
				swayed = append(swayed, c.Review)
			}
		case by == otherBot && i > lastReply:
			t.LeftOut++
		default:
			cleanRemark(&c.Remark)
			t.Comments = append(t.Comments, c)
		}
	}
	return swayed, nil
}

// saysSomething reports whether a remark has a text that is neither for triggerd nor by it.
func saysSomething(r *tracker.Remark) bool { return r.ForAgent() && !provider.IsOwnComment(r.Text) }
