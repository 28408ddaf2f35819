package inbound

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// blockersPage is how many cards a poll compares with their issues' blockers.
	blockersPage = 25
	// blockersFailures is after how many failed issues it leaves the rest of them to the next poll.
	blockersFailures = 3
	// reportedBlockersEvery is how often it does so for a provider.BlockerReporter.
	reportedBlockersEvery = 30 * time.Minute
)

// Turn is a hook's turn to be polled, under a lease.
type Turn struct {
	Hook *trigger.Hook
	// Follow is stored by Pause, and after the turn.
	Follow *trigger.HookFollow
	// Every is how often the statuses are read.
	Every time.Duration
	// Fast is set if the hook gets no webhooks, and so is polled more often.
	Fast bool
	// Interval is the time between polls. Pull requests that don't fit into it are left to the next one.
	Interval time.Duration
	// Memory, if set, is kept between turns.
	Memory *Memory
	// Again, if the turn sets it, is the longest wait until the next one.
	Again time.Duration
	// Pause extends the lease. An error ends the turn.
	Pause func(context.Context) error
	// Note records a problem that does not end the turn.
	Note func(what string, err error)
	// Outage is set by a turn that could read no repository.
	Outage bool
	// Imported counts new cards, and Changes events, for the metrics.
	Imported, Changes int64

	client provider.Client
	began  time.Time
	// applying is held while an issue is applied. Whether a comment saw an outsider's edit is decided by the report
	// that brings both, so readAhead must not interleave another.
	applying *sync.Mutex
	// failures has the errors of the issues that this turn has tried, by their ids.
	failures map[string]error
}

// Poll imports a hook's issues, and applies the changes that webhooks have not.
func (h *Handler) Poll(ctx context.Context, t *Turn) (err error) {
	if t.client, err = h.Client(t.Hook); err != nil {
		return err
	}
	t.failures = make(map[string]error)
	if err := t.alignCursors(ctx); err != nil {
		return err
	}
	t.alignPullImports()
	follow, began := t.Follow, h.Store.Now()
	t.begin(began)
	defer h.readAhead(ctx, t)()
	if !follow.ListedAt.After(t.Hook.UpdatedAt) || follow.AskedAt.IsZero() || began.Sub(follow.ListedAt) >= t.Every {
		if err := h.readStatuses(ctx, t); err != nil {
			return err
		}
	}
	if err := h.pollDuringImport(ctx, t); err != nil {
		return err
	}
	failed, err := h.readRepositories(ctx, t)
	if err != nil {
		t.noteInterruption()
		return err
	}
	t.Memory.earlyCursors = nil
	if err := h.retryUnread(ctx, t); err != nil {
		return err
	}
	if !slices.ContainsFunc(follow.Cursors, func(c trigger.HookCursor) bool { return !c.ReadAt.After(follow.AskedAt) }) {
		if err := ReplayFailed(ctx, h.Store, t.Hook); err != nil {
			return err
		}
	}
	follow.AskedAt = h.Store.Now()
	if follow.Import.EndedAt.IsZero() && !slices.ContainsFunc(follow.Cursors, func(c trigger.HookCursor) bool { return !c.Imported }) {
		follow.Import.EndedAt = follow.AskedAt
	}
	if err := h.readBlockers(ctx, t); err != nil {
		return err
	}
	if err := h.readOpenPulls(ctx, t); err != nil {
		return err
	}
	if err := h.compare(ctx, t); err != nil {
		return err
	}
	return cmp.Or(h.importClosed(ctx, t), failed)
}

// readRepositories reads the repositories that this round has not read yet. failed is an error that is retried soon, but
// holds up no other repository.
func (h *Handler) readRepositories(ctx context.Context, t *Turn) (failed, _ error) {
	follow := t.Follow
	refused := 0
	for i := range follow.Cursors {
		cursor := &follow.Cursors[i]
		if !cursor.Imported && (follow.Import.BeganAt.IsZero() || !follow.Import.EndedAt.IsZero()) {
			follow.Import = trigger.HookImport{BeganAt: t.began}
		}
		if cursor.ReadAt.After(follow.AskedAt) {
			continue // an earlier turn of this round has read it
		}
		err := h.readRepository(ctx, t, cursor)
		if failure, ok := errors.AsType[*trigger.LaunchError](err); ok && !failure.Permanent && !endsPoll(ctx, err) {
			failed = err
		} else if endsPoll(ctx, err) {
			return nil, err
		} else if err != nil {
			t.Note(cursor.Repository, &RepositoryError{err})
			refused++
		}
	}
	t.Outage = refused == len(follow.Cursors)
	return failed, nil
}

// begin prepares the turn. An edit of the hook empties its memory, because another token may see more.
func (t *Turn) begin(now time.Time) {
	t.began = now
	t.applying = new(sync.Mutex)
	t.Memory = cmp.Or(t.Memory, new(Memory))
	if t.Memory.revision != t.Hook.Revision {
		*t.Memory = Memory{revision: t.Hook.Revision}
	}
}

// alignCursors gives each of the hook's repositories a cursor, and drops the others. A renamed repository is
// imported again, which updates the names of its cards, and its changes count since the first connection.
func (t *Turn) alignCursors(ctx context.Context) error {
	cursors := make([]trigger.HookCursor, len(t.Hook.Repositories))
	for i, name := range t.Hook.Repositories {
		cursors[i] = trigger.HookCursor{Repository: name, Since: t.Hook.UpdatedAt}
	}
	renamer, renames := t.client.(provider.Renamer)
	for _, old := range t.Follow.Cursors {
		if at := indexOfCursor(cursors, old.Repository); at >= 0 {
			cursors[at] = old
		} else if renames {
			name, err := renamer.Renamed(ctx, old.Repository)
			if endsPoll(ctx, err) {
				return err
			}
			if at := indexOfCursor(cursors, name); at >= 0 && cursors[at].Cursor == "" {
				cursors[at].Since = old.Since
			}
		}
	}
	if t.Follow.Cursors = cursors; len(cursors) == 0 {
		t.Note("", errors.New("the connection names no repositories, so nothing is imported or polled: add some"))
	}
	return nil
}

// endsPoll is provider.EndsPoll, also for the errors of applying what was read.
func endsPoll(ctx context.Context, err error) bool {
	return provider.EndsPoll(ctx, err) && !errors.Is(err, ErrColumns) && !errors.As(err, new(*tracker.FieldError))
}

// tolerate notes an error that concerns only a part of what the hook follows, and returns any other.
func (t *Turn) tolerate(ctx context.Context, what string, err error) error {
	if err == nil || endsPoll(ctx, err) {
		return err
	}
	t.Note(what, err)
	return nil
}

// readStatuses updates the columns. After a failure, issues bring their own statuses.
func (h *Handler) readStatuses(ctx context.Context, t *Turn) error {
	if err := h.listStatuses(ctx, t.client, t.Hook, t.Follow); err != nil {
		t.Follow.ListedAt = time.Time{}
		return t.tolerate(ctx, "the statuses", err)
	}
	t.Follow.ListedAt = h.Store.Now()
	return t.Pause(ctx)
}

// readChanges applies the pages after a cursor. The cursor moves only after its page is applied.
func (h *Handler) readChanges(ctx context.Context, t *Turn, cursor *trigger.HookCursor, onlyPulls bool) error {
	for {
		asked := h.Store.Now()
		q := provider.Query{Repository: cursor.Repository, Cursor: cursor.Cursor, Since: cursor.Since.Truncate(time.Second), OnlyPulls: onlyPulls}
		page, err := t.client.Changed(ctx, q)
		if err == nil {
			t.backdateCursor(cursor, page.NewsSince)
			err = h.applyPage(ctx, t, &page, asked, !cursor.Imported)
		}
		if err != nil {
			return err
		}
		cursor.Cursor = page.Cursor
		if importsLast(t.Follow, cursor) {
			t.Follow.Import.Total = t.Follow.Import.Done + page.Remaining
		}
		if !page.More {
			cursor.Imported = true
			cursor.ReadAt = asked
		}
		empty := !page.More && len(page.Reports)+len(page.LookUp) == 0
		if empty && h.Store.Now().Sub(t.began) < time.Second {
			return nil // the end of the turn stores the cursor
		}
		if err := t.Pause(ctx); err != nil || !page.More {
			return err
		}
	}
}

// importsLast reports whether only the cursor's repository is left to import. Until then, the import's size is unknown.
func importsLast(follow *trigger.HookFollow, cursor *trigger.HookCursor) bool {
	waits := func(c trigger.HookCursor) bool { return !c.Imported && c.Repository != cursor.Repository }
	return !cursor.Imported && !slices.ContainsFunc(follow.Cursors, waits)
}

func (h *Handler) applyPage(ctx context.Context, t *Turn, page *provider.Page, asked time.Time, importing bool) error {
	learned, err := h.learn(ctx, t.Hook, t.Follow, page.Reports)
	if learned {
		t.Follow.ListedAt = time.Time{} // only the list of statuses has their order and their labels
	}
	page.Reports = issuesFirst(page.Reports)
	for i := 0; err == nil && i < len(page.Reports); i++ {
		if r := &page.Reports[i]; isUnread(t.Follow, &r.Issue.External) { // the page lacks its earlier history
			err = h.readIssue(ctx, t, r.Issue.External, importing)
		} else {
			err = t.record(ctx, r.Issue.External, h.applyPolled(ctx, t, r, asked, importing))
		}
	}
	if err != nil {
		return err
	}
	return h.readIssues(ctx, t, page.LookUp, importing)
}

func issuesFirst(reports []provider.Report) []provider.Report {
	var issues, pulls []provider.Report
	for i := range reports {
		if reports[i].Pull == nil {
			issues = append(issues, reports[i])
		} else {
			pulls = append(pulls, reports[i])
		}
	}
	return append(issues, pulls...)
}

func (h *Handler) polledApplier(t *Turn, r *provider.Report) *applier {
	return h.feed(t.Hook, t.Follow, t.client).applier(r)
}

func (h *Handler) applyPolled(ctx context.Context, t *Turn, r *provider.Report, asked time.Time, importing bool) error {
	a := h.polledApplier(t, r)
	if trust, ok := h.Trust.(*provider.TrustCache); ok && !importing {
		a.Trust = trust.Through(t.Hook, t.client) // which has just read people's access for the report
	}
	err := t.apply(ctx, a, asked)
	if a.created && importing { // pages repeat issues, and also have pull requests
		t.Follow.Import.Done++
	}
	if err != nil || a.read == nil {
		return err
	}
	t.Memory.listedAt = time.Time{} // it may be closed, or an outsider's
	pull := t.Memory.Watch(a.read.URL, t.began)
	if !importing && pull.Stamp.Head == "" {
		pull.activeAt = t.began
	}
	read, err := a.reading(ctx)
	pull.record(read, err, t.began)
	return err
}

// apply applies a report that was asked for at a time, and counts its events.
func (t *Turn) apply(ctx context.Context, a *applier, asked time.Time) error {
	if a.report.Pull == nil {
		t.applying.Lock()
		defer t.applying.Unlock()
	}
	a.polled = true
	err := a.apply(ctx, a.found(asked))
	if a.imported {
		t.Imported++
	}
	t.countChanges(a.Events, asked)
	return err
}

func (t *Turn) countChanges(events int64, at time.Time) {
	if events > 0 {
		t.Changes += events
		t.Follow.Missed += events
		t.Follow.MissedAt = at
	}
}

// readBlockers compares the next cards in unfinished columns with their issues' blockers.
func (h *Handler) readBlockers(ctx context.Context, t *Turn) error {
	if !t.Hook.SyncsBlockers() {
		return nil
	}
	if _, ok := t.client.(provider.BlockerReporter); ok && t.began.Sub(t.Memory.blockersAt) < reportedBlockersEvery {
		return nil
	}
	followed := func(x *tracker.External) bool { return t.Hook.Hosts(x) && t.Hook.Follows(x.Repo) }
	cards, next, err := h.unfinished(ctx, t.Hook, t.Follow.BlockersAfter, blockersPage, followed)
	if err != nil {
		return err
	}
	if next == nil || !t.Memory.blockersAt.IsZero() { // the first pass does not rest: blockers may just have been turned on
		t.Memory.blockersAt = t.began
	}
	if t.Follow.BlockersAfter = next; len(cards) == 0 { // also before an error, so that no issue holds up the others
		return nil
	}
	if err := h.compareBlockers(ctx, t, cards); err == nil || endsPoll(ctx, err) {
		return err
	}
	t.Memory.blockersAt = time.Time{}
	failures := 0
	for i := range cards { // one at a time, to find the issues that fail
		failure := h.compareBlockers(ctx, t, cards[i:i+1])
		if err := t.tolerate(ctx, "the blockers of "+cards[i].Name(), failure); err != nil {
			return err
		}
		if failure == nil {
			continue
		}
		if failures++; failures == blockersFailures && i < len(cards)-1 {
			t.Follow.BlockersAfter = cards[i].Key()
			break
		}
	}
	return nil
}

func (h *Handler) compareBlockers(ctx context.Context, t *Turn, cards []tracker.Card) error {
	issues := make([]*tracker.External, len(cards))
	for i := range cards {
		issues[i] = cards[i].External
	}
	part, cancel := provider.Share(ctx)
	defer cancel()
	blockers, err := t.client.Blockers(part, issues)
	for i := 0; err == nil && i < min(len(cards), len(blockers)); i++ {
		err = h.SetBlockers(ctx, t.Hook, &cards[i], blockers[i], t.began)
	}
	return err
}

// unfinished returns about limit cards of wanted issues that are in no terminal column, and where the next page begins.
func (c *Cards) unfinished(
	ctx context.Context, hook *trigger.Hook, after *tracker.CardKey, limit int, wanted func(*tracker.External) bool,
) (cards []tracker.Card, next *tracker.CardKey, err error) {
	b, err := c.Store.Boards().Get(ctx, hook.TenantID, hook.BoardID)
	if errors.Is(err, tracker.ErrNotFound) {
		err = ErrNoBoard
	}
	if err != nil {
		return nil, nil, err
	}
	for _, column := range b.Columns {
		if column.Terminal || column.ID == hook.Columns.Closed || after != nil && after.ColumnID != column.ID {
			continue
		}
		if len(cards) >= limit {
			return cards, &tracker.CardKey{BoardID: b.ID, ColumnID: column.ID}, nil
		}
		page, err := c.Store.CardList(ctx, tracker.CardListParams{TenantID: hook.TenantID, BoardID: b.ID, ColumnID: column.ID, After: after, Limit: limit})
		cards = append(cards, slices.DeleteFunc(page.Cards, func(card tracker.Card) bool {
			return card.External == nil || !wanted(card.External)
		})...)
		if after = nil; err != nil || page.Next != nil {
			return cards, page.Next, err
		}
	}
	return cards, nil, nil
}

// An issue that can't be read or applied fails no poll. It is stored in HookFollow.Unread before the cursor
// passes it, and is read again by itself, with all of its history, until that succeeds.

const (
	// unreadMax is how many issues are skipped. Beyond that, the cursor waits.
	unreadMax = 500
	// retriesMax is how many of them one poll retries, besides those that have changed again.
	retriesMax = 5
)

var errUnread = errors.New("it waits for its turn")

func nameOf(issue *tracker.External) string {
	if issue.Number == 0 { // a pull request on another server
		return issue.ID
	}
	return (&tracker.Card{External: issue}).Name()
}

func isUnread(follow *trigger.HookFollow, issue *tracker.External) bool {
	return slices.ContainsFunc(follow.Unread, func(x tracker.External) bool { return x.ID == issue.ID })
}

// record stores the result of an attempt at an issue. It returns the error if the poll can't continue.
func (t *Turn) record(ctx context.Context, issue tracker.External, err error) error {
	again := isUnread(t.Follow, &issue)
	if endsPoll(ctx, err) || err != nil && !again && len(t.Follow.Unread) >= unreadMax {
		return err
	}
	t.Follow.Unread = slices.DeleteFunc(t.Follow.Unread, func(x tracker.External) bool { return x.ID == issue.ID })
	switch t.failures[issue.ID] = err; {
	case err == nil:
	case again:
		t.Follow.Unread = append(t.Follow.Unread, issue)
	default:
		t.Follow.Unread = slices.Insert(t.Follow.Unread, 0, issue)
	}
	return nil
}

// readIssue reads and applies one issue. A report that lacks an optional part waits for one more poll, so
// that a passing fault starts no launch before its blockers are known.
func (h *Handler) readIssue(ctx context.Context, t *Turn, issue tracker.External, importing bool) error {
	part, cancel := provider.Share(ctx)
	defer cancel()
	asked := h.Store.Now()
	report, err := t.client.Read(part, &issue, connectedAt(t.Hook, t.Follow, issue.Repo).Truncate(time.Second))
	if report == nil && err == nil {
		err = h.checkGone(ctx, t.Hook, &issue)
	}
	if report != nil && (err == nil || importing || isUnread(t.Follow, &issue)) {
		if _, err := h.learn(ctx, t.Hook, t.Follow, []provider.Report{*report}); err != nil {
			return err
		}
		err = cmp.Or(h.applyPolled(ctx, t, report, asked, importing), err)
	}
	if err = t.record(ctx, issue, err); err != nil || report == nil {
		return err
	}
	return h.readIssues(ctx, t, report.LookUp, importing)
}

func (h *Handler) readIssues(ctx context.Context, t *Turn, issues []tracker.External, importing bool) error {
	for _, issue := range issues {
		if err := h.readIssue(ctx, t, issue, importing); err != nil {
			return err
		}
	}
	return nil
}

// retryUnread retries the next skipped issues, and notes all that remain.
func (h *Handler) retryUnread(ctx context.Context, t *Turn) error {
	t.Follow.Unread = slices.DeleteFunc(t.Follow.Unread, func(x tracker.External) bool { return !t.Hook.Follows(x.Repo) })
	due := slices.DeleteFunc(slices.Clone(t.Follow.Unread), func(x tracker.External) bool { return t.failures[x.ID] != nil })
	if err := h.readIssues(ctx, t, due[:min(len(due), retriesMax)], false); err != nil {
		return err
	}
	for _, issue := range t.Follow.Unread {
		t.Note(nameOf(&issue)+" is skipped, and will be retried", cmp.Or(t.failures[issue.ID], errUnread))
	}
	return nil
}
