package linear

import (
	"context"
	"crypto/sha256"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Write implements provider.Writer. Ids are resolved in the team that has the issue now.
func (c *client) Write(ctx context.Context, x *tracker.External, w provider.Write) (out provider.Written, _ error) {
	r, err := c.call(ctx, queryTarget, vars{"issue": x.ID})
	if err != nil {
		return out, err
	}
	if len(r.Issues.Nodes) == 0 {
		return out, rejected(http.StatusNotFound, "Linear does not show %s to this token", x.Key)
	}
	i := &r.Issues.Nodes[0]
	var change vars
	switch w.Field {
	case provider.WriteLabel:
		change, out, err = c.changeLabel(ctx, i, w)
	case provider.WriteAssignee:
		change, out.Added, err = c.changeAssignee(ctx, i, w)
		if change != nil && !w.Off && i.Assignee.ID != "" {
			out.Replaced = []provider.Named{i.Assignee.named()}
		}
	default:
		change, err = c.changeState(i, w)
	}
	if out.At = i.UpdatedAt; change == nil || err != nil {
		return out, err
	}
	change["issue"] = i.ID
	r, err = c.call(ctx, updateIssue, change)
	out.At = r.IssueUpdate.Issue.UpdatedAt
	return out, err
}

// changeState, changeLabel and changeAssignee return the variables for updateIssue; nil if the issue
// needs no change.
func (c *client) changeState(i *issue, w provider.Write) (vars, error) {
	fits := func(s state) bool { return s.status(c.Hook).ID == w.Value }
	done := fits(i.State)
	if w.Field == provider.WriteState { // Linear has no state besides the status
		closed := w.Value == "closed"
		fits = func(s state) bool { return closed && s.Type == "completed" || !closed && s.Type == "unstarted" }
		done = slices.Contains(closedTypes, i.State.Type) == closed
	}
	states := i.Team.States.Nodes
	slices.SortFunc(states, state.compare)
	switch n := slices.IndexFunc(states, fits); {
	case done:
		return nil, nil
	case n < 0:
		return nil, rejected(0, "the team %s has no status for the card's column: add one with the column's name in Linear", i.Team.Key)
	default:
		return vars{"state": states[n].ID}, nil
	}
}

// changeLabel replaces a label of the same group, because an issue can have only one.
func (c *client) changeLabel(ctx context.Context, i *issue, w provider.Write) (_ vars, out provider.Written, _ error) {
	var ids []string // labels in different groups can have the same name
	for _, l := range i.Labels.Nodes {
		if tracker.Fold(l.Name) == tracker.Fold(w.Value) {
			out.Added = l.Named
			ids = append(ids, l.ID)
		}
	}
	switch {
	case w.Off && ids != nil:
		return vars{"remove": ids}, provider.Written{}, nil
	case w.Off || ids != nil:
		return nil, out, nil
	}
	added, err := c.ensureLabel(ctx, i.Team.ID, w.Value)
	out.Added = added.Named
	change := vars{"add": []string{added.ID}}
	for _, l := range i.Labels.Nodes {
		if l.Parent.ID != "" && l.Parent == added.Parent {
			out.Replaced = append(out.Replaced, l.Named)
			ids = append(ids, l.ID)
			change["remove"] = ids
		}
	}
	return change, out, err
}

// ensureLabel returns a team's label, and creates it if it is missing.
func (c *client) ensureLabel(ctx context.Context, teamID, name string) (label, error) {
	v := vars{"name": name, "team": teamID}
	r, err := c.call(ctx, queryLabel, v)
	if err == nil && len(r.IssueLabels.Nodes) == 0 {
		created, refused := c.call(ctx, createLabel, v)
		if !hasStatus(refused, http.StatusBadRequest) {
			return created.IssueLabelCreate.IssueLabel, refused
		}
		// Linear rejects a duplicate, so another write may have been faster.
		if r, err = c.call(ctx, queryLabel, v); err == nil && len(r.IssueLabels.Nodes) == 0 {
			err = refused
		}
	}
	if err != nil {
		return label{}, err
	}
	return r.IssueLabels.Nodes[0], nil
}

// changeAssignee replaces the assignee, because an issue has only one.
func (c *client) changeAssignee(ctx context.Context, i *issue, w provider.Write) (_ vars, added provider.Named, _ error) {
	has := strings.EqualFold(i.Assignee.login(), w.Value)
	switch {
	case w.Off && has:
		return vars{"assignee": nil}, added, nil
	case w.Off:
		return nil, added, nil
	case has:
		return nil, i.Assignee.named(), nil
	}
	r, err := c.call(ctx, queryUser, vars{"login": w.Value})
	if err != nil {
		return nil, added, err
	}
	if len(r.Users.Nodes) == 0 {
		return nil, added, rejected(0, "%s can't be assigned: nobody has that user name in Linear", w.Value)
	}
	added = r.Users.Nodes[0].named()
	return vars{"assignee": added.ID}, added, nil
}

// commentID returns the id of triggerd's comment: a version 4 UUID that ends with a checksum of its
// beginning. It replaces the marker, because Linear converts Markdown to rich text, which has no hidden part.
func (c *client) commentID(x *tracker.External, p provider.Post) string {
	return withChecksum(uuid.NewHash(sha256.New(), provider.CardNamespace, []byte(c.Hook.TenantID+"/"+x.ID+"/"+p.Key), 4)).String()
}

func withChecksum(id uuid.UUID) uuid.UUID {
	const start = 11
	sum := sha256.Sum256(append([]byte("triggerd"), id[:start]...))
	copy(id[start:], sum[:])
	return id
}

func isOwnComment(id string) bool {
	parsed, err := uuid.Parse(id)
	return err == nil && parsed == withChecksum(parsed)
}

func textOf(p provider.Post) string {
	return strings.TrimSpace(strings.TrimSuffix(p.Text, provider.Marker(p.Key)))
}

// CreateComment implements provider.Writer.
func (c *client) CreateComment(ctx context.Context, x *tracker.External, p provider.Post) (string, error) {
	id := c.commentID(x, p)
	body, err := c.withMentions(ctx, textOf(p))
	if err != nil {
		return "", err
	}
	_, err = c.call(ctx, createComment, vars{"id": id, "issue": x.ID, "body": body})
	if hasStatus(err, http.StatusBadRequest) { // perhaps an earlier request has used the id
		if found, findErr := c.findComment(ctx, id); found != "" || findErr != nil {
			return found, findErr
		}
	}
	if err != nil {
		return "", err
	}
	return id, nil
}

// EditComment implements provider.Writer.
func (c *client) EditComment(ctx context.Context, _ *tracker.External, id string, p provider.Post) error {
	body, err := c.withMentions(ctx, textOf(p))
	if err != nil {
		return err
	}
	_, err = c.call(ctx, updateComment, vars{"id": id, "body": body})
	if !hasStatus(err, http.StatusBadRequest) {
		return err
	}
	switch found, findErr := c.findComment(ctx, id); {
	case findErr != nil:
		return findErr
	case found == "":
		return rejected(http.StatusNotFound, "the comment was deleted in Linear")
	}
	return err
}

// FindComment implements provider.Writer.
func (c *client) FindComment(ctx context.Context, x *tracker.External, p provider.Post, _ time.Time) (string, error) {
	return c.findComment(ctx, c.commentID(x, p))
}

func (c *client) findComment(ctx context.Context, id string) (string, error) {
	r, err := c.call(ctx, queryComment, vars{"id": id})
	if len(r.Comments.Nodes) == 0 {
		return "", err
	}
	return id, nil
}
