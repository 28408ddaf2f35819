package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// second returns the time as GitHub tells it. Otherwise a change in the second of a comparison would
// look older than that.
func second(t time.Time) time.Time { return t.Truncate(time.Second) }

// recent returns the time from which on changes count, if they count since a time.
func (t *turn) recent(since time.Time) time.Time {
	if week := second(t.Began.Add(-window.Oldest)); since.Before(week) {
		return week
	}
	return since
}

// from returns the place of a repository in which changes count since a time.
func from(repository int64, since time.Time) trigger.HookPlace {
	return trigger.HookPlace{Repository: repository, At: since.Add(-window.GitHubOverlap), Since: since}
}

// place returns how far a repository is compared.
func (t *turn) place(id int64) trigger.HookPlace {
	if i, found := t.findPlace(id); found {
		return t.Places[i]
	}
	return from(id, t.SeenAt)
}

func (t *turn) findPlace(id int64) (int, bool) {
	return slices.BinarySearchFunc(t.Places, id, func(p trigger.HookPlace, id int64) int { return cmp.Compare(p.Repository, id) })
}

// setPlace notes how far a repository is compared.
func (t *turn) setPlace(to trigger.HookPlace) {
	i, found := t.findPlace(to.Repository)
	if !found {
		t.Places = slices.Insert(t.Places, i, to)
	}
	t.Places[i] = to
}

// keepPlace notes that GitHub does not show a repository, so that the comparison goes on there when it does.
func (t *turn) keepPlace(id int64) {
	place := t.place(id)
	place.RepositoryName = cmp.Or(t.repositoryName(id), place.RepositoryName)
	t.setPlace(place)
	t.failed[id] = true
}

// repositoryName returns the name of a repository; "" if GitHub has not listed it.
func (t *turn) repositoryName(id int64) string {
	if r := t.repository(id); r != nil {
		return r.FullName
	}
	return ""
}

// compareIssues looks for issues that were changed since the last time, and whose cards don't show
// that. Changes that GitHub may still deliver are left for the next time.
func (t *turn) compareIssues(ctx context.Context) error {
	if t.quiet = t.isQuiet(ctx); t.quiet {
		t.AskedAt = t.Began
		return nil
	}
	latest := t.ComparingTo
	if latest.IsZero() { // GitHub is asked even if its clock seems to be behind SeenAt: only its issues can disprove that
		latest = second(t.Began.Add(-t.settle))
	}
	if latest.After(t.SeenAt) {
		changed, err := t.changed(ctx, latest)
		if err != nil {
			return err
		}
		t.noteComparison(len(changed) > 0)
		if t.ComparingTo.IsZero() {
			t.ComparingTo = t.settled(t.Began)
		}
		if err := t.compareChanged(ctx, changed, t.ComparingTo); err != nil {
			return err
		}
	}
	t.ComparingTo, t.AskedAt = time.Time{}, t.Began
	return nil
}

// compareChanged compares some repositories up to a time, and then moves the position of all others there.
func (t *turn) compareChanged(ctx context.Context, changed []*repository, to time.Time) error {
	for _, r := range changed {
		if !t.place(r.ID).Since.Before(to) {
			continue
		}
		if err := t.compareRepository(ctx, r, to); err != nil && !t.leave(ctx, r, err) {
			return err
		}
	}
	if !to.After(t.SeenAt) {
		return nil
	}
	t.SeenAt = to
	t.forgetUpdates()
	t.Places = slices.DeleteFunc(t.Places, func(p trigger.HookPlace) bool {
		return t.repository(p.Repository) != nil && !t.failed[p.Repository] && !p.Since.After(to)
	})
	return nil
}

// changed returns the repositories with issues that have to be compared.
func (t *turn) changed(ctx context.Context, to time.Time) (changed []*repository, err error) {
	byOwner := make(map[string][]githubapi.Repository)
	for i := range t.repos {
		r := &t.repos[i]
		switch place := t.place(r.ID); {
		case !t.imported(r) || !place.Since.Before(to):
		case place.Since.Before(t.SeenAt):
			changed = append(changed, r)
		case t.Hook.AppID == 0:
			byOwner[""] = append(byOwner[""], r.Repository)
		default: // an App has a token for each
			byOwner[ownerOf(r.FullName)] = append(byOwner[ownerOf(r.FullName)], r.Repository)
		}
	}
	for owner, repos := range byOwner {
		c, err := t.client(ctx, owner)
		if isPartial(err) {
			t.Note(owner, err)
			for _, r := range repos {
				t.keepPlace(r.ID)
			}
			continue
		}
		var some []githubapi.Repository
		if err == nil {
			some, err = t.updated(ctx, c, repos)
		}
		if err != nil {
			return nil, err
		}
		for _, r := range repos {
			t.repository(r.ID).PullsDenied = false
		}
		for i := range some {
			r := t.repository(some[i].ID)
			r.Repository = some[i] // it may have been renamed, or made public
			if r.PullsDenied {
				t.Note(r.FullName, errors.New("the token may not read its pull requests: add the permission Pull requests"))
				t.record(r.ID, anyIssue, t.SeenAt)
			}
			changed = append(changed, r)
		}
		for i := range repos {
			if r := t.repository(repos[i].ID); t.rewind(r) && !slices.Contains(changed, r) {
				changed = append(changed, r)
			}
		}
	}
	return changed, nil
}

// updated returns those of some repositories that have changed issues. One about which GitHub fails to tell is
// among them, and does not hide the others.
func (t *turn) updated(ctx context.Context, c *githubapi.Client, repos []githubapi.Repository) ([]githubapi.Repository, error) {
	all, err := t.readLatest(ctx, c, repos)
	if len(repos) == 1 || !unanswered(ctx, err) {
		return all, err
	}
	for half := range slices.Chunk(repos, (len(repos)+1)/2) {
		some, err := t.updated(ctx, c, half)
		if len(half) == 1 && unanswered(ctx, err) && t.silent < silentMax {
			t.silent++
			some, err = half, nil
		}
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

// compareRepository compares the issues of a repository, as they were at a time. Issues that were updated
// since are looked at, too: a change from before may be missing. Their statuses are left to compareItems.
func (t *turn) compareRepository(ctx context.Context, r *repository, to time.Time) error {
	c, err := t.client(ctx, r.FullName)
	if err != nil {
		return err
	}
	place := t.place(r.ID)
	began := place.At
	pause := func() error {
		t.setPlace(place)
		return t.pauseAt(ctx, began, place.At)
	}
	q := githubapi.IssueQuery{Since: place.At}
	for {
		at := t.Store.Now()
		page, next, err := listIssues(ctx, c, r.FullName, q)
		if err != nil && !disabled(err) {
			return err
		}
		if len(page) > 0 {
			t.noteListed(r.ID, newestUpdate{at: page[len(page)-1].UpdatedAt, askedAt: at})
		}
		var found []*githubsync.Found
		for i := range page {
			found = append(found, t.changedIssue(r, &page[i], at, to))
		}
		behind, err := t.behind(ctx, found)
		if err != nil {
			return err
		}
		for some := range slices.Chunk(behind, githubapi.RecentMax) {
			if err := t.catchUp(ctx, r, some); err != nil {
				return err
			}
			place.At = some[len(some)-1].Issue.UpdatedAt
			if err := pause(); err != nil {
				return err
			}
		}
		if err := t.comparePulls(ctx, c, r, found); err != nil {
			return err
		}
		if next == "" || len(page) == 0 {
			break
		}
		q.Next, place.At = next, page[len(page)-1].UpdatedAt
		if err := pause(); err != nil {
			return err
		}
	}
	t.setPlace(from(r.ID, to))
	return nil
}

// changedIssue describes an issue that was listed at a time, for a comparison up to another.
func (t *turn) changedIssue(r *repository, issue *githubsync.Issue, at, to time.Time) *githubsync.Found {
	f := &githubsync.Found{Repository: r.Repository, Issue: issue, At: at, Since: t.since(r.ID, issue.Number, t.place(r.ID).Since)}
	f.Until = to.Add(t.clock().Lead().Truncate(time.Second)) // no position follows a clock that is ahead, but no change waits for it
	if t.items[r.ID][issue.Number] == nil && t.knowsItems(r, issue) {
		f.ItemAt = t.itemsAt
	}
	return f
}

// knowsItems reports whether an issue that is not among the items is not on the project. The items of pull
// requests are read only if the hook makes cards of them. An App's token for the repositories of another
// owner does not see the project.
func (t *turn) knowsItems(r *repository, i *githubsync.Issue) bool {
	return (i.PullRequest == nil || t.Hook.PullRequests) && (t.Hook.AppID == 0 || strings.EqualFold(ownerOf(r.FullName), t.Hook.ProjectOwner()))
}

// pauseAt is pause for a turn that began at one place in a list of issues, and is at another one. It gets
// on by a second at least, however many issues were changed in that.
func (t *turn) pauseAt(ctx context.Context, began, at time.Time) error {
	if err := t.Pause(ctx); !errors.Is(err, poll.ErrLater) || at.After(began) {
		return err
	}
	return ctx.Err()
}

// mapping returns the mapping for an issue.
func (t *turn) mapping(r *repository, f *githubsync.Found) githubsync.Mapping {
	m := githubsync.NewMapping(t.Hook, t.HookFollow)
	m.OnlyExisting = !r.listed && f.Item == nil || f.Issue != nil && f.Issue.PullRequest != nil && !t.Hook.PullRequests
	return m
}

// cardIDs returns the ids of the cards of issues. Afterwards their CardID also knows migrated cards.
func (t *turn) cardIDs(ctx context.Context, found ...*githubsync.Found) ([]string, error) {
	if err := (githubsync.FormerCards{Cards: t.Store, Hook: t.Hook}).OfFound(ctx, found...); err != nil {
		return nil, &poll.StoreError{Err: err}
	}
	ids := make([]string, len(found))
	for i, f := range found {
		ids[i] = f.CardID(t.Hook.TenantID)
	}
	return ids, nil
}

// cardsOf returns the cards of issues, by id, with those that are being deleted. It brings them to the hook's
// board.
func (t *turn) cardsOf(ctx context.Context, found []*githubsync.Found) (map[string]*tracker.Card, error) {
	ids, err := t.cardIDs(ctx, found...)
	if err != nil {
		return nil, err
	}
	all, err := t.Store.CardsGet(ctx, t.Hook.TenantID, ids)
	if err != nil {
		return nil, &poll.StoreError{Err: err}
	}
	cards := make(map[string]*tracker.Card, len(all))
	for _, card := range all {
		cards[card.ID] = card
	}
	return cards, t.bring(ctx, found, cards)
}

// idsOf returns the ids of some issues in GraphQL.
func idsOf(found []*githubsync.Found) []string {
	ids := make([]string, len(found))
	for i, f := range found {
		if f.Issue != nil {
			ids[i] = f.Issue.NodeID
		} else {
			ids[i] = f.Item.ContentID
		}
	}
	return ids
}

// live returns the card, or nil if it is deleted.
func live(card *tracker.Card) *tracker.Card {
	if card == nil || card.Deleted {
		return nil
	}
	return card
}

// behind returns the issues whose cards may lack something.
func (t *turn) behind(ctx context.Context, found []*githubsync.Found) (gaps []*githubsync.Found, err error) {
	cards, err := t.cardsOf(ctx, found)
	if err != nil {
		return nil, err
	}
	for _, f := range found {
		r, card := t.repository(f.Repository.ID), cards[f.CardID(t.Hook.TenantID)]
		// A poll leaves GitHub's list little time to show a comment, and an issue shows no push and no review.
		mayHideChange := (t.Fast && t.Hook.ReadsComments()) || isPull(f)
		known := t.noteUpdate(f, card)
		again := (mayHideChange && !known) || t.skips(r.ID, f.Number())
		if (again && live(card) != nil) || githubsync.Behind(t.mapping(r, f), live(card), f) {
			gaps = append(gaps, f)
		}
	}
	return gaps, nil
}

// catchUp changes the cards of some issues of a repository as the missing webhooks would have. If GitHub
// fails to tell about one of them, only that one is skipped.
func (t *turn) catchUp(ctx context.Context, r *repository, gaps []*githubsync.Found) error {
	for size := len(gaps); len(gaps) > 0; {
		hurried := t.hurried()
		if hurried {
			size = len(gaps)
		}
		err := t.tell(ctx, r, gaps[:size])
		if size > 1 && !hurried && skippable(ctx, err) {
			t.failures++
			size = 1
			continue
		}
		if err := t.skip(ctx, "history", err, gaps[:size]...); err != nil {
			return err
		}
		gaps = gaps[size:]
	}
	return nil
}

// tell asks what has happened to some issues of a repository, and changes their cards.
func (t *turn) tell(ctx context.Context, r *repository, gaps []*githubsync.Found) error {
	c, err := t.client(ctx, r.FullName)
	if err != nil {
		return err
	}
	since := gaps[0].Since
	for _, g := range gaps {
		since = earlier(since, g.Since)
	}
	projectID := ""
	if slices.ContainsFunc(gaps, func(g *githubsync.Found) bool { return g.Item != nil || !g.ItemAt.IsZero() }) {
		projectID = t.ProjectID // the list lacks an item if others were moved while its pages were read
	}
	at := t.Store.Now()
	recent, err := t.histories(ctx, c, gaps, projectID, since.Add(-window.GitHubOverlap)) // Missed leaves out what is too old
	if err != nil && projectID != "" && len(gaps) == 1 && gaps[0].Issue != nil {
		return t.tellWithoutStatus(ctx, r, gaps[0], err)
	}
	if err != nil {
		return err
	}
	since = t.recent(earlier(since, t.place(r.ID).Since).Add(-window.GitHubOverlap))
	details, err := t.detailsWithPulls(ctx, c, gaps, since)
	if err != nil {
		return err
	}
	for i, g := range gaps {
		if recent[i] == nil { // the retry finds out whether it was deleted or transferred
			if err := t.skip(ctx, "history", inbound.ErrNotShown, g); err != nil {
				return err
			}
			continue
		}
		g.History = recent[i].History
		if item := recent[i].Item; item != nil { // a GitHub App may not see the project from here
			g.Item, g.At = item, at
		}
		err := t.apply(ctx, g, details[i], since, cmp.Or(g.Until, t.SeenAt), nil)
		if err == nil {
			t.noteReading(g, &details[i])
		}
		part := "the access of a comment's author"
		if isPull(g) {
			part = "files, reviews or people's access"
		}
		if err := t.skip(ctx, part, err, g); err != nil {
			return err
		}
	}
	return nil
}

// tellWithoutStatus is tell for an issue whose request has failed, perhaps because it was also about the project.
func (t *turn) tellWithoutStatus(ctx context.Context, r *repository, g *githubsync.Found, failure error) error {
	if err := t.skip(ctx, "status", failure, g); err != nil {
		return err
	}
	g.Item = nil
	g.ItemAt = time.Time{}
	return t.tell(ctx, r, []*githubsync.Found{g})
}

func nameOf(f *githubsync.Found) string { return fmt.Sprint(f.Repository.FullName, "#", f.Number()) }
