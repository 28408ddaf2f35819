package follow

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const stateClosed = "closed"

// importIssues makes cards of the open issues in repositories that the hook did not follow before, and
// of all issues on a project that it did not follow before. This fires nothing.
func (t *turn) importIssues(ctx context.Context) error {
	for i := range t.repos {
		r := &t.repos[i]
		if t.imported(r) {
			continue
		}
		if r.listed && r.OpenIssues == 0 && len(t.items[r.ID]) == 0 {
			t.Imported = with(t.Imported, r.ID)
			continue
		}
		if err := t.importRepository(ctx, r, t.getsCard); err != nil && !t.leave(ctx, r, err) {
			return err
		} else if err != nil {
			continue
		}
		if r.listed {
			t.Imported = with(t.Imported, r.ID)
			t.ItemsOf = slices.DeleteFunc(t.ItemsOf, func(id int64) bool { return id == r.ID })
		} else {
			t.ItemsOf = with(t.ItemsOf, r.ID)
		}
		t.Import.Place = trigger.HookPlace{}
		if err := t.Pause(ctx); err != nil {
			return err
		}
	}
	if err := t.importPulls(ctx); err != nil {
		return err
	}
	// Without access to any repository, it is unknown whether there is something to import.
	if unknown := len(t.repos) == 0 && len(t.Problems) > 0; t.Import.EndedAt.IsZero() && !unknown {
		t.beginImport() // there may have been nothing to import
		t.Import.EndedAt = t.Store.Now()
	}
	t.Import.Others = t.others
	return nil
}

// imported reports whether the issues of a repository were imported.
func (t *turn) imported(r *repository) bool {
	if r.listed {
		return has(t.Imported, r.ID)
	}
	return has(t.ItemsOf, r.ID)
}

// imports reports whether the import of a repository includes an issue.
func (r *repository) imports(f *githubsync.Found) bool {
	return f.Item != nil || (r.listed && f.Issue.State != stateClosed)
}

func (t *turn) getsCard(f *githubsync.Found) bool { return !isPull(f) || t.Hook.PullRequests }

// importRepository makes cards of a repository's wanted issues, from where an earlier turn or another replica
// got to.
func (t *turn) importRepository(ctx context.Context, r *repository, wanted func(*githubsync.Found) bool) error {
	c, err := t.client(ctx, r.FullName)
	if err != nil {
		return err
	}
	place, items := t.Import.Place, t.items[r.ID]
	if place.Repository != r.ID {
		place = trigger.HookPlace{Repository: r.ID}
	}
	if !r.listed && t.few(r) {
		return t.importFew(ctx, c, r)
	}
	q := githubapi.IssueQuery{State: "open"}
	if len(items) > 0 {
		q.State = "all"
	}
	q.Since = place.At
	counted := make(map[int64]bool) // pages overlap
	for again := !place.At.IsZero(); ; again = false {
		at := t.Store.Now()
		page, next, err := listIssues(ctx, c, r.FullName, q)
		if err != nil && !disabled(err) {
			return err
		}
		t.beginImport()
		var found, open []*githubsync.Found
		for i := range page {
			issue := &page[i]
			f := &githubsync.Found{Repository: r.Repository, Issue: issue, Item: items[issue.Number], At: at, Since: at}
			if issue.State != stateClosed {
				open = append(open, f)
			}
			if !r.imports(f) {
				continue
			}
			if !counted[issue.Number] && (!again || issue.UpdatedAt.After(place.At)) {
				t.Import.Done++
			}
			counted[issue.Number] = true
			if wanted(f) {
				found = append(found, f)
			}
		}
		if err := t.create(ctx, found); err != nil {
			return err
		}
		if err := t.linkPulls(ctx, c, r, open); err != nil || next == "" || len(page) == 0 {
			return err
		}
		q.Next = next
		t.Import.Place = trigger.HookPlace{Repository: r.ID, At: page[len(page)-1].UpdatedAt}
		if err := t.pauseAt(ctx, place.At, t.Import.Place.At); err != nil {
			return err
		}
	}
}

// listIssues is githubapi.Issues, and loses no issue if others change between two pages.
func listIssues(ctx context.Context, c *githubapi.Client, repo string, q githubapi.IssueQuery) ([]githubsync.Issue, string, error) {
	page, next, err := githubapi.Issues[githubsync.Issue](ctx, c, repo, q)
	if len(page) == 0 {
		return nil, "", err
	}
	return page, githubapi.NextSince(next, page[0].UpdatedAt, page[len(page)-1].UpdatedAt), err
}

// few reports whether the issues of the project are so few that it takes fewer requests to ask for each
// than to list all of their repository.
func (t *turn) few(r *repository) bool {
	var latest int64
	for number := range t.items[r.ID] {
		latest = max(latest, number)
	}
	return int64(len(t.items[r.ID])) <= latest/100
}

// importFew makes cards of the issues that are on the project, and have none.
func (t *turn) importFew(ctx context.Context, c *githubapi.Client, r *repository) error {
	t.beginImport()
	for _, item := range t.items[r.ID] {
		ids, err := t.cardIDs(ctx, &githubsync.Found{Repository: r.Repository, Item: item})
		if err != nil {
			return err
		}
		_, err = tracker.CardGet(ctx, t.Store, t.Hook.TenantID, ids[0])
		if err == nil {
			continue
		}
		if !errors.Is(err, tracker.ErrNotFound) {
			return &poll.StoreError{Err: err}
		}
		at := t.Store.Now()
		issue, err := githubapi.Issue[githubsync.Issue](ctx, c, r.FullName, item.Number)
		if gone(err) {
			continue
		}
		f := &githubsync.Found{Repository: r.Repository, Item: item, At: at, Since: at}
		if err != nil {
			err = t.skip(ctx, "the issue", err, f)
		} else {
			f.Issue = &issue
			err = t.create(ctx, []*githubsync.Found{f})
		}
		if err != nil {
			return err
		}
		t.Import.Done++
		if err := t.Pause(ctx); err != nil {
			return err
		}
	}
	return nil
}

// beginImport begins the record of an import, unless one is under way.
func (t *turn) beginImport() {
	if im := &t.Import; im.BeganAt.IsZero() || !im.EndedAt.IsZero() {
		*im = trigger.HookImport{BeganAt: t.Began}
		for i := range t.repos {
			if r := &t.repos[i]; t.imported(r) && !t.awaitsPulls(r) {
				continue
			} else if r.listed {
				im.Total += r.OpenIssues
			} else {
				im.Total += len(t.items[r.ID])
			}
		}
	}
}

// create makes the cards that do not exist yet.
func (t *turn) create(ctx context.Context, found []*githubsync.Found) error {
	if _, err := t.cardIDs(ctx, found...); err != nil {
		return err
	}
	if err := t.readOwnPulls(ctx, found); err != nil {
		return err
	}
	mapping := githubsync.NewMapping(t.Hook, t.HookFollow)
	issues := make(map[string]*githubsync.Found, len(found))
	ids := make([]string, 0, len(found))
	for _, f := range found {
		if listed := t.repository(f.Repository.ID).listed; listed && f.Issue.CreatedAt.After(t.place(f.Repository.ID).Since) ||
			!listed && f.Item.UpdatedAt.After(t.ItemsSeenAt) {
			continue // it is new there, so the comparison tells of it
		}
		if f.Item != nil && f.Item.StatusAt.After(t.ItemsSeenAt) {
			f.Item = nil // the hook was connected by then, so compareItems tells of the move
		}
		id := f.CardID(t.Hook.TenantID)
		if issues[id] == nil {
			ids = append(ids, id)
		}
		issues[id] = f
	}
	cards, err := t.cardsOf(ctx, found) // which brings those that are on other boards
	if err != nil {
		return err
	}
	for _, card := range cards {
		if live(card) != nil && card.BoardID != t.Hook.BoardID {
			t.Import.Elsewhere++
		}
	}
	for _, id := range ids {
		if err := t.importAgain(ctx, *issues[id], live(cards[id])); err != nil {
			return err
		}
	}
	changed, err := t.Board.ChangeEach(ctx, t.Hook.TenantID, ids, func(id string) tracker.Changer {
		create := githubsync.Import(mapping, issues[id])
		return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			if card == nil { // GitHub's lists can have an issue for a moment after it was deleted
				if gone, err := t.Gone(ctx, t.Hook.TenantID, id); gone || err != nil {
					return nil, nil, err
				}
			}
			next, event, err := create(card, now)
			if next != nil { // the oldest issue is at the top
				next.Position = tracker.PositionAt(issues[id].Issue.CreatedAt)
			}
			return next, event, err
		}
	})
	if err != nil {
		return &poll.StoreError{Err: err}
	}
	for _, c := range changed {
		var field *tracker.FieldError
		switch {
		case errors.As(c.Err, &field):
			t.Note(nameOf(issues[c.CardID]), field)
		case c.Err != nil:
			return &poll.StoreError{Err: c.Err}
		case c.Written:
			t.CountImported()
		}
	}
	for some := range slices.Chunk(found, githubapi.RecentMax) {
		if err := t.skip(ctx, "comments and blockers", t.importDetails(ctx, some), some...); err != nil {
			return err
		}
	}
	return nil
}
