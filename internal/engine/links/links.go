// Package links connects cards to things outside triggerd: it keeps their pull requests up to date, and
// appends the custom events that name them.
//
// Links and Events are public as aliases in package engine. So what only the engine may call is a function
// here, or a method of Finder.
package links

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// mergeGrace is how long before the start of a run a pull request may have been merged, and still fire
// when the run reports it.
const mergeGrace = 10 * time.Minute

// Links keeps the pull requests on cards up to date.
//
// A receipt holds the latest state of each pull request. TrackPull writes it before it looks for linked
// cards, and a run's report links its card before it reads it. So if a merge and a report race, at least
// one of them sees the other.
//
// A tracker such as Linear relays pull requests that another one hosts. Each knows only which of its own
// issues a pull request closes, so a hook that relays has receipts of its own.
type Links struct {
	Store trigger.Store
	Board *board.Board
	// Hook is the hook whose reports TrackPull applies. Without one, they are the host's, for any card.
	Hook *trigger.Hook
}

// Cards returns the cards that have a link.
func (l Links) Cards(ctx context.Context, tenantID, link string) ([]*tracker.Card, error) {
	key := tracker.LinkKey(link)
	ids, err := l.Store.CardsLinked(ctx, tenantID, key)
	if err != nil {
		return nil, err
	}
	if key != link && address.SubPath(address.ServerOfIssue(link)) != "" { // see tracker.Link.Key
		earlier, err := l.Store.CardsLinked(ctx, tenantID, link)
		if err != nil {
			return nil, err
		}
		ids = slices.Concat(ids, earlier)
		slices.Sort(ids)
		ids = slices.Compact(ids)
	}
	return board.ReadCards(ctx, l.Store, tenantID, ids)
}

// TrackPull applies a tracker's report to the cards that the pull request closes or is linked to, and
// returns their changes. Reports may repeat, and come in any order. After an error, repeat the call.
func (l Links) TrackPull(ctx context.Context, tenantID string, pr *tracker.PullRequest) (changes []tracker.Changed, err error) {
	var applied int64
	for range retry.Attempts(ctx) {
		known, err := pullReceipt(ctx, l.Store, tenantID, pr.URL, l.relay(pr))
		switch {
		case err != nil:
		case applied == 0 && supersedes(pr, known.Pull):
			known.Pull = pr
			known.At = l.Store.Now()
			known.Revision++
			err = l.Store.Receipts().Save(ctx, known)
		case applied == known.Revision: // no later report came while this one was applied
			return changes, nil
		}
		if err == nil {
			changes, err = l.apply(ctx, tenantID, known.Pull)
			applied = known.Revision
		}
		if err != nil && !errors.Is(err, tracker.ErrConflict) {
			return nil, fmt.Errorf("track %s: %w", pr.URL, err)
		}
	}
	return nil, fmt.Errorf("track %s: %w", pr.URL, tracker.ErrConflict)
}

// relay returns the id of the hook if its tracker does not host the pull request, and otherwise "".
func (l Links) relay(pr *tracker.PullRequest) string {
	if l.Hook == nil || l.Hook.IsOn(pr.URL) {
		return ""
	}
	return l.Hook.ID
}

// maintains reports whether the hook updates a card's link. A link that rests on the pull request's text
// belongs to the tracker of the card's issue, and any other to the host, if that has reported it.
func (l Links) maintains(card *tracker.Card, pr *tracker.PullRequest, closes, hostReports bool) bool {
	if link := card.Link(pr.URL); link == nil || !link.Closing {
		return l.relay(pr) == "" || !hostReports
	}
	if closes || l.Hook == nil || card.External == nil {
		return true
	}
	return l.Hook.Hosts(card.External) && (l.relay(pr) == "" || l.Hook.Follows(card.External.Repo))
}

// supersedes reports whether a report replaces the known state, which may be nil.
func supersedes(pr, known *tracker.PullRequest) bool {
	switch {
	case known == nil:
		return true
	case known.State == tracker.PullMerged:
		return pr.State == tracker.PullMerged && known.ClosesUnknown && !pr.ClosesUnknown
	}
	return pr.State == tracker.PullMerged || !pr.UpdatedAt.Before(known.UpdatedAt) && !reflect.DeepEqual(pr, known)
}

func (l Links) apply(ctx context.Context, tenantID string, pr *tracker.PullRequest) (changes []tracker.Changed, err error) {
	closes, err := tracker.CardIDs(ctx, l.Store, tenantID, "closes", pr.Closes)
	if err != nil {
		return nil, err
	}
	linked, err := l.Cards(ctx, tenantID, pr.URL)
	if err != nil {
		return nil, err
	}
	hosted, err := pullReceipt(ctx, l.Store, tenantID, pr.URL, "")
	if err != nil {
		return nil, err
	}
	ids := slices.Clone(closes)
	for _, card := range linked {
		if l.maintains(card, pr, slices.Contains(closes, card.ID), hosted.Pull != nil) {
			ids = append(ids, card.ID)
		} else {
			ids = slices.DeleteFunc(ids, func(id string) bool { return id == card.ID })
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		changed, err := l.track(ctx, tenantID, id, pr, slices.Contains(closes, id))
		if err != nil {
			return nil, err
		}
		if changed.Card != nil {
			changes = append(changes, changed)
		}
	}
	return changes, nil
}

// track applies the state of a pull request to one card, if that exists.
func (l Links) track(ctx context.Context, tenantID, cardID string, pr *tracker.PullRequest, closes bool) (tracker.Changed, error) {
	return l.Board.Edit(ctx, tenantID, cardID, func(card *tracker.Card, now time.Time) (_ *tracker.Card, event *tracker.BoardEvent, err error) {
		if card != nil {
			event = card.TrackPull(pr, closes)
		}
		if event == nil {
			return nil, nil, nil
		}
		if event.Actor.Kind == tracker.ActorBot { // the merge may have followed from a launch
			event.Cause, err = rows.InheritedCause(ctx, l.Store, tenantID, card.BoardID, cardID, now)
		}
		return card, event, err
	})
}

// LinkReported links the card of a run to the pull request that the run reports, if a hook that links
// pull requests follows its repository. It may be repeated.
func LinkReported(ctx context.Context, l Links, row *trigger.Effect, reported string) error {
	repository, url := tracker.ParsePullURL(reported)
	if l.Store == nil || url == "" || row.CardID == "" || reported == row.LatestRun().URL {
		return nil
	}
	hooks, err := l.Store.Hooks().List(ctx, row.TenantID)
	if !slices.ContainsFunc(hooks, func(h trigger.Hook) bool { return h.LinkPullRequests && h.IsOn(url) && h.Owns(repository) }) {
		return err
	}
	if _, err := l.reportLink(ctx, row, url); err != nil {
		return err
	}
	known, err := pullReceipt(ctx, l.Store, row.TenantID, url, "")
	if err != nil || known.Pull == nil {
		return err
	}
	pr := *known.Pull
	pr.Old = pr.Old || pr.MergedAt.Before(row.ClaimedAt.Add(-mergeGrace))
	if _, err = l.track(ctx, row.TenantID, row.CardID, &pr, false); err != nil {
		return err
	}
	_, err = l.fireLinked(ctx, row.TenantID, url)
	return err
}

// reportLink records on a row's card that its run has reported a pull request.
func (l Links) reportLink(ctx context.Context, row *trigger.Effect, url string) (tracker.Changed, error) {
	return l.Board.Edit(ctx, row.TenantID, row.CardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil || rows.CardRecreated(row, card) {
			return nil, nil, nil
		}
		event := card.ReportLink(url)
		if event == nil {
			return nil, nil, nil
		}
		event.Actor = tracker.Actor{Kind: tracker.ActorBot, ID: row.BotID, Name: tracker.NameOf(row.BotID)}
		event.ByRun = row.ID
		rows.InheritAccount(event, row)
		return card, event, nil
	})
}

// Resolve gives the card's links the known state of their pull requests, except those that it had
// before an edit. A merge that came before the link fires nothing.
func Resolve(ctx context.Context, store trigger.Tables, tenantID string, card *tracker.Card, had []tracker.Link) error {
	for i := range card.Links {
		link := &card.Links[i]
		if _, url := tracker.ParsePullURL(link.Value); url == "" || slices.Contains(had, *link) {
			continue
		}
		known, err := pullReceipt(ctx, store, tenantID, link.Value, "")
		if err != nil {
			return err
		}
		if known.Pull != nil {
			link.State = known.Pull.State
			link.Author = known.Pull.Author
		}
	}
	return nil
}

// pullReceipt returns the receipt of a pull request: that of a relaying hook, or for "" the host's. If there
// is none, its revision is 0.
func pullReceipt(ctx context.Context, store trigger.Tables, tenantID, url, relay string) (*trigger.Receipt, error) {
	id := "pull/" + tracker.LinkKey(url)
	if relay != "" {
		id += " " + relay
	}
	known, err := store.Receipts().Get(ctx, tenantID, id)
	if errors.Is(err, tracker.ErrNotFound) {
		return &trigger.Receipt{TenantID: tenantID, ID: id}, nil
	}
	return known, err
}
