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
// its files once a trigger begins to read them. The Watcher completes such cards.

// incomplete has the cards that are still to be completed.
type incomplete struct {
	cards []*incompleteCard
	// These describe the latest search of the board.
	searchedAt time.Time
	imported   trigger.HookImport
	readers    map[string]int64
}

type incompleteCard struct {
	id, name string
	failure  error
	retryAt  time.Time
}

// Again returns the longest wait for the next turn; 0 if no card is left to complete.
func (w *Watcher) Again() (wait time.Duration) {
	for _, c := range w.incomplete.cards {
		wait = Sooner(wait, max(compareAgain, c.retryAt.Sub(w.Store.Now())))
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
	for _, c := range due[:min(len(due), w.Pace.ReadsMax)] {
		c.failure = w.completeCard(ctx, c.id)
		c.retryAt = w.Store.Now().Add(compareRetry)
		if endsPoll(ctx, c.failure) {
			return c.failure
		}
		todo.cards = slices.DeleteFunc(todo.cards, func(other *incompleteCard) bool { return other == c })
		if c.failure != nil {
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
	return nil
}

// searchIncomplete searches the unfinished cards: hourly, after an import, and when a trigger that reads files changes.
func (w *Watcher) searchIncomplete(ctx context.Context) error {
	subs, err := pullTriggersOf(ctx, w.Store, w.Hook)
	if err != nil {
		return err
	}
	last, next := &w.incomplete, incomplete{searchedAt: w.Began, imported: w.Follow.Import, readers: subs.readingFiles()}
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
				n.cards = append(n.cards, &incompleteCard{id: card.ID, name: card.Name()})
			}
		}
	}
	return nil
}

func (n *incomplete) includes(card *tracker.Card) bool {
	lacksFiles := len(n.readers) > 0 && mirror.NeedsFiles(card, !card.OwnPull.Ended)
	return lacksFiles || !card.PullRequest.Known() || card.OwnPull.Push != ""
}

// completeCard reads the pull request of a card, without its issue.
func (w *Watcher) completeCard(ctx context.Context, id string) error {
	card, err := w.Feed.Board.CardGet(ctx, w.Hook.TenantID, id)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	if err != nil || !w.incomplete.includes(card) {
		return err
	}
	issue := provider.Issue{External: *card.External, Author: provider.Person{Login: card.OpenedBy}}
	a := w.Feed.applier(&provider.Report{Issue: issue, Card: &provider.CardScope{ID: id}})
	a.news = &provider.Period{Since: w.Began}
	o := &ownPull{applier: a, reader: a.ownPullReader()}
	if err := o.prepare(ctx, card); err != nil {
		return err
	}
	err = applyEntries(ctx, card, o.entries(card))
	return cmp.Or(err, o.unread)
}
