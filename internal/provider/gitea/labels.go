package gitea

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// statuses says which labels stand for which statuses. The id of a status is its first name, folded, so
// that repositories share their columns. A label that is renamed keeps its status.
type statuses struct {
	// scope is the hook's status_labels. The other fields are as in trigger.HookFollow, and may be empty.
	scope   string
	known   []trigger.HookStatus
	byLabel map[string]string
}

// split returns the parts of a label's name. Both are empty if it is not in the scope.
func (s *statuses) split(labelName string) (scope, name string) {
	at := strings.LastIndex(labelName, "/")
	if at <= 0 || tracker.Fold(labelName[:at]) != tracker.Fold(s.scope) {
		return "", ""
	}
	return labelName[:at], strings.TrimSpace(labelName[at+1:])
}

// of returns the status that a label stands for, or the zero value.
func (s *statuses) of(l label) provider.Named {
	_, name := s.split(l.Name)
	if !l.Exclusive || name == "" {
		return provider.Named{}
	}
	return provider.Named{ID: cmp.Or(s.byLabel[decimal(l.ID)], s.idFor(name)), Name: name}
}

// isStatus reports whether a label stands for a status.
func (s *statuses) isStatus(l label) bool { return s.of(l).ID != "" }

// standsFor reports whether a label's status has the name of a column, or first had it.
func (s *statuses) standsFor(l label, column string) bool {
	id := s.of(l).ID
	return id == s.idFor(column) || id == tracker.Fold(column)
}

// idFor returns the id of the status with a name.
func (s *statuses) idFor(name string) string {
	id := tracker.Fold(name)
	if at := slices.IndexFunc(s.known, func(k trigger.HookStatus) bool { return tracker.Fold(k.Name) == id }); at >= 0 {
		return s.known[at].ID
	}
	for s.find(id) != nil { // it is that of a renamed status
		id += "/"
	}
	return id
}

// find returns the known status with an id, or nil.
func (s *statuses) find(id string) *trigger.HookStatus {
	if at := slices.IndexFunc(s.known, func(k trigger.HookStatus) bool { return k.ID == id }); at >= 0 {
		return &s.known[at]
	}
	return nil
}

// spellings returns how the status labels among labels spell the scope. To the server, each is another scope.
func (s *statuses) spellings(labels []label) (all []string) {
	for _, l := range labels {
		if scope, _ := s.split(l.Name); s.isStatus(l) && !slices.Contains(all, scope) {
			all = append(all, scope)
		}
	}
	return all
}

// newLabel returns the name of a new label for a status, in the scope of the existing ones.
func (s *statuses) newLabel(existing []label, name string) string {
	return append(s.spellings(existing), s.scope)[0] + "/" + name
}

// statuses returns what polls have stored about the hook's status labels.
func (c *client) statuses(ctx context.Context) (*statuses, error) {
	if c.stored != nil {
		return c.stored, nil
	}
	follow, err := c.Follow(ctx)
	if err != nil {
		return nil, err
	}
	c.stored = &statuses{scope: c.Hook.StatusLabels, known: slices.Clone(follow.Statuses), byLabel: follow.StatusLabels}
	return c.stored, nil
}

// labels returns the labels of a repository, and then those of its organization.
func (c *client) labels(ctx context.Context, repo string) ([]label, error) {
	own, err := list[label](ctx, c, "/repos/"+repo+"/labels")
	if err != nil {
		return nil, err
	}
	owner, _, _ := strings.Cut(repo, "/")
	shared, err := list[label](ctx, c, "/orgs/"+owner+"/labels")
	if hasStatus(err, http.StatusNotFound, http.StatusForbidden) { // a person's repository, or a missing scope
		err = nil
	}
	return append(own, shared...), err
}

// Statuses implements provider.Client. Labels have no order, so statuses are in the order of their creation.
func (c *client) Statuses(ctx context.Context) (all []provider.Status, _ error) {
	if c.Hook.StatusLabels == "" {
		return nil, nil
	}
	s, err := c.statuses(ctx)
	if err != nil {
		return nil, err
	}
	var labels []label
	for _, repo := range c.Hook.Repositories {
		some, err := c.labels(ctx, repo)
		if err != nil {
			return nil, err
		}
		slices.SortFunc(some, func(a, b label) int { return cmp.Compare(a.ID, b.ID) })
		labels = append(labels, slices.DeleteFunc(some, func(l label) bool { return !s.isStatus(l) })...)
	}
	for _, l := range slices.Backward(labels) { // renames first, because a new label may have an old name
		if known := s.find(s.byLabel[decimal(l.ID)]); known != nil {
			known.Name = s.of(l).Name
		}
	}
	byLabel := make(map[string]string)
	for _, l := range labels {
		status := s.of(l)
		byLabel[decimal(l.ID)] = status.ID
		if !slices.ContainsFunc(all, func(o provider.Status) bool { return o.ID == status.ID }) {
			all = append(all, provider.Status{Named: status})
		}
	}
	s.byLabel = byLabel
	return all, nil
}

// StatusLabels implements provider.LabelMapper.
func (c *client) StatusLabels() map[string]string {
	if c.stored == nil {
		return nil
	}
	return c.stored.byLabel
}
