package gitea

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Write implements provider.Writer.
func (c *client) Write(ctx context.Context, x *tracker.External, w provider.Write) (provider.Written, error) {
	if err := c.checkNotArchived(ctx, x.Repo); err != nil {
		return provider.Written{}, err
	}
	switch {
	case w.Field == provider.WriteState:
		return c.setState(ctx, x, w.Value)
	case w.Field == provider.WriteLock:
		return c.setLock(ctx, x, w)
	case w.Field == provider.WriteAssignee:
		return c.shortening().assign(ctx, x, w)
	case w.Field == provider.WriteStatus && c.Hook.StatusLabels == "":
		return provider.Written{}, rejected("connection %s has no status_labels", c.Hook.Name())
	}
	s, err := c.statuses(ctx)
	if err != nil {
		return provider.Written{}, err
	}
	if w.Field == provider.WriteStatus {
		return c.setStatus(ctx, x, s, w.Value)
	}
	return c.setLabel(ctx, x, s, w)
}

// setLabel adds or removes a label that stands for no status.
func (c *client) setLabel(ctx context.Context, x *tracker.External, s *statuses, w provider.Write) (provider.Written, error) {
	meant := func(l label) bool { return tracker.Fold(l.Name) == tracker.Fold(w.Value) && !s.isStatus(l) }
	if w.Off {
		return c.removeLabels(ctx, x, meant)
	}
	l, err := c.plainLabel(ctx, x.Repo, s, w.Value)
	if err != nil {
		return provider.Written{}, err
	}
	var before issue
	if l.Exclusive {
		if err := c.shortening().get(ctx, issuePath(x), &before); err != nil {
			return provider.Written{}, err
		}
	}
	out, have, err := c.addLabel(ctx, x, l)
	for _, o := range before.Labels {
		if o.Exclusive && !s.isStatus(o) && !slices.Contains(have, o) {
			out.Replaced = append(out.Replaced, o.named())
		}
	}
	return out, err
}

// setStatus leaves an issue with the label of one status, or of none if id is empty.
func (c *client) setStatus(ctx context.Context, x *tracker.External, s *statuses, id string) (provider.Written, error) {
	if id == "" {
		return c.removeLabels(ctx, x, s.isStatus)
	}
	l, err := c.statusLabel(ctx, x.Repo, s, id)
	if err != nil {
		return provider.Written{}, err
	}
	out, have, err := c.addLabel(ctx, x, l)
	other := func(o label) bool { return s.isStatus(o) && o.ID != l.ID }
	if err == nil && slices.ContainsFunc(have, other) { // in another spelling of the scope
		_, err = c.removeLabels(ctx, x, other)
	}
	return out, err
}

// plainLabel returns the label with a name that stands for no status, and creates it if it is missing.
func (c *client) plainLabel(ctx context.Context, repo string, s *statuses, name string) (label, error) {
	meant := func(l label) bool { return tracker.Fold(l.Name) == tracker.Fold(name) && !s.isStatus(l) }
	return c.ensureLabel(ctx, repo, meant, func(ctx context.Context, _ []label) (label, error) {
		if scope, _ := s.split(name); scope != "" {
			return label{}, rejected("labels in the scope %s stand for columns: move the card instead", c.Hook.StatusLabels)
		}
		return c.createLabel(ctx, repo, name, false)
	})
}

// statusLabel returns the label of a status, and creates it if it is missing.
func (c *client) statusLabel(ctx context.Context, repo string, s *statuses, id string) (label, error) {
	meant := func(l label) bool { return s.of(l).ID == id }
	return c.ensureLabel(ctx, repo, meant, func(ctx context.Context, existing []label) (label, error) {
		name := cmp.Or(s.find(id), &trigger.HookStatus{Name: id}).Name
		return c.createLabel(ctx, repo, s.newLabel(existing, name), true)
	})
}

// addLabel also returns all labels that the issue has then.
func (c *client) addLabel(ctx context.Context, x *tracker.External, l label) (_ provider.Written, have []label, _ error) {
	resp, err := c.call(ctx, http.MethodPost, issuePath(x)+"/labels", map[string][]int64{"labels": {l.ID}}, &have)
	return provider.Written{At: resp.At, Added: l.named()}, have, err
}

func (c *client) createLabel(ctx context.Context, repo, name string, exclusive bool) (l label, err error) {
	_, err = c.call(ctx, http.MethodPost, "/repos/"+repo+"/labels", map[string]any{"name": name, "color": "#d0d7de", "exclusive": exclusive}, &l)
	return l, err
}

func (c *client) removeLabels(ctx context.Context, x *tracker.External, meant func(label) bool) (provider.Written, error) {
	var i issue
	resp, err := c.shortening().call(ctx, http.MethodGet, issuePath(x), nil, &i)
	for _, l := range i.Labels {
		if err == nil && meant(l) {
			resp, err = c.call(ctx, http.MethodDelete, issuePath(x)+"/labels/"+decimal(l.ID), nil, nil)
		}
	}
	return provider.Written{At: resp.At}, err
}

func (c *client) checkAssignable(ctx context.Context, repo, login string) error {
	logins, err := c.assignees(ctx, repo)
	if err == nil && !tracker.ContainsFold(logins, login) {
		return rejected("%s can't be assigned in %s on %s", login, repo, c.Hook.Title())
	}
	return err
}

// assign replaces the list of assignees, which is all that the API offers. The login is checked first,
// because the server removes the other assignees before it rejects an unknown one.
func (c *client) assign(ctx context.Context, x *tracker.External, w provider.Write) (provider.Written, error) {
	if !w.Off {
		if err := c.checkAssignable(ctx, x.Repo, w.Value); err != nil {
			return provider.Written{}, err
		}
	}
	var i issue
	resp, err := c.call(ctx, http.MethodGet, issuePath(x), nil, &i)
	if err != nil {
		return provider.Written{}, err
	}
	meant := func(u user) bool { return strings.EqualFold(u.Login, w.Value) }
	if slices.ContainsFunc(i.Assignees, meant) == w.Off {
		logins := loginsOf(slices.DeleteFunc(i.Assignees, meant))
		if !w.Off {
			logins = append(logins, w.Value)
		}
		i = issue{}
		resp, err = c.call(ctx, http.MethodPatch, issuePath(x), map[string][]string{"assignees": logins}, &i)
	}
	out := provider.Written{At: resp.At}
	at := slices.IndexFunc(i.Assignees, meant)
	if err == nil && (at >= 0) == w.Off {
		err = c.whyAssigneesUnchanged(ctx, x)
	}
	if at >= 0 {
		out.Added = i.Assignees[at].named()
	}
	return out, err
}

// whyAssigneesUnchanged returns the error for a successful response that lacks the change. An author without write
// access gets one, and so does a request during which the issue is deleted.
func (c *client) whyAssigneesUnchanged(ctx context.Context, x *tracker.External) error {
	if err := c.get(ctx, issuePath(x), &issue{}); err != nil {
		return err
	}
	return rejected("the token may not change assignees in %s on %s", x.Repo, c.Hook.Title())
}

// CreateComment implements provider.Writer.
func (c *client) CreateComment(ctx context.Context, x *tracker.External, p provider.Post) (string, error) {
	var e entry
	if _, err := c.call(ctx, http.MethodPost, issuePath(x)+"/comments", map[string]string{"body": p.Text}, &e); err != nil {
		return "", err
	}
	return decimal(e.ID), nil
}

// EditComment implements provider.Writer.
func (c *client) EditComment(ctx context.Context, x *tracker.External, id string, p provider.Post) error {
	_, err := c.call(ctx, http.MethodPatch, "/repos/"+x.Repo+"/issues/comments/"+id, map[string]string{"body": p.Text}, nil)
	return err
}

// FindComment implements provider.Writer.
func (c *client) FindComment(ctx context.Context, x *tracker.External, p provider.Post, since time.Time) (string, error) {
	var comments []entry
	err := c.get(ctx, issuePath(x)+"/comments?"+sinceParam(since), &comments)
	for _, e := range comments {
		if strings.HasSuffix(strings.TrimSpace(e.Body), provider.Marker(p.Key)) {
			return decimal(e.ID), nil
		}
	}
	return "", err
}
