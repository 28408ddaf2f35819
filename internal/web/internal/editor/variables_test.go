package editor

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// control returns a control of the sentence.
func (b *Builder) control(t *testing.T, name string) Control {
	t.Helper()
	for _, l := range b.Lines() {
		if i := slices.IndexFunc(l.Parts, func(c Control) bool { return c.Name == name }); i >= 0 {
			return l.Parts[i]
		}
	}
	require.FailNow(t, "the sentence has no such control", name)
	return Control{}
}

// variablesFor returns the expressions in the menu of a control.
func (b *Builder) variablesFor(t *testing.T, name string) (expressions []string) {
	t.Helper()
	c := b.control(t, name)
	for _, v := range b.Variables() {
		if !c.Plain && slices.ContainsFunc(c.Scopes(), func(s scope) bool { return slices.Contains(v.Scopes, s) }) {
			expressions = append(expressions, v.Expression)
		}
	}
	return expressions
}

func TestVariablesFitTheirField(t *testing.T) {
	t.Parallel()
	a := newApplication()
	listed := a.declare("Website", []Option{{"1", "To do"}}, []Option{{"bug", "Bug"}})
	open := func(board, event, step string) *Builder {
		b := a.begin()
		b.send(t, "on.board", board, "event", event, "bot", noBot+step)
		return b
	}
	people := []string{"card.author", "card.assignees", "actor.login"}
	for _, step := range []string{"assign", "unassign"} {
		assert.Equal(t, people, open(listed, "created", step).variablesFor(t, "do."+step))
	}
	assert.Equal(t, append(people, "event.command.line"), open(listed, eventCommand, "assign").variablesFor(t, "do.assign"))
	assert.Empty(t, open(listed, "created", "add_labels").variablesFor(t, "do.add_labels"))
	assert.Contains(t, open(listed, "created", "comment").variablesFor(t, "do.comment"), "card.url")
}

func TestMembersRemoveTheLabelThatOperatorsConsume(t *testing.T) {
	t.Parallel()
	a := newApplication()
	site := a.declare("Website", []Option{{"1", "To do"}}, []Option{{"bug", "Bug"}})
	b := a.open(&trigger.SubscriptionSpec{On: onEvents{BoardID: site}, If: trigger.Conditions{LabelsAll: []string{"bug"}}, BotID: "archive"}, false)
	assert.Equal(t, "remove the label", b.control(t, "spend").Options[1].Text)
	b.ByMember = false
	assert.Equal(t, "consume the label", b.control(t, "spend").Options[1].Text)
}
