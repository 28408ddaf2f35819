package follow

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// skippedMax is how many issues are skipped. If GitHub fails to tell about more, it is down.
	skippedMax = 20
	// silentMax is the same for the repositories of a turn.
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
	t.note(r.FullName, err)
	t.keepPlace(r.ID)
	return true
}

// skip goes on without an issue. It returns the error if GitHub fails to tell about too many.
func (t *turn) skip(r *repository, f *github.Found, err error) error {
	if len(t.Skipped) >= skippedMax {
		return err
	}
	t.Skipped = append(t.Skipped, trigger.HookIssue{Repository: r.ID, Number: f.Number(), Since: f.Since})
	return nil
}

// skips reports whether an issue is skipped.
func (t *turn) skips(repository, number int64) bool {
	return slices.ContainsFunc(t.Skipped, func(i trigger.HookIssue) bool { return i.Repository == repository && i.Number == number })
}

// skipped returns the names of the issues that are skipped.
func (t *turn) skipped() string {
	var names []string
	for _, i := range t.Skipped {
		if r := t.repository(i.Repository); r != nil {
			names = append(names, fmt.Sprint(r.FullName, "#", i.Number))
		}
	}
	return strings.Join(names, ", ")
}

// compareSkipped asks for the skipped issues again, until GitHub fails. The next time it begins with
// another one, because a failure can take long.
func (t *turn) compareSkipped(ctx context.Context) error {
	for range len(t.Skipped) {
		is := t.Skipped[0]
		r := t.repository(is.Repository)
		hidden := r == nil || t.failed[r.ID]
		if !hidden {
			err := t.compareOne(ctx, r, is)
			switch {
			case unanswered(ctx, err):
				t.Skipped = append(t.Skipped[1:], is)
				return nil
			case err != nil && !isPartial(err): // otherwise it was deleted or transferred
				return err
			}
		}
		if t.Skipped = t.Skipped[1:]; hidden {
			t.Skipped = append(t.Skipped, is)
		}
		if err := t.pause(ctx); err != nil {
			return err
		}
	}
	return nil
}

// compareOne compares one issue with its card.
func (t *turn) compareOne(ctx context.Context, r *repository, is trigger.HookIssue) error {
	c, err := t.client(ctx, r.FullName)
	if err != nil {
		return err
	}
	at := t.Store.Now()
	issue, err := githubapi.Issue[github.Issue](ctx, c, r.FullName, is.Number)
	if err != nil {
		return err
	}
	gaps, err := t.behind(ctx, []*github.Found{{
		Repository: r.Repository, Issue: &issue, Item: t.items[r.ID][is.Number], At: at, Since: t.recent(is.Since), InferMove: true,
	}})
	if err != nil || len(gaps) == 0 {
		return err
	}
	return t.tell(ctx, r, gaps)
}
