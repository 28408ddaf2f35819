package connection

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A token that can't write serves for a trial, and is a problem once an enabled trigger would write. What the tracker
// denies is stored, so that the status needs no request.

const (
	// Refresh asks again after allowedFor, or after deniedFor if something was denied or unknown.
	allowedFor = 24 * time.Hour
	deniedFor  = 15 * time.Minute
	// writersEvery is how often Refresh looks for a trigger that writes.
	writersEvery = 15 * time.Second
	// probesAtOnce is how many repositories are asked concurrently.
	probesAtOnce = 4
	// namedMax is how many repositories or triggers a sentence names.
	namedMax = 3
)

// Prober is an Inspector that can find out whether its token writes.
type Prober interface {
	provider.WriteProber
	// Probed returns the repositories to ask about.
	Probed(ctx context.Context) ([]string, error)
}

// hasProbe reports whether a hook has a token for a forge.
func hasProbe(hook *trigger.Hook) bool { return hook.HasToken() && trackercap.Of(hook.Provider).Locks }

// ProbeWrites asks the tracker what the token may not change, and stores that. It reports whether issues are among it.
func (k *Check) ProbeWrites(ctx context.Context, p Prober) (readOnly bool) {
	if !hasProbe(k.Hook) {
		return false
	}
	denials, err := k.probe(ctx, p)
	if err != nil {
		k.Add("permissions", provider.Waits, "Whether the token can write is unknown: "+err.Error(), "Check again", "")
	}
	return slices.ContainsFunc(denials, func(d trigger.HookDenial) bool { return d.Issues })
}

func (k *Check) probe(ctx context.Context, p Prober) ([]trigger.HookDenial, error) {
	repos, err := p.Probed(ctx)
	if err != nil {
		return nil, err
	}
	denials := make([]trigger.HookDenial, min(len(repos), CheckedMax))
	var group errgroup.Group
	group.SetLimit(probesAtOnce)
	for i := range denials {
		group.Go(func() error {
			var denied trigger.HookDenial
			err := task.Run(nil, func() (err error) {
				denied, err = p.DeniedWrites(ctx, repos[i])
				return err
			})
			if failure, ok := errors.AsType[*trigger.LaunchError](err); ok && failure.Permanent {
				return nil // polls and other steps report a repository that can't be read
			}
			denied.Repository = repos[i]
			denials[i] = denied
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	denials = slices.DeleteFunc(denials, func(d trigger.HookDenial) bool { return !d.Issues && !d.Pulls && !d.Locks })
	return denials, k.saveAccess(ctx, denials)
}

func (k *Check) saveAccess(ctx context.Context, denials []trigger.HookDenial) error {
	state, err := accessOf(ctx, k.Store, k.Hook)
	if err != nil {
		return err
	}
	state.Revision++
	state.At = k.Store.Now()
	state.Access = &trigger.HookAccess{Revision: k.Hook.Revision, Denials: denials}
	if err := k.Store.HookStates().Save(ctx, state); !errors.Is(err, tracker.ErrConflict) { // another probe has just ended
		return err
	}
	return nil
}

// accessOf returns a state whose Access is not nil.
func accessOf(ctx context.Context, store trigger.Tables, hook *trigger.Hook) (*trigger.HookState, error) {
	state, err := trigger.HookStateOf(ctx, store, hook.TenantID, trigger.HookAccessID(hook.ID))
	if err == nil {
		state.Access = cmp.Or(state.Access, &trigger.HookAccess{})
	}
	return state, err
}

// Refresh repeats the probe if its result is outdated and a trigger would write. It returns the wait until the next
// call, unless the hook is edited. The hook's poll reports a failing tracker or store.
func (c *Checker) Refresh(ctx context.Context, hook *trigger.Hook) time.Duration {
	k, inspector := c.begin(hook, "")
	prober, ok := inspector.(Prober)
	if !ok || !hasProbe(hook) {
		return allowedFor
	}
	state, err := accessOf(ctx, c.Store, hook)
	if err != nil {
		return writersEvery
	}
	edited := state.Access.Revision != hook.Revision || state.At.Before(hook.UpdatedAt)
	age := c.Store.Now().Sub(state.At)
	if !edited && age < deniedFor {
		return deniedFor - age
	}
	writers, err := writersOf(ctx, c.Store, hook)
	mayBeSolved := edited && len(state.Access.Denials) > 0
	if err != nil || (len(writers) == 0 && !mayBeSolved) {
		return writersEvery
	}
	if edited || age >= allowedFor || describeProblem(state.Access.Denials, writers) != "" {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		k.ProbeWrites(ctx, prober)
	}
	return deniedFor
}

// WriteProblem says which enabled triggers would write what a hook's token may not; "" if there are none.
func WriteProblem(ctx context.Context, store trigger.Tables, hook *trigger.Hook) (string, error) {
	denials, writers, err := readDenials(ctx, store, hook)
	return describeProblem(denials, writers), err
}

// readDenials returns the stored denials, and if there are any, the hook's writers.
func readDenials(ctx context.Context, store trigger.Tables, hook *trigger.Hook) ([]trigger.HookDenial, []writer, error) {
	if !hasProbe(hook) {
		return nil, nil, nil
	}
	state, err := accessOf(ctx, store, hook)
	if err != nil || len(state.Access.Denials) == 0 {
		return nil, nil, err
	}
	writers, err := writersOf(ctx, store, hook)
	return state.Access.Denials, writers, err
}

// addDenials adds the step of a token that can't write. Connecting never fails because of it.
func (k *Check) addDenials(ctx context.Context) error {
	denials, writers, err := readDenials(ctx, k.Store, k.Hook)
	problem := describeProblem(denials, writers)
	beyondLocks := slices.DeleteFunc(denials, func(d trigger.HookDenial) bool { return !d.Issues && !d.Pulls })
	switch {
	case problem != "" && !k.Fix:
		k.Add("permissions", provider.Failed, "The connection can’t write: "+problem, k.writeRemedy(), "")
	case problem != "":
		k.Add("writes", provider.Waits, "Warning: "+problem, k.writeRemedy(), "")
	case len(beyondLocks) > 0:
		k.Add("writes", provider.Waits, "Warning: "+describeDenials(beyondLocks)+". That is enough for a trial, but triggers can’t write there", k.writeRemedy(), "")
	}
	return err
}

func (k *Check) writeRemedy() string {
	switch {
	case !k.Hook.IsGitHub():
		return "The token needs the scope write:issue, and its account needs write access to Issues and Pull Requests. Locking needs an admin of the repository"
	case k.Hook.AppID != 0:
		return "Install the App for the repository, with Issues: write and Pull requests: write"
	}
	return "The token needs Issues: write and Pull requests: write for the repository, or the scope repo, and its account needs write access. " +
		"A fine-grained token also can’t write if its resource owner is not the repository’s owner, while it awaits the organization’s approval, " +
		"or if its account is an outside collaborator"
}

func describeProblem(denials []trigger.HookDenial, writers []writer) string {
	var names []string
	for _, w := range writers {
		if slices.ContainsFunc(denials, w.failsWith) {
			names = append(names, w.name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	needed := slices.DeleteFunc(slices.Clone(denials), func(d trigger.HookDenial) bool {
		return !slices.ContainsFunc(writers, func(w writer) bool { return w.failsWith(d) })
	})
	return describeDenials(needed) + ", so the writes of these triggers will fail: " + listed(names, ", ")
}

func describeDenials(denials []trigger.HookDenial) string {
	var parts []string
	for _, d := range denials {
		what := "lock the conversations"
		switch {
		case d.Issues && d.Pulls:
			what = "change the issues and pull requests"
		case d.Issues:
			what = "change the issues"
		case d.Pulls:
			what = "change the pull requests"
		}
		parts = append(parts, what+" of "+d.Repository)
	}
	return "the token may not " + listed(parts, ", or ")
}

// listed joins the first texts, and counts the rest.
func listed(texts []string, separator string) string {
	if len(texts) <= namedMax {
		return strings.Join(texts, separator)
	}
	return fmt.Sprintf("%s (and %d more)", strings.Join(texts[:namedMax], separator), len(texts)-namedMax)
}
