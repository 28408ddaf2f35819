package follow

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// readProject reads the hook's project. If GitHub does not show it, or a person has to mend it, the
// repositories are followed all the same.
func (t *turn) readProject(ctx context.Context) error {
	if t.Fast && t.pollItems(ctx) {
		return nil
	}
	err := t.columns(ctx)
	if err == nil {
		err = t.readItems(ctx)
	}
	switch {
	case isPartial(err):
		t.itemList = itemList{}
	case !unanswered(ctx, err):
		return err
	case !t.ItemsImported && t.Began.Sub(t.Hook.UpdatedAt) < t.Timing.Retry: // the import is better with them
		return err
	}
	t.Note("", err)
	return nil
}

// columns asks for the statuses of the hook's project, and makes them the columns of the board.
func (t *turn) columns(ctx context.Context) error {
	if t.Project != t.Hook.Project {
		// The issues on another project have to be imported, unless they have cards.
		t.Project, t.ProjectID, t.StatusFieldID, t.Statuses = t.Hook.Project, "", "", nil
		t.ItemsImported, t.ItemsSeenAt, t.itemList = false, t.Began, itemList{}
	}
	if t.Hook.Project == "" {
		return nil
	}
	c, err := t.client(ctx, t.Hook.Project)
	if err != nil {
		return err
	}
	p, err := c.Project(ctx, t.Hook.Project)
	if err != nil {
		return fmt.Errorf("%s: %w", t.Hook.Project, err)
	}
	changed, err := t.set(ctx, t.Hook, t.HookFollow, p)
	if err != nil || !changed {
		return err
	}
	return t.Pause(ctx)
}

// Columns asks GitHub for the statuses of the hook's project, adds the columns that the board lacks,
// and stores and returns what it found.
func (f *Poller) Columns(ctx context.Context, hook *trigger.Hook) (*trigger.HookFollow, error) {
	c, err := f.Client(ctx, hook, ownerOf(hook.Project))
	if err != nil {
		return nil, err
	}
	p, err := c.Project(ctx, hook.Project)
	if err != nil {
		return nil, err
	}
	for range retry.Attempts(ctx) {
		state, err := poll.State(ctx, f.Store, hook)
		if err != nil {
			return nil, err
		}
		if state.Follow.Project != hook.Project {
			return nil, errors.New("the connection's project has not been read yet")
		}
		changed, err := f.set(ctx, hook, state.Follow, p)
		if err != nil || !changed {
			return state.Follow, err
		}
		state.Revision, state.At = state.Revision+1, f.Store.Now()
		if err = f.Store.HookStates().Save(ctx, state); !errors.Is(err, tracker.ErrConflict) {
			return state.Follow, err
		}
	}
	return nil, fmt.Errorf("the statuses of the project: still changing after %d attempts", retry.Max)
}

// set gives follow what GitHub says of a project, and the board its columns. It reports whether follow
// has changed.
func (f *Poller) set(ctx context.Context, hook *trigger.Hook, follow *trigger.HookFollow, p *githubapi.Project) (bool, error) {
	if follow.ProjectID != "" && follow.ProjectID != p.ID {
		return false, &projectError{follow.Project + " is a different project than before: if that is intended, remove it from the connection, and set it again a minute later"}
	}
	if p.StatusFieldID == "" {
		return false, &projectError{"the project " + p.Title + " has no field Status, whose options could be the columns"}
	}
	found := make([]provider.Status, len(p.Statuses))
	for i, s := range p.Statuses {
		found[i].Named = provider.Named{ID: s.ID, Name: s.Name}
	}
	statuses, err := f.shared().SetColumns(ctx, hook, follow.Statuses, found)
	switch {
	case errors.Is(err, inbound.ErrNoBoard):
		return false, err
	case errors.Is(err, inbound.ErrColumns):
		return false, &projectError{err.Error()}
	case err != nil:
		return false, &poll.StoreError{Err: err}
	}
	changed := follow.ProjectID != p.ID || follow.StatusFieldID != p.StatusFieldID || !slices.Equal(follow.Statuses, statuses)
	follow.ProjectID, follow.StatusFieldID, follow.Statuses = p.ID, p.StatusFieldID, statuses
	return changed, nil
}
