package web

import (
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// separateFields are the fields of a trigger that mean the same with any rule.
var separateFields = []string{"title", "disabled", "max_per_card", "max_per_minute", "rank", "approve"}

const wholeRuleNote = "You have both changed the rule. Its event, conditions and actions count as one field, " +
	"because a mix of the two versions could do what neither of you wants."

// triggerPart keeps the rule in one piece: one person's condition with another's action is a rule that nobody wrote.
func triggerPart(field string, _ trigger.SubscriptionSpec) string {
	if slices.Contains(separateFields, field) {
		return field
	}
	return "rule"
}

// triggerUpdate saves the editor's version of a stored trigger. kept is that of edit.save.
func (c *call) triggerUpdate(b *editor.Builder) (saved api.Subscription, kept string, err error) {
	name := c.PathValue("name")
	path := c.path("subscriptions", name)
	change := edit[trigger.SubscriptionSpec]{
		mine: b.Spec,
		part: triggerPart,
		read: func() (trigger.SubscriptionSpec, string, error) {
			var stored api.Subscription
			etag, err := c.api.Get(c.Context(), path, nil, &stored)
			return stored.SubscriptionSpec, etag, err
		},
		write: func(spec trigger.SubscriptionSpec, etag string) error {
			body := api.Subscription{SubscriptionSpec: spec}
			body.Name = name
			_, err := c.api.Do(c.Context(), client.Request{Method: http.MethodPut, Path: path, Body: body, IfMatch: etag}, &saved)
			return err
		},
		describe: func(conflict *editConflict, stored trigger.SubscriptionSpec) {
			conflict.Now = b.Rule(&stored).Sentence().String()
			isInRule := func(change theirChange) bool {
				return change.Mine != "" && !slices.Contains(separateFields, change.Field)
			}
			if slices.ContainsFunc(conflict.Changes, isInRule) {
				conflict.Notes = []string{wholeRuleNote}
			}
			if c.isMember() { // the sentence has names where those fields have ids
				conflict.Changes = slices.DeleteFunc(conflict.Changes, func(change theirChange) bool { return hasIDs(change.Field) })
			}
		},
	}
	if c.isMember() {
		change.states = map[string]string{"Disabled: yes": "switched off", "Disabled: no": "switched on"}
	}
	kept, err = change.save(c)
	return saved, kept, err
}

// hasIDs reports whether a field of a trigger may have the ids of boards, columns, labels, people or bots.
func hasIDs(field string) bool {
	root, _, _ := strings.Cut(field, ".")
	isProse := strings.HasSuffix(field, ".comment") || strings.HasSuffix(field, ".title") || strings.HasSuffix(field, ".body")
	return !isProse && slices.Contains([]string{"on", "if", "when", "bot", "do", "then", "consume", "to_column"}, root)
}

// triggerOrDraft is trigger. If the form of a deleted trigger was sent, it shows that form as a new trigger's.
func (p *Pages) triggerOrDraft(c *call) (*page, error) {
	pg, err := p.trigger(c)
	if !c.PostForm.Has("base") || !isStatus(err, http.StatusNotFound) {
		return pg, err
	}
	c.PostForm.Set("name", c.PathValue("name"))
	c.SetPathValue("name", "")
	c.form = form{Values: c.PostForm, Problem: "Nothing was saved, because this trigger was deleted in the meantime. Your version is below. Save it to create the trigger again."}
	return p.trigger(c)
}
