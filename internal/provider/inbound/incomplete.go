package inbound

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The card of a quiet pull request gets no report. It lacks its fields after an upgrade or an import in batches, and
// its files once a sweep needs them. The Watcher completes such cards.

// attemptsMax is after how many failures a run for all cards no longer waits for a card's files.
const attemptsMax = 3

// incomplete has the cards that are still to be completed.
type incomplete struct {
	cards []*incompleteCard
	// These describe the latest search of the board.
	searchedAt time.Time
	imported   trigger.HookImport
	readers    map[string]int64
	// rests is set if the latest turn has left the old files alone, because of a rate limit.
	rests bool
}

type incompleteCard struct {
	id, name string
	failure  error
	retryAt  time.Time
	attempts int
	// onlyOldFiles is set if no event waits for the card.
	onlyOldFiles bool
}

// Again returns the longest wait for the next turn; 0 if no card is left to complete.
func (w *Watcher) Again() (wait time.Duration) {
	for _, c := range w.incomplete.cards {
		if !c.onlyOldFiles || !w.incomplete.rests {
			wait = Sooner(wait, max(compareAgain, c.retryAt.Sub(w.Store.Now())))
		}
	}
	return wait
}

// completeCards completes the next cards, and at least one.
func (w *Watcher) completeCards(ctx context.Context) error {
	todo := &w.incomplete
	if !w.Hook.PullRequests || w.Feed.ownPullReader() == nil {
		*todo = incomplete{}
		return nil
	}
	if err := w.searchIncomplete(ctx); err != nil {
		return err
	}
	due := slices.DeleteFunc(slices.Clone(todo.cards), func(c *incompleteCard) bool { return c.retryAt.After(w.Began) })
	todo.rests = false
	for _, c := range urgentFirst(due)[:min(len(due), w.Pace.ReadsMax)] {
		if c.onlyOldFiles && !w.mayReadBacklog() {
			todo.rests = true
			break
		}
		c.failure = w.completeCard(ctx, c)
		c.retryAt = w.Store.Now().Add(compareRetry)
		if endsPoll(ctx, c.failure) {
			return c.failure
		}
		todo.cards = slices.DeleteFunc(todo.cards, func(other *incompleteCard) bool { return other == c })
		if c.failure != nil {
			c.attempts++
			todo.cards = append(todo.cards, c)
		}
		if err := w.Pause(ctx); err != nil {
			return err
		}
		if !w.hasTime() {
			break
		}
	}
	for _, c := range todo.cards {
		if c.failure != nil {
			w.Note("the pull request "+c.name, c.failure)
		}
	}
	awaited := slices.ContainsFunc(todo.cards, func(c *incompleteCard) bool { return c.attempts < attemptsMax })
	if len(todo.readers) > 0 && !awaited {
		w.Follow.PathsAt = w.Store.Now()
	}
	return nil
}

func urgentFirst(cards []*incompleteCard) []*incompleteCard {
	var urgent, old []*incompleteCard
	for _, c := range cards {
		if c.onlyOldFiles {
			old = append(old, c)
		} else {
			urgent = append(urgent, c)
		}
	}
	return append(urgent, old...)
}

// searchIncomplete searches the unfinished cards: hourly, after an import, and when a trigger that needs old files changes.
func (w *Watcher) searchIncomplete(ctx context.Context) error {
	subs, err := pullTriggersOf(ctx, w.Store, w.Hook)
	if err != nil {
		return err
	}
	last, next := &w.incomplete, incomplete{searchedAt: w.Began, imported: w.Follow.Import, readers: subs.wantingOldFiles()}
	sameImport := last.imported.Done == next.imported.Done && last.imported.EndedAt.Unix() == next.imported.EndedAt.Unix()
	if sameImport && maps.Equal(last.readers, next.readers) && w.Began.Sub(last.searchedAt) < compareEvery {
		return nil
	}
	followed := func(x *tracker.External) bool { return x.PullRequest && w.Hook.Hosts(x) && w.Forge.Batch(x.Repo) != "" }
	var after *tracker.CardKey
	for {
		var listed []tracker.Card
		if listed, after, err = w.Feed.unfinished(ctx, w.Hook, after, tracker.CardScanMax, followed); err != nil {
			return err
		}
		if err := next.add(ctx, w.Store, listed); err != nil {
			return err
		}
		if after == nil {
			*last = next
			return nil
		}
	}
}

// wholeCardsMax is how many cards are read at once with their files.
const wholeCardsMax = 50

// add adds those of some listed cards that are incomplete. A list does not show that.
func (n *incomplete) add(ctx context.Context, store trigger.Store, listed []tracker.Card) error {
	for chunk := range slices.Chunk(listed, wholeCardsMax) {
		var ids []string
		for i := range chunk {
			ids = append(ids, chunk[i].ID)
		}
		cards, err := store.CardsGet(ctx, chunk[0].TenantID, ids)
		if err != nil {
			return err
		}
		for _, card := range cards {
			if n.includes(card) {
				n.cards = append(n.cards, &incompleteCard{id: card.ID, name: card.Name(), onlyOldFiles: !lacksReport(card)})
			}
		}
	}
	return nil
}

func (n *incomplete) includes(card *tracker.Card) bool {
	lacksFiles := len(n.readers) > 0 && mirror.NeedsFiles(card, !card.OwnPull.Ended)
	return lacksFiles || lacksReport(card)
}

// lacksReport reports whether a card lacks the fields of its pull request, or the event of a push.
func lacksReport(card *tracker.Card) bool {
	return !card.PullRequest.Known() || card.OwnPull.Push != ""
}

// completeCard reads the pull request of a card, without its issue.
func (w *Watcher) completeCard(ctx context.Context, c *incompleteCard) error {
	card, err := w.Feed.Board.CardGet(ctx, w.Hook.TenantID, c.id)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	if err != nil || !w.incomplete.includes(card) {
		return err
	}
	issue := provider.Issue{External: *card.External, Author: provider.Person{Login: card.OpenedBy}}
	a := w.Feed.applier(&provider.Report{Issue: issue, Card: &provider.CardScope{ID: c.id}})
	a.news = &provider.Period{Since: w.Began}
	o := &ownPull{applier: a, reader: a.ownPullReader()}
	if !lacksReport(card) && c.attempts == 0 { // after a failure, the card's head may be outdated
		return o.addOldFiles(ctx, card)
	}
	if err := o.prepare(ctx, card); err != nil {
		return err
	}
	err = applyEntries(ctx, card, o.entries(card))
	return cmp.Or(err, o.unread)
}
