package api

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Dangling is a reference to something that was deleted. It stays until a user edits the
// object that has it.
type Dangling struct {
	Kind  string `json:"kind" enum:"subscription,projection,hook"`
	Name  string `json:"name"`
	Field string `json:"field" doc:"the field with the reference"`
}

// Deleted is the response to the deletion of something that others may refer to.
type Deleted struct {
	Dangling []Dangling `json:"dangling" doc:"references that the deletion broke"`
	Notes    []string   `json:"notes,omitempty" doc:"what the deletion does to unfinished launches"`
}

// links has what a tenant's resources can refer to, and everything that refers to it.
type links struct {
	refs          *config.References
	hooks         []trigger.Hook
	subscriptions []trigger.Subscription
}

// links reads a tenant's links. Their number is limited.
func (a *API) links(ctx context.Context, tenantID string) (*links, error) {
	refs, err := config.ReadReferences(ctx, a.Store, tenantID)
	if err != nil {
		return nil, err
	}
	l := &links{refs: refs}
	if l.hooks, err = a.Store.Hooks().List(ctx, tenantID); err != nil {
		return nil, err
	}
	l.subscriptions, err = a.Store.Subscriptions().List(ctx, tenantID)
	return l, err
}

// dangling returns all dangling references, those of hooks first.
func (l *links) dangling() []Dangling {
	return append(append(danglingOf(l.refs, &config.Hooks, l.hooks), danglingOf(l.refs, &config.Subscriptions, l.subscriptions)...),
		danglingOf(l.refs, &config.Projections, l.refs.Projections)...)
}

func danglingOf[T any](refs *config.References, kind *config.Kind[T], list []T) []Dangling {
	out := []Dangling{}
	for i := range list {
		for _, field := range config.Dangling(refs, kind, &list[i]) {
			out = append(out, Dangling{kind.Name, tracker.NameOf(trigger.KeyOf(&list[i]).ID), field})
		}
	}
	return out
}

// danglingAfter applies a change to l and returns the references that it breaks.
func (l *links) danglingAfter(change func(*links)) []Dangling {
	before := l.dangling()
	change(l)
	return slices.DeleteFunc(l.dangling(), func(d Dangling) bool { return slices.Contains(before, d) })
}
