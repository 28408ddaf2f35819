package config

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkNewIssues returns what is wrong with create.issue and create.repository. It replaces a repository's URL
// by its name.
func (r *References) checkNewIssues(s *trigger.Subscription) (found []tracker.FieldError) {
	for path, a := range s.Actions() {
		if a.Create == nil {
			continue
		}
		if fault := r.checkNewIssue(s, a.Create); fault != nil {
			found = append(found, tracker.FieldError{Field: path + "." + fault.Field, Want: fault.Want})
		}
	}
	return found
}

func (r *References) checkNewIssue(s *trigger.Subscription, c *trigger.NewCard) *tracker.FieldError {
	c.Repository = strings.TrimSpace(c.Repository)
	switch {
	case !c.Issue && c.Repository != "":
		return &tracker.FieldError{Field: "create.repository", Want: "needs issue: true, because a local card has no repository"}
	case !c.Issue:
		return nil
	case !s.Type().Allows(ruletype.NewIssue):
		return &tracker.FieldError{Field: "create.issue", Want: "is allowed only with on.schedule and without on.board, so that a new issue never opens another one"}
	}
	trackers, known := r.tenant().TrackersOf(c.BoardID)
	if !known || r.Board(c.BoardID) == nil { // checkActions or Set reports a missing board
		return nil
	}
	var hooks []trigger.Hook
	for _, t := range trackers {
		hooks = append(hooks, *t.Hook)
	}
	if slices.ContainsFunc(hooks, func(h trigger.Hook) bool { return h.IsOn(c.Repository) }) {
		if a, err := address.Parse(c.Repository); err == nil && a.Name != "" {
			c.Repository = a.Repository()
		}
	}
	hook, _, fault := c.IssueTarget(hooks, c.BoardID)
	if fault == nil && c.Due != "" && (&tracker.External{Provider: hook.Provider}).OwnsDue() {
		return &tracker.FieldError{Field: "create.due", Want: "can't be set for an issue on this tracker, where the card's date follows the issue"}
	}
	if fault != nil || hook.StatusLabels == "" {
		return fault
	}
	isStatus := func(label string) bool {
		return strings.HasPrefix(tracker.Fold(label), tracker.Fold(hook.StatusLabels)+"/")
	}
	if slices.ContainsFunc(c.Labels, isStatus) {
		return &tracker.FieldError{Field: "create.labels", Want: "has a label that stands for a column: use create.column instead"}
	}
	return nil
}
