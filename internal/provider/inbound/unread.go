package inbound

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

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

func (t *Turn) isUnread(issue *tracker.External) bool {
	return slices.ContainsFunc(t.Follow.Unread, func(x tracker.External) bool { return x.ID == issue.ID })
}

// record stores the result of an attempt at an issue. It returns the error if the poll can't continue.
func (t *Turn) record(ctx context.Context, issue tracker.External, err error) error {
	again := t.isUnread(&issue)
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
	if report != nil && (err == nil || importing || t.isUnread(&issue)) {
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

// CatchUp reads an issue with its history, and applies what its card lacks. If an optional part fails, it
// applies the rest.
func (h *Handler) CatchUp(ctx context.Context, hook *trigger.Hook, issue *tracker.External) error {
	return h.read(ctx, hook, issue, true)
}

// read is CatchUp. Unless partly is set, it fails if an optional part does.
func (h *Handler) read(ctx context.Context, hook *trigger.Hook, issue *tracker.External, partly bool) error {
	client, err := h.Client(hook)
	if err != nil {
		return err
	}
	follow, err := h.followOf(ctx, hook, nil)
	if err != nil {
		return err
	}
	asked := h.Store.Now()
	report, err := client.Read(ctx, issue, connectedAt(hook, follow, issue.Repo).Truncate(time.Second))
	if report == nil || err != nil && !partly {
		return err
	}
	if follow, err = h.followOf(ctx, hook, []provider.Report{*report}); err != nil {
		return err
	}
	a := h.newApplier(hook, follow, report)
	return a.apply(ctx, a.found(asked))
}
