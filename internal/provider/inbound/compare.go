package inbound

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Renaming a label or deleting an issue updates no issue, so polls miss such changes. The comparison finds them by
// listing all open issues. It runs at the end of a hook's turns, and keeps its progress in memory: each step can be
// repeated, and another replica starts over.

const (
	compareEvery = time.Hour
	// compareShare is the most time that a turn spends on starting steps, and compareAgain the wait for the next turn.
	compareShare = 10 * time.Second
	compareAgain = 5 * time.Second
	// compareRetry is the wait after a step has failed, and for how long a replica caches the stored result.
	compareRetry = time.Minute
)

// Snapshot is an issue as a Source has read it.
type Snapshot struct {
	CardID string
	// Change is nil if the issue does not fit on a card.
	Change *mirror.Change
	// PolledUntil is as in mirror.Repair. It is zero for an issue that polls have skipped.
	PolledUntil time.Time
	// Import creates the card with its comments and blockers, which fires nothing. Only Locate sets it.
	Import func(context.Context) error
}

// Source reads a hook's tracker for a Comparison. The methods that send requests are those of provider.Inventory.
type Source interface {
	Repositories() []string
	// RepositoryOf returns the entry of Repositories that has a card's issue, or "".
	RepositoryOf(card *tracker.Card) string
	OpenIssues(ctx context.Context, repo, page string) (_ []Snapshot, next string, _ error)
	Locate(ctx context.Context, card *tracker.Card) (Snapshot, error)
	Labels(ctx context.Context, repo string) ([]string, error)
	Archived(ctx context.Context, repo string) (bool, error)
}

// ErrNotFollowed is the error of Source.OpenIssues for a name that has left Repositories. The next pass has the new one.
var ErrNotFollowed = errors.New("the repository is no longer followed by this name")

// Comparison is one turn's part in comparing a hook's cards with all open issues.
type Comparison struct {
	Cards
	Hook     *trigger.Hook
	Mapping  mirror.Mapping
	Source   Source
	Progress *Progress
	// Locks is nil if the tracker needs no such check.
	Locks provider.LockChecker
	// Grouper is set if the tracker has groups of labels.
	Grouper provider.LabelGrouper
	// ImportBegan is when the latest import began.
	ImportBegan time.Time
	// Began is when the turn began. Interval and Note are as in Turn.
	Began    time.Time
	Interval time.Duration
	Note     func(what string, err error)
}

// Progress is what a replica remembers of a hook's comparison between turns. Its zero value is empty.
type Progress struct {
	state  *trigger.HookState
	readAt time.Time
	pass   *pass
}

// pass is one comparison of all repositories.
type pass struct {
	id       string // the Bulk of its events
	revision int64  // of the hook
	tasks    []*passTask
	// stored is set once the result is stored. Only tasks that have failed or seek a second proof are left then.
	stored bool
	hidden []string
	labels labelCensus
	locks  *trigger.HookLocks
	// retired has a note for each repository that is archived or deleted.
	retired map[string]string
	// missing has the ids of the cards of those that count as deleted.
	missing map[string][]string
}

// passTask is a part of a pass that fails independently of the others.
type passTask struct {
	name, repo string
	// step sends a few requests. After an error, it is called again.
	step     func(context.Context, *Comparison) (done bool, _ error)
	failures int
	err      error
	retryAt  time.Time
}

// Run starts the comparison if it is due, or continues it. If work is left, again is the longest wait for the next turn.
func (c *Comparison) Run(ctx context.Context) (again time.Duration, err error) {
	if err := c.load(ctx); err != nil {
		return 0, err
	}
	p := c.Progress
	underWay := p.pass != nil && !p.pass.stored && p.pass.revision == c.Hook.Revision
	if c.isDue() && !underWay {
		if p.pass, err = c.plan(ctx); err != nil {
			return 0, err
		}
	}
	if p.pass != nil {
		if again, err = c.advance(ctx, p.pass); err != nil {
			return 0, err
		}
	}
	return again, c.report(ctx)
}

func (c *Comparison) isDue() bool {
	return isComparisonDue(c.Progress.state.Comparison, c.Hook, c.Began)
}

func isComparisonDue(last *trigger.HookComparison, hook *trigger.Hook, now time.Time) bool {
	return last.Revision != hook.Revision || now.Sub(last.At) >= compareEvery
}

// Sooner returns the shorter of two waits for the next turn, of which 0 means none.
func Sooner(a, b time.Duration) time.Duration { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// untilProof returns the wait until a task seeks its second proof; 0 if none does.
func (p *pass) untilProof(now time.Time) (wait time.Duration) {
	for _, t := range p.tasks {
		if t.failures == 0 {
			wait = Sooner(wait, max(t.retryAt.Sub(now), time.Second))
		}
	}
	return wait
}

// load reads the stored result. If another replica has stored that, it ends this replica's pass.
func (c *Comparison) load(ctx context.Context) error {
	p := c.Progress
	if c.Began.Sub(p.readAt) < compareRetry && !c.isDue() {
		return nil
	}
	state, err := trigger.HookStateOf(ctx, c.Store, c.Hook.TenantID, trigger.HookComparisonID(c.Hook.ID))
	if err != nil {
		return err
	}
	state.Comparison = cmp.Or(state.Comparison, &trigger.HookComparison{})
	if p.state != nil && p.state.Revision != state.Revision {
		p.pass = nil
	}
	p.state = state
	p.readAt = c.Began
	return nil
}

// plan returns a new pass. It lists only the repositories that have unfinished cards, or have lost one.
func (c *Comparison) plan(ctx context.Context) (*pass, error) {
	p := &pass{id: bulkwork.Repair + uuid.NewString(), revision: c.Hook.Revision}
	cardIDs := make(map[string][]string) // by repository
	allIDs := make(map[string][]string)  // also those of repositories that are no longer listed
	var after *tracker.CardKey
	for {
		cards, next, err := c.unfinished(ctx, c.Hook, after, tracker.CardScanMax, c.Hook.Hosts)
		if err != nil {
			return nil, err
		}
		for i := range cards {
			if c.isJustImported(&cards[i]) {
				continue
			}
			repo := c.Source.RepositoryOf(&cards[i])
			name := cmp.Or(repo, cards[i].External.Repo)
			allIDs[name] = append(allIDs[name], cards[i].ID)
			if repo != "" {
				key := strings.ToLower(repo)
				cardIDs[key] = append(cardIDs[key], cards[i].ID)
			}
		}
		if after = next; next == nil {
			break
		}
	}
	if err := c.planRetirements(ctx, p, allIDs); err != nil {
		return nil, err
	}
	for _, repo := range c.Source.Repositories() {
		if err := c.planRepair(ctx, p, repo, cardIDs[strings.ToLower(repo)]); err != nil {
			return nil, err
		}
	}
	p.tasks = append(p.tasks, p.labels.begin(c.Source.Repositories())...)
	c.planLockChecks(p)
	return p, nil
}

func (c *Comparison) planRepair(ctx context.Context, p *pass, repo string, cardIDs []string) error {
	if len(cardIDs) == 0 {
		if lost, err := c.Received(ctx, c.Hook.TenantID, removedID(c.Hook, repo)); !lost {
			return err
		}
	}
	r := &repair{pass: p, repo: repo, missing: cardIDs}
	p.tasks = append(p.tasks, &passTask{name: "the open issues of " + repo, repo: repo, step: r.step})
	return nil
}

// isJustImported reports whether the hook's first comparison would only repeat the import of a card.
func (c *Comparison) isJustImported(card *tracker.Card) bool {
	return c.Progress.state.Revision == 0 && !card.CreatedAt.Before(c.ImportBegan) && !card.LacksPlanning()
}

// advance runs steps for a part of the interval, so that it delays no poll, and stores the result after the last.
func (c *Comparison) advance(ctx context.Context, p *pass) (again time.Duration, _ error) {
	until := c.Store.Now().Add(min(compareShare, c.Interval/2))
	for steps := 0; ; steps++ {
		at := slices.IndexFunc(p.tasks, func(t *passTask) bool { return !t.retryAt.After(c.Began) })
		switch {
		case at < 0 && steps == 0 && p.stored:
			return p.untilProof(c.Store.Now()), nil
		case at < 0:
			return p.untilProof(c.Store.Now()), c.save(ctx, p)
		case steps > 0 && c.Store.Now().After(until):
			return compareAgain, nil
		}
		t := p.tasks[at]
		part, cancel := provider.Share(ctx)
		done, err := t.step(part, c)
		cancel()
		if err == nil && t.failures > 0 {
			p.recheck(t.repo)
		}
		switch {
		case provider.EndsPoll(ctx, err):
			return 0, err
		case err != nil:
			t.failures++
			t.err = err
			t.retryAt = c.Store.Now().Add(compareRetry)
		case done:
			p.tasks = slices.Delete(p.tasks, at, at+1)
		default:
			t.failures = 0
		}
	}
}

// save stores the result of a pass.
func (c *Comparison) save(ctx context.Context, p *pass) error {
	state := *c.Progress.state
	last := state.Comparison
	state.Revision++
	state.At = c.Store.Now()
	state.Comparison = &trigger.HookComparison{At: state.At, Revision: p.revision, Hidden: p.hidden[:min(len(p.hidden), hiddenMax)]}
	if p.stored { // a task that keeps failing must not postpone the next pass
		state.Comparison.At = last.At
	}
	state.Comparison.Labels, state.Comparison.Vanished = p.labels.result(last)
	state.Comparison.LabelGroups = p.labels.groups(last)
	state.Comparison.Retired = p.retiredNotes()
	state.Comparison.Locks = cmp.Or(p.locks, last.Locks)
	if err := c.pauseForUnused(ctx, p, state.Comparison.Vanished); err != nil {
		return err
	}
	if err := c.Store.HookStates().Save(ctx, &state); err != nil {
		c.Progress.readAt = time.Time{}
		return err
	}
	c.Progress.state = &state
	p.stored = true
	if len(p.tasks) == 0 {
		c.Progress.pass = nil
	}
	return nil
}

// hiddenNamed is how many hidden issues a problem names.
const hiddenNamed = 5

// report notes retired repositories, the tasks that have failed repeatedly, and the hidden issues that still have cards.
func (c *Comparison) report(ctx context.Context) error {
	for _, note := range c.Progress.state.Comparison.Retired {
		c.Note(note.Repository, &RepositoryError{errors.New(note.Text)})
	}
	if p := c.Progress.pass; p != nil {
		for _, t := range p.tasks {
			if t.failures > 1 && p.retired[t.repo] == "" {
				c.Note(t.name, t.err)
			}
		}
	}
	cards, err := c.liveCards(ctx, c.Progress.state.Comparison.Hidden)
	if len(cards) == 0 {
		return err
	}
	var names []string
	for _, card := range cards {
		names = append(names, card.Name())
	}
	slices.Sort(names)
	if len(names) > hiddenNamed {
		names = append(names[:hiddenNamed], "and more")
	}
	c.Note(strings.Join(names, ", "), fmt.Errorf("the card is kept, although %s no longer shows its issue there: check the token's access, or delete the card", c.Hook.Title()))
	return nil
}

// liveCards returns those of some cards that exist on the hook's board, by id.
func (c *Comparison) liveCards(ctx context.Context, ids []string) (map[string]*tracker.Card, error) {
	live := make(map[string]*tracker.Card, len(ids))
	if len(ids) == 0 {
		return live, nil
	}
	cards, err := c.Store.CardsGet(ctx, c.Hook.TenantID, ids)
	for _, card := range cards {
		if !card.Deleted && card.BoardID == c.Hook.BoardID {
			live[card.ID] = card
		}
	}
	return live, err
}
