package inbound

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	enginelinks "github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/internal/text/visible"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// PullSource says where a report with a Feedback comes from.
type PullSource struct {
	Hook *trigger.Hook
	// Follow is what the hook's polls have stored. It may be nil.
	Follow *trigger.HookFollow
	// Trust, if set, looks up the access of people.
	Trust trigger.TrustChecker
	// Asked is the database's time before the tracker was asked; zero for what a webhook says by itself.
	Asked time.Time
	// Connected is when the hook began to follow the pull request's repository; zero if that is unknown.
	Connected time.Time
	// Recheck is the body of a row with EventFeedback that reads the pull request again.
	Recheck []byte
}

// TrackFeedback applies a pull request that has a Feedback to the cards that it closes or is linked to, and
// returns their changes. It may call the tracker. After an error, repeat it.
func (c *Cards) TrackFeedback(ctx context.Context, from PullSource, pr *tracker.PullRequest) ([]tracker.Changed, error) {
	hook, follow := from.Hook, cmp.Or(from.Follow, &trigger.HookFollow{})
	report, f := *pr, *pr.Feedback
	report.Feedback = &f
	f.AskedAt = cmp.Or(from.Asked, c.Store.Now()).Truncate(time.Millisecond)
	if hook.HasToken() { // otherwise all comes from webhooks, which are news
		// Before the first poll, the news begins now. That poll finds what was left out.
		f.Since = duration.Later(cmp.Or(follow.PullsSince, f.AskedAt), from.Connected).Truncate(time.Second)
	}
	f.Provider = providers.NameOf(&hook.HookSpec)
	f.Commands = hook.ReadsComments()
	f.CommandsSince = follow.CommentsSince
	f.ClosedBy = from.actor(f.ClosedBy)
	f.Branch = oneLine(f.Branch)
	f.Base = oneLine(f.Base)
	f.PushedBy = oneLine(f.PushedBy)
	f.Checks = slices.DeleteFunc(slices.Clone(f.Checks), func(c tracker.Check) bool { return provider.IgnoresCheck(hook, c) })
	for i := range f.Checks {
		cleanCheck(&f.Checks[i])
	}
	author, err := from.trust(ctx, pr.Author)
	if err == nil {
		err = from.keepReadable(ctx, &f)
	}
	if err != nil {
		return nil, err
	}
	links := enginelinks.Links{Store: c.Store, Board: c.Board, Hook: hook}
	if author == tracker.Outsider && !hook.HasToken() { // only some webhooks show the author's access
		known, err := links.Feedback(ctx, hook.TenantID, pr.URL)
		if err != nil {
			return nil, err
		}
		author = cmp.Or(known, pr).Author.Presumed
	}
	if from.Asked.IsZero() {
		return links.TrackFeedback(ctx, hook.TenantID, &report, author)
	}
	changes, err := links.TrackReading(ctx, hook.TenantID, &report, author)
	if err == nil && slices.ContainsFunc(f.Checks, tracker.Check.Counts) {
		err = c.scheduleRecheck(ctx, from, pr.URL)
	}
	return changes, err
}

// readingsMax is how often one attempt reads a pull request.
const readingsMax = 5

// RereadOnOverlap calls read, which reads a pull request and passes it to TrackFeedback. It repeats that if a
// concurrent poll or look-up has stored different feedback.
func RereadOnOverlap(read func() error) (err error) {
	for range readingsMax {
		if err = read(); !errors.Is(err, enginelinks.ErrOverlap) {
			break
		}
	}
	return err
}

// actor marks an account of the hook's bots.
func (s PullSource) actor(a tracker.Actor) tracker.Actor {
	a.ID = tracker.Clip(a.ID, tracker.AssigneeMaxBytes)
	if tracker.ContainsFold(s.Hook.BotAccounts, a.ID) {
		a.Kind = tracker.ActorBot
	}
	return a
}

func (s PullSource) trust(ctx context.Context, account tracker.Account) (tracker.Trust, error) {
	switch {
	case account.IsZero(), tracker.ContainsFold(s.Hook.BotAccounts, account.Login):
		return tracker.Trusted, nil
	case s.Trust == nil:
		return account.Presumed, nil
	}
	trust, err := s.Trust.Trust(ctx, s.Hook.TenantID, account)
	if err != nil {
		return "", fmt.Errorf("look up the access of %s: %w", account.Login, err)
	}
	return trust, nil
}

// trustedReviews returns what trusted people have written. Their replies in someone else's review stay, as a
// review without a verdict.
func (s PullSource) trustedReviews(ctx context.Context, reviews []tracker.Review) (out []tracker.Review, _ error) {
	for i := range reviews {
		r := reviews[i]
		r.Comments = nil
		for j := range reviews[i].Comments {
			c := reviews[i].Comments[j]
			c.Path = oneLine(c.Path)
			c.Reply = c.Reply || c.Actor.ID != r.Actor.ID
			trusted, err := s.accept(ctx, &c.Remark)
			if err != nil {
				return nil, err
			}
			if trusted {
				r.Comments = append(r.Comments, c)
			}
		}
		switch trusted, err := s.accept(ctx, &r.Remark); {
		case err != nil:
			return nil, err
		case trusted && (r.Verdict != tracker.VerdictCommented || r.Text != "" || len(r.Comments) > 0):
			out = append(out, r)
		case len(r.Comments) > 0:
			first := r.Comments[0]
			remark := tracker.Remark{ID: r.ID, Actor: first.Actor, URL: first.URL, At: first.At}
			out = append(out, tracker.Review{Remark: remark, Verdict: tracker.VerdictCommented, Comments: r.Comments})
		}
	}
	return out, nil
}

// accept reports whether a trusted person has written a remark, and prepares it for the store.
func (s PullSource) accept(ctx context.Context, r *tracker.Remark) (bool, error) {
	if by, err := s.voiceOf(ctx, r); by != person || provider.IsOwnComment(r.Text) {
		return false, err
	}
	cleanRemark(r)
	return true, nil
}

// cleanRemark masks the secrets of a remark. A bot's loses what the forge does not show, and a person's the mail
// that it answers, which may be an outsider's (W15, outsiders).
func cleanRemark(r *tracker.Remark) {
	if r.Actor.Kind == tracker.ActorBot {
		r.Text = visible.Markdown(r.Text)
	} else {
		r.Text = tracker.WithoutMail(r.Text)
	}
	r.Account = tracker.Account{}
	r.Text = redact.Secrets(redact.Controls(strings.ToValidUTF8(r.Text, "\ufffd")))
	r.URL = webURL(r.URL)
	r.At = r.At.UTC().Truncate(time.Millisecond)
}

// cleanCheck masks the secrets of a check, and keeps the last whole lines of its log.
func cleanCheck(c *tracker.Check) {
	c.Name = oneLine(c.Name)
	c.Workflow = oneLine(c.Workflow)
	c.Summary = oneLine(c.Summary)
	c.URL = webURL(c.URL)
	c.FinishedAt = c.FinishedAt.UTC().Truncate(time.Millisecond)
	c.Log = strings.TrimSpace(redact.Terminal(redact.Secrets(c.Log)))
	c.ClipLog(tracker.CheckLogMaxBytes)
}

func oneLine(text string) string {
	return tracker.ClipWithin(redact.Secrets(redact.OneLine(text)), tracker.LabelMaxBytes)
}

// webURL returns a link with its secrets masked; "" if it is no link.
func webURL(link string) string {
	if !tracker.IsWebURL(link) || len(link) > tracker.TextMaxBytes || link != redact.OneLine(link) {
		return ""
	}
	return redact.Secrets(link)
}
