package web

import (
	"cmp"
	"net/http"
	"net/url"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// overdueField is the hidden input with the question about overdue timers that the visitor has seen.
const overdueField = "overdue"

// askAboutOverdue returns a question as an error if a save makes timers due, unless the visitor has seen that question.
func (c *call) askAboutOverdue(overdue int) error {
	question := wording.Sentence(wording.Overdue(overdue))
	if overdue == 0 || c.PostForm.Get(overdueField) == question {
		return nil
	}
	c.PostForm.Set(overdueField, question)
	return &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Fields: []client.Field{{Field: overdueField, Message: question}}}
}

// askBeforeSaving is askAboutOverdue for the editor's trigger.
func (c *call) askBeforeSaving(s *trigger.SubscriptionSpec) error {
	if !s.Timed() || s.Disabled {
		return nil
	}
	// If the dry run fails, the save reports what is wrong, or else how many timers it has made due.
	dry, _ := c.dryRun(cmp.Or(c.PathValue("name"), "draft"), s, url.Values{"last": {"1"}, "quick": {"true"}})
	return c.askAboutOverdue(dry.Overdue)
}
