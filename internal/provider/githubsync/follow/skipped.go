package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/lookup"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// If GitHub fails for an issue or for a part of it, the turn continues and records the issue in Skipped.
// Until a retry has read all of it, every comparison of that issue goes back to the recorded time.

const (
	// skippedMax is how many issues are recorded one by one. Beyond that, their repository is.
	skippedMax = 200
	// anyIssue is the number in Skipped that stands for all issues of a repository.
	anyIssue = 0
	// namedMax is how many skipped issues a problem names.
	namedMax = 5
	// retriesMax is after how many failed retries a turn stops retrying.
	retriesMax = 3
	// silentMax is how many repositories a turn leaves out. If GitHub fails for more, it is down.
	silentMax = 3
)

// leave reports whether the turn can go on without a repository after an error. The comparison goes on there
// when GitHub answers.
func (t *turn) leave(ctx context.Context, r *repository, err error) bool {
	if !isPartial(err) {
		if !unanswered(ctx, err) || t.silent >= silentMax {
			return false
		}
		t.silent++
	}
	t.Note(r.FullName, &inbound.RepositoryError{Err: err})
	t.keepPlace(r.ID)
	return true
}

// skippable reports whether an error may concern only what was requested, so that the turn can continue.
func skippable(ctx context.Context, err error) bool {
	return !errors.As(err, new(*poll.StoreError)) && (unanswered(ctx, err) || isPartial(err))
}

// skip records some issues for a retry if the request for a part of them has failed. It returns err if that
// ends the turn.
func (t *turn) skip(ctx context.Context, part string, err error, found ...*githubsync.Found) error {
	if !skippable(ctx, err) {
		return err
	}
	t.failures++
	t.whySkipped = part + ": " + poll.Message(err)
	if failed, ok := errors.AsType[*trigger.LaunchError](err); ok && failed.Said != "" {
		t.whySkipped += ": " + failed.Said
	}
	for _, f := range found {
		id, number := f.Repository.ID, f.Number()
		if !t.skips(id, number) && t.skippedCount() >= cmp.Or(t.skippedMax, skippedMax) {
			number = anyIssue
			if f.Item != nil {
				t.failed[id] = true // so that compareItems does not advance
			}
		}
		t.record(id, number, f.Since)
	}
	return nil
}

// record adds an issue to Skipped, with the time since which its changes may be missing.
func (t *turn) record(repository, number int64, since time.Time) {
	since = earlier(since, t.place(repository).Since)
	if i := t.findSkipped(repository, number); i >= 0 {
		t.Skipped[i].Since = earlier(t.Skipped[i].Since, since)
		return
	}
	t.Skipped = append(t.Skipped, trigger.HookIssue{Repository: repository, Number: number, Since: since, RepositoryName: t.repositoryName(repository)})
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func (t *turn) findSkipped(repository, number int64) int {
	return slices.IndexFunc(t.Skipped, func(i trigger.HookIssue) bool { return i.Repository == repository && i.Number == number })
}

// skips reports whether an issue awaits a retry.
func (t *turn) skips(repository, number int64) bool { return t.findSkipped(repository, number) >= 0 }

// skippedCount returns how many issues are recorded one by one.
func (t *turn) skippedCount() (n int) {
	for _, i := range t.Skipped {
		if i.Number != anyIssue {
			n++
		}
	}
	return n
}

// since returns from when on the changes of an issue count, if those of others count from a time.
func (t *turn) since(repository, number int64, others time.Time) time.Time {
	return lookup.NewsSince(t.HookFollow, repository, number, others, t.Began)
}

// hurried reports whether failures, each of which can take long, threaten the turn's time limit.
func (t *turn) hurried() bool {
	return t.failures > 0 && t.Store.Now().Sub(t.Began) >= t.Timing.Limit/2
}

// skipped returns the problem that names the skipped issues; "" if there are none.
func (t *turn) skipped() string {
	var names []string
	for _, i := range t.Skipped {
		switch r := t.repository(i.Repository); {
		case r == nil:
		case i.Number != anyIssue:
			names = append(names, fmt.Sprint(r.FullName, "#", i.Number))
		case !r.PullsDenied: // that has its own problem
			names = append(names, "other issues of "+r.FullName)
		}
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names) // the retries change the order
	text := listed(names)
	if t.whySkipped != "" {
		text += " (" + t.whySkipped + ")"
	}
	return "GitHub returns errors for " + text + ": everything else continues, and this will be retried"
}

// listed joins the first names, and counts the rest.
func listed(names []string) string {
	if len(names) <= namedMax {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:namedMax], ", "), len(names)-namedMax)
}

// rewind sets a repository's place back if it was recorded as a whole and the cause is gone. It reports
// whether it did.
func (t *turn) rewind(r *repository) bool {
	i := t.findSkipped(r.ID, anyIssue)
	if i < 0 || r.PullsDenied || t.skippedCount() > cmp.Or(t.skippedMax, skippedMax)/2 {
		return false
	}
	t.setPlace(from(r.ID, t.since(r.ID, anyIssue, t.place(r.ID).Since)))
	t.Skipped = slices.Delete(t.Skipped, i, i+1)
	return true
}

// compareSkipped retries the skipped issues in turn, until a few have failed.
func (t *turn) compareSkipped(ctx context.Context) error {
	failed := 0
	for _, is := range slices.Clone(t.Skipped) {
		r := t.repository(is.Repository)
		if is.Number == anyIssue || r == nil || t.failed[r.ID] {
			continue
		}
		if failed == retriesMax || failed > 0 && t.Store.Now().Sub(t.Began) >= t.Timing.TurnMax {
			break
		}
		i := t.findSkipped(r.ID, is.Number)
		t.Skipped = append(slices.Delete(t.Skipped, i, i+1), is)
		complete, err := t.compareOne(ctx, r, is)
		if err != nil {
			return err
		}
		if !complete {
			failed++
			continue
		}
		i = t.findSkipped(r.ID, is.Number)
		t.Skipped = slices.Delete(t.Skipped, i, i+1)
		if err := t.Pause(ctx); err != nil {
			return err
		}
	}
	return nil
}

// compareOne compares a skipped issue with its card, and reports whether nothing of it is missing any more.
func (t *turn) compareOne(ctx context.Context, r *repository, is trigger.HookIssue) (complete bool, err error) {
	failures := t.failures
	f := &githubsync.Found{
		Repository: r.Repository, Issue: &githubsync.Issue{Number: is.Number}, Item: t.items[r.ID][is.Number],
		At: t.Store.Now(), Since: t.recent(is.Since), InferMove: true,
	}
	c, err := t.client(ctx, r.FullName)
	if err == nil {
		*f.Issue, err = githubapi.Issue[githubsync.Issue](ctx, c, r.FullName, is.Number)
	}
	switch {
	case c != nil && gone(err):
		f.Issue.Number = is.Number
		awaited, err := t.mayReturn(ctx, f, is.Since, err)
		return !awaited, err
	case err != nil:
		f.Issue.Number = is.Number
		return false, t.skip(ctx, "the issue", err, f)
	case f.Issue.UpdatedAt.After(t.SeenAt), f.Item != nil && f.Item.StatusAt.After(t.SeenAt):
		return false, nil // its history may still be incomplete, and the next comparison has it anyway
	}
	gaps, err := t.behind(ctx, []*githubsync.Found{f})
	if err == nil {
		err = t.catchUp(ctx, r, gaps)
	}
	if err == nil {
		f.Until = t.SeenAt
		err = t.comparePulls(ctx, c, r, []*githubsync.Found{f})
	}
	statusKnown := t.Hook.Project == "" || t.items != nil
	return t.failures == failures && statusKnown, err
}

// mayReturn reports whether an issue that seems gone stays skipped. 404 proves no deletion, so an issue with a
// card is retried for as long as its changes can fire, and a new one for inbound.CardlessFor.
func (t *turn) mayReturn(ctx context.Context, f *githubsync.Found, skippedAt time.Time, failure error) (bool, error) {
	if !githubapi.Denied(failure) || t.recent(skippedAt).After(skippedAt) {
		return false, nil
	}
	cards, err := t.cardsOf(ctx, []*githubsync.Found{f})
	card := live(cards[f.CardID(t.Hook.TenantID)])
	if card != nil || err != nil || t.Began.Sub(skippedAt) >= inbound.CardlessFor {
		return card != nil, err
	}
	deleted, err := inbound.DeletedSince(ctx, t.Store, t.Hook.TenantID, f.CardID(t.Hook.TenantID))
	return deleted.IsZero(), err
}

// errHurried is why the details of issues are not requested.
var errHurried = &trigger.LaunchError{Message: "earlier requests took too long"}

// detailsOf reads the details of some issues. For a single issue, it skips the part that GitHub fails to
// list, and returns the other.
func (t *turn) detailsOf(ctx context.Context, c *githubapi.Client, gaps []*githubsync.Found, since time.Time) ([]githubapi.Details, error) {
	if t.hurried() && (t.Hook.ReadsComments() || t.Hook.SyncsBlockers()) {
		return make([]githubapi.Details, len(gaps)), t.skip(ctx, "comments and blockers", errHurried, gaps...)
	}
	ids := idsOf(gaps)
	details, err := t.details(ctx, c, ids, since)
	if len(gaps) > 1 || !skippable(ctx, err) {
		return details, err
	}
	read := func(part string, q githubapi.DetailsQuery) (githubapi.Details, error) {
		details, err := c.Details(ctx, ids, q)
		if err != nil {
			return githubapi.Details{}, t.skip(ctx, part, err, gaps[0])
		}
		return details[0], nil
	}
	blockers, blockersErr := read("blockers", githubapi.DetailsQuery{Blockers: t.Hook.SyncsBlockers()})
	comments, commentsErr := read("comments", githubapi.DetailsQuery{Comments: t.Hook.ReadsComments(), Since: since})
	return []githubapi.Details{{Comments: comments.Comments, Blockers: blockers.Blockers}}, cmp.Or(blockersErr, commentsErr)
}
