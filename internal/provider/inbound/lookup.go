package inbound

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// lookUp reads an issue or pull request with its history, and returns the applier of the report; nil if there is none.
// As in provider.IssueReader, an error beside a report is about an optional part.
func (f Feed) lookUp(ctx context.Context, issue *tracker.External) (*applier, error) {
	follow, err := f.followOf(ctx, f.Hook, nil)
	if err != nil {
		return nil, err
	}
	asked := f.Store.Now()
	report, unread := f.Reader.Read(ctx, issue, connectedAt(f.Hook, follow, issue.Repo).Truncate(time.Second))
	if report == nil {
		return nil, unread
	}
	if f.Follow, err = f.followOf(context.WithoutCancel(ctx), f.Hook, []provider.Report{*report}); err != nil {
		return nil, err
	}
	a := f.applier(report)
	a.asked = asked
	return a, unread
}

// readingFeed returns the Feed of a hook that has a token, on any tracker.
func (h *Handler) readingFeed(hook *trigger.Hook) (Feed, error) {
	if hook.IsGitHub() && h.OwnReader != nil {
		return h.feed(hook, nil, h.OwnReader(hook)), nil
	}
	client, err := h.Client(hook)
	return h.feed(hook, nil, client), err
}

// CatchUp reads an issue with its history, and applies what its card lacks. If an optional part fails, it
// applies the rest.
func (h *Handler) CatchUp(ctx context.Context, hook *trigger.Hook, issue *tracker.External) error {
	f, err := h.readingFeed(hook)
	if err != nil {
		return err
	}
	return f.catchUp(ctx, issue)
}

func (f Feed) catchUp(ctx context.Context, issue *tracker.External) error {
	a, err := f.lookUp(ctx, issue)
	if a == nil {
		return err
	}
	a.polled = true
	return a.apply(ctx, a.found(a.asked))
}

// read is CatchUp after a webhook. Unless partly is set, it fails if an optional part does.
func (h *Handler) read(ctx context.Context, hook *trigger.Hook, issue *tracker.External, partly bool) error {
	f, err := h.readingFeed(hook)
	if err != nil {
		return err
	}
	a, err := f.lookUp(ctx, issue)
	if a == nil || (err != nil && !partly) {
		return err
	}
	if err := f.AddClosedIssues(ctx, a.report); err != nil {
		return err
	}
	return a.apply(ctx, a.found(a.asked))
}

// closedLookUpsMax is how many issues are read for one pull request, which anybody can open.
const closedLookUpsMax = 3

// AddClosedIssues gives cards to the issues that an open pull request closes, because its webhook may have overtaken
// theirs. An issue that can't be read is left to the polls.
func (f Feed) AddClosedIssues(ctx context.Context, r *provider.Report) error {
	if r.Pull == nil || r.Pull.State != tracker.PullOpen || f.Reader == nil {
		return nil
	}
	ids, err := tracker.CardIDs(ctx, f.Store, f.Hook.TenantID, "closes", r.Pull.Closes)
	if err != nil {
		return err
	}
	missing, err := f.withoutCards(ctx, f.Hook.TenantID, ids)
	if err != nil {
		return err
	}
	repo, _ := provider.ParsePull(r.Pull.URL)
	for _, name := range missing[:min(len(missing), closedLookUpsMax)] {
		issue := cmp.Or(r.ClosedIssues[name], issueAt(name))
		switch {
		case !followsReference(f.Hook, repo, issue.Repo):
		case f.Defers:
			return ErrLookUp
		default:
			if err := f.catchUp(InLookUp(ctx), &issue); endsPoll(ctx, err) {
				return err
			}
		}
	}
	return nil
}

// followsReference reports whether an issue in the repository to gets a card because something in from refers to it.
// A hook without a list follows whichever repository sends it webhooks. On a forge, a reference can name a stranger's
// repository, whose owner would count as trusted there (W15, outsiders).
func followsReference(hook *trigger.Hook, from, to string) bool {
	oneWorkspace := providers.Of(&hook.HookSpec).Info().Keys
	chosen := len(hook.Repositories) > 0 || oneWorkspace || strings.EqualFold(from, to)
	return chosen && hook.Follows(to)
}

// issueAt returns the issue at a URL on a forge.
func issueAt(url string) tracker.External {
	a, _ := address.Parse(url) // no hook follows the zero value
	number, _ := strconv.ParseInt(a.Issue, 10, 64)
	return tracker.External{Repo: a.Repository(), Number: number}
}

// withoutCards returns those of some ids that no card has.
func (c *Cards) withoutCards(ctx context.Context, tenantID string, ids []string) ([]string, error) {
	cards, err := board.ReadCards(ctx, c.Store, tenantID, ids)
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		return slices.ContainsFunc(cards, func(card *tracker.Card) bool { return card.ID == id })
	}), err
}
