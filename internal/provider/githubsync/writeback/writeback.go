// Package writeback writes to GitHub what was changed here, and how launches go (docs/github.md).
package writeback

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/lookup"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/provider/outbound"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Writer implements trigger.Outward for GitHub. It is safe for concurrent use.
type Writer struct {
	Store  trigger.Store
	Board  *engine.Board
	Access *access.Access
	// Base is the address of the pages, for links to cards. Without it there are none.
	Base string
}

// attempt is one attempt at a row.
type attempt struct {
	outbound.Attempt
	client  *githubapi.Client
	columns githubsync.Mapping
	renamed bool // the hook lists its repository by an earlier name
}

// Write implements trigger.Outward.
func (w *Writer) Write(ctx context.Context, row, launch *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	a := &attempt{Attempt: outbound.Attempt{Store: w.Store, Board: w.Board, Base: w.Base, Row: row}}
	outcome, err := a.Begin(ctx)
	if outcome != "" || err != nil {
		return outcome, 0, err
	}
	hook, card := a.Hook, a.Card
	a.Writer = issues{a}
	a.Mapping = a.mapping
	a.Now = func() time.Time { return w.Access.Now(hook) }
	if hook.Writes.Checks == trigger.On && hook.AppID != 0 && a.Issue.PullRequest {
		a.Check = a.check
	}
	if a.renamed, err = a.isRenamed(ctx); err != nil {
		return "", 0, err
	}
	if card == nil && !a.served() {
		return trigger.OutcomeHookChanged, 0, nil
	}
	owner, _, _ := strings.Cut(a.Issue.Repo, "/")
	a.client, err = w.Access.Client(ctx, hook, owner)
	switch {
	case errors.Is(err, access.ErrNone), outbound.IsPermanent(err) && !a.served(): // perhaps an App that is not installed there
		return trigger.OutcomeHookChanged, 0, nil
	case err != nil:
		return "", 0, err
	}
	if !a.served() {
		if _, err := a.rename(ctx); err != nil && !outbound.IsPermanent(err) {
			return "", 0, err
		}
		if !a.served() {
			return trigger.OutcomeHookChanged, 0, nil
		}
	}
	outcome, again, err := a.CarryOut(ctx, launch)
	if le := (*trigger.LaunchError)(nil); card != nil && errors.As(err, &le) && le.Status/100 == 3 {
		if renamed, failed := a.rename(ctx); renamed || failed != nil && !outbound.IsPermanent(failed) {
			return "", 0, cmp.Or(failed, error(&trigger.LaunchError{Message: "the repository was renamed", Definite: true, Busy: true, RetryAfter: time.Second}))
		}
	}
	if err != nil {
		outcome, err = a.RemoveIfGone(ctx, err, func(card *tracker.Card) error {
			_, err := lookup.Issue(ctx, a.client, githubsync.FormerCards{Cards: a.Store, Hook: hook}, card)
			return err
		})
	}
	return outcome, again, err
}

// served reports whether the hook may write to the issue.
func (a *attempt) served() bool { return a.renamed || a.Hook.Serves(a.Issue) }

// isRenamed reports whether the issue is in a repository that the hook lists by an earlier name. The card's
// id is derived from the repository's.
func (a *attempt) isRenamed(ctx context.Context) (bool, error) {
	if a.Hook.Serves(a.Issue) {
		return false, nil
	}
	state, err := trigger.HookStateOf(ctx, a.Store, a.Hook.TenantID, trigger.HookFollowID(a.Hook.ID))
	if err != nil || state.Follow == nil {
		return false, err
	}
	return slices.ContainsFunc(state.Follow.Named, func(r trigger.HookRepository) bool {
		found := githubsync.Found{Repository: githubapi.Repository{ID: r.ID, HTMLURL: a.Issue.URL}, Issue: &githubsync.Issue{Number: a.Issue.Number}}
		return found.CardID(a.Row.TenantID) == a.Row.CardID && state.Follow.Lists(&a.Hook.HookSpec, r.ID, a.Issue.Repo)
	}), nil
}

// rename notes on the card if its repository has another name now, and reports whether it has. The card's id
// tells whether it is the same repository: somebody else may have taken the old name over.
func (a *attempt) rename(ctx context.Context) (bool, error) {
	was := a.Issue
	r, err := a.client.RepositoryOnceNamed(ctx, was.Repo)
	found := githubsync.Found{Repository: r, Issue: &githubsync.Issue{Number: was.Number}}
	if err != nil || r.FullName == was.Repo || found.CardID(a.Row.TenantID) != a.Row.CardID {
		return false, err
	}
	now := *was
	now.Repo, now.URL = r.FullName, strings.Replace(was.URL, "/"+was.Repo+"/", "/"+r.FullName+"/", 1)
	a.Issue = &now
	_, err = a.Board.Change(ctx, a.Row.TenantID, a.Row.CardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card != nil {
			card.External = &now
		}
		return card, nil, nil
	})
	return true, err
}

// mapping returns what the hook's columns stand for. known is false as long as the statuses of its
// project are not known.
func (a *attempt) mapping(ctx context.Context) (m mirror.Mapping, known bool, err error) {
	if a.Hook.Project == "" {
		return mirror.Mapping(githubsync.NewMapping(a.Hook, nil)), true, nil
	}
	state, err := trigger.HookStateOf(ctx, a.Store, a.Hook.TenantID, trigger.HookFollowID(a.Hook.ID))
	if err != nil {
		return m, false, err
	}
	a.columns = githubsync.NewMapping(a.Hook, state.Follow)
	return mirror.Mapping(a.columns), a.columns.Project != nil, nil
}

// issues implements provider.Writer.
type issues struct{ *attempt }

func (a issues) Write(ctx context.Context, issue *tracker.External, w provider.Write) (_ provider.Written, err error) {
	repo, number := issue.Repo, issue.Number
	var at time.Time
	var labels []githubapi.Label
	closes := w.Field == githubsync.WriteState && w.Value != "open"
	switch {
	case w.Field == provider.WriteLock && w.Off:
		at, err = a.client.Unlock(ctx, repo, number)
	case w.Field == provider.WriteLock:
		at, err = a.client.Lock(ctx, repo, number, w.Value)
	case closes && (issue.PullRequest || a.Hook.Columns.NotPlanned != ""):
		at, err = a.closeWithReason(ctx, w.Value)
	case w.Field == githubsync.WriteState:
		at, err = a.setClosed(ctx, w.Value == "closed")
	case w.Field == githubsync.WriteStatus:
		at, err = a.setStatus(ctx, a.columns, a.Card, w.Value)
	case w.Field == provider.WriteAssignee:
		labels = []githubapi.Label{{Name: w.Value}}
		labels[0].ID, at, err = a.client.SetAssignee(ctx, repo, number, w.Value, !w.Off)
	case w.Off:
		at, err = a.client.RemoveLabel(ctx, repo, number, w.Value)
	default:
		labels, at, err = a.client.AddLabels(ctx, repo, number, []string{w.Value})
	}
	return githubsync.Written(githubsync.Write(w), at, labels), err
}

// AddLabels implements outbound.LabelAdder.
func (a issues) AddLabels(ctx context.Context, issue *tracker.External, writes []provider.Write) (written []provider.Written, _ error) {
	var names []string
	for _, w := range writes {
		names = append(names, w.Value)
	}
	labels, at, err := a.client.AddLabels(ctx, issue.Repo, issue.Number, names)
	for _, w := range writes {
		written = append(written, githubsync.Written(githubsync.Write(w), at, labels))
	}
	return written, err
}

// setClosed closes or reopens the issue, unless a person has done the opposite and the card has not been told.
func (a *attempt) setClosed(ctx context.Context, closed bool) (time.Time, error) {
	client, err := a.client.Turn(ctx)
	if err != nil {
		return time.Time{}, err
	}
	unseen, err := a.unseenState(ctx, client)
	if err != nil || unseen != nil && (unseen.Kind == provider.Closed) != closed {
		return time.Time{}, cmp.Or(err, outbound.ErrMoved)
	}
	return client.SetClosed(ctx, a.Card.External.Repo, a.Card.External.Number, closed)
}

// unseenState returns a person's closing or reopening of which the card has not been told, or nil.
func (a *attempt) unseenState(ctx context.Context, client *githubapi.Client) (*provider.Action, error) {
	past, err := client.History(ctx, a.Card.External.Repo, a.Card.External.Number, "", mirror.StateKnownAt(a.Card))
	history := make([]provider.Action, len(past))
	for i, p := range past {
		history[i] = provider.Action{Kind: provider.Kind(p.Action), By: provider.Person{Bot: p.By.Bot}, At: p.At}
	}
	return mirror.UnseenState(a.Card, history), err
}

// setStatus changes the issue's status on the project. An issue that is not there is added first, and gets
// the status with the next attempt: GitHub's own workflow would replace it.
func (a *attempt) setStatus(ctx context.Context, m githubsync.Mapping, card *tracker.Card, status string) (time.Time, error) {
	project, repo, number := m.Project, card.External.Repo, card.External.Number
	client, err := a.client.Turn(ctx)
	if err != nil {
		return time.Time{}, err
	}
	find := client.AddToProject // it also finds an item that the issue does not list
	if status == "" {
		find = client.ItemOf
	}
	item, err := find(ctx, project.ProjectID, repo, number)
	switch {
	case err != nil:
		return time.Time{}, err
	case item == nil:
		return time.Time{}, outbound.ErrMoved
	case item.StatusID == "" && status != "" && a.Now().Sub(item.CreatedAt) < window.Workflow:
		return time.Time{}, &trigger.LaunchError{Message: "the issue has just been added to the project", Busy: true, RetryAfter: window.Workflow}
	case item.Archived:
		return time.Time{}, &trigger.LaunchError{Message: "the issue is in the project's archive: restore it there first", Permanent: true, Definite: true}
	case item.StatusID == status: // perhaps for long, but the card may know of a later change
		return a.Now().Truncate(time.Second), nil
	case githubsync.MovedThere(m, card, item):
		// Its webhook is on the way, or the catch-up finds it.
		if by, err := a.movedBy(ctx, client, project, item); err != nil || !by.Bot {
			return time.Time{}, cmp.Or(err, outbound.ErrMoved)
		}
		// A workflow that follows a person's closing or reopening acts for them.
		if unseen, err := a.unseenState(ctx, client); err != nil || unseen != nil && !unseen.At.After(item.StatusAt) {
			return time.Time{}, cmp.Or(err, outbound.ErrMoved)
		}
	}
	return client.SetStatus(ctx, project.ProjectID, project.StatusFieldID, item.ID, status)
}

// movedBy returns who has given an item its status. If the issue's history does not tell, a status that
// came with the item counts as set by GitHub's workflow for new items, and any other as set by a person.
func (a *attempt) movedBy(ctx context.Context, client *githubapi.Client, project *trigger.HookFollow, item *githubapi.Item) (by githubapi.Account, err error) {
	past, err := client.History(ctx, item.Repository, item.Number, project.ProjectID, cmp.Or(item.StatusAt, item.UpdatedAt))
	by.Bot = item.StatusID != "" && item.StatusAt.Sub(item.CreatedAt) <= window.Workflow
	for _, p := range past {
		if p.Project == project.ProjectID {
			by = p.By
		}
	}
	return by, err
}
