package inbound

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A review and a later command on the issue are changes of two items, which neither polls nor webhooks report in order.
// So a card's open pull requests are read before the card gets a command (T12, comments in order).

// ReviewTracker is an optional interface of a provider.IssueReader that is no provider.PullReader.
type ReviewTracker interface {
	// TrackReviews reads a pull request, and applies it through the Feed if it is open. It fails if the reviews can't
	// be read.
	TrackReviews(ctx context.Context, f Feed, repo string, number int64) error
}

// isCommand reports whether a comment can start a launch as a command. Commands to triggerd itself need no reviews,
// and /triggerd stop must not wait.
func (comment *Comment) isCommand() bool {
	if _, own := tracker.OwnCommand(comment.Body); own || comment.Quiet || comment.Edited {
		return false
	}
	return len(tracker.TypedCommands(comment.Body)) > 0
}

// addAfterReviews reads the card's open pull requests, and then adds a command to the card. Reviews that were written
// after the command follow it, unless the card has several pull requests.
func (a *applier) addAfterReviews(ctx context.Context, card *tracker.Card, command Comment) error {
	urls := a.unreadPulls(card)
	for i, url := range urls {
		var earlier history.Earlier
		if i == len(urls)-1 {
			earlier = func(linked *tracker.Card, before time.Time) {
				if linked.ID == card.ID && command.At.Before(before) {
					_ = a.addComment(ctx, linked, command) // the last line repeats this
				}
			}
		}
		err := a.trackReviews(history.WithEarlier(InLookUp(ctx), earlier), card, url)
		if err != nil && !a.mayDoWithoutReviews(ctx, command, err) {
			return err
		}
	}
	return a.addComment(ctx, card, command)
}

// unreadPulls returns the URLs of a card's pull requests that may be open, and whose reviews this report has not read.
func (a *applier) unreadPulls(card *tracker.Card) (urls []string) {
	for i := range card.Links {
		link := &card.Links[i]
		_, number := provider.ParsePull(link.Value)
		mayBeOpen := link.State == "" || link.State == tracker.PullOpen
		if number > 0 && mayBeOpen && !slices.Contains(a.reviewed, tracker.LinkKey(link.Value)) {
			urls = append(urls, link.Value)
		}
	}
	return urls
}

// mayDoWithoutReviews reports whether a command continues although its reviews could not be read. While the forge's
// failure may pass, the command waits for a retry, but for no longer than window.Late.
func (a *applier) mayDoWithoutReviews(ctx context.Context, command Comment, err error) bool {
	failure, byForge := errors.AsType[*trigger.LaunchError](err)
	if !byForge || ctx.Err() != nil {
		return false
	}
	waited := a.Store.Now().Add(-a.clockLag()).Sub(command.At)
	return failure.Permanent || waited.Abs() > window.Late
}

// trackReviews reads a pull request through the hook that follows it, if there is one.
func (a *applier) trackReviews(ctx context.Context, card *tracker.Card, url string) error {
	forge, found, err := a.forgeOf(ctx, card, url)
	if !found {
		return err
	}
	if a.Defers {
		return ErrLookUp
	}
	if forge.Follow.PullsSince.IsZero() { // a webhook's Feed may lack what polls have stored
		if forge.Follow, err = forge.followOf(ctx, forge.Hook, nil); err != nil {
			return err
		}
	}
	if own, ok := forge.Reader.(ReviewTracker); ok {
		repo, number := provider.ParsePull(url)
		err = own.TrackReviews(ctx, forge, repo, number)
	} else {
		pull := forge.applier(pullReport(url))
		err = pull.trackOpenPull(ctx)
		a.Events += pull.Events
	}
	if err == nil {
		a.reviewed = append(a.reviewed, tracker.LinkKey(url))
	}
	return err
}

// trackOpenPull is ReviewTracker.TrackReviews for the report's pull request. A merge is left to its own webhook or poll,
// so that it doesn't overtake the command.
func (a *applier) trackOpenPull(ctx context.Context) error {
	return RereadOnOverlap(func() error {
		asked := a.Store.Now()
		read, unread := a.readPull(ctx)
		if read == nil || !read.Feedback.AllReviews {
			return unread
		}
		if read.State != tracker.PullOpen {
			return nil
		}
		return a.trackPull(ctx, *read, asked)
	})
}

// forgeOf returns the Feed that reads a card's pull request. That is another hook's if the card is from a tracker
// without pull requests.
func (a *applier) forgeOf(ctx context.Context, card *tracker.Card, url string) (_ Feed, found bool, _ error) {
	repo, _ := provider.ParsePull(url)
	reads := func(hook *trigger.Hook) bool {
		followed := card.External != nil && followsReference(hook, card.External.Repo, repo)
		return followed && hook.LinkPullRequests && hook.HasToken() && hook.IsOn(url)
	}
	if reads(a.Hook) {
		return a.Feed, a.Reader != nil, nil
	}
	if a.feedOf == nil {
		return Feed{}, false, nil
	}
	hooks, err := a.Store.Hooks().List(ctx, a.Hook.TenantID)
	for i := range hooks {
		if reads(&hooks[i]) {
			forge, unusable := a.feedOf(&hooks[i])
			forge.Follow = &trigger.HookFollow{}
			return forge, unusable == nil, nil
		}
	}
	return Feed{}, false, err
}
