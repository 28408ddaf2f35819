package lint_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSavingCorrectsGuessesFromOtherProducts(t *testing.T) {
	t.Parallel()
	refs := setUp(t, "local")
	refs.Bots["agent"].BotSpec = trigger.BotSpec{Kind: trigger.BotSlack}
	const unlabeled = "on: {kinds: [card.unlabeled]}, bot: agent, "
	for _, c := range []struct{ spec, want string }{
		{whenDaily + `digest: true, bot: agent, when: 'size(card.assignees) == 0', args: {text: Unassigned}`, ""},
		{whenDaily + `do: {create: {title: Planning}}, when: 'card.title != ""'`, "create the same card for each"},
		{whenDaily + `do: {create: {title: "Check ${card.name}"}}`, ""},
		{whenDaily + `bot: agent, args: {text: Standup}`, "send the same message for each"},
		{whenDaily + `bot: agent, args: {text: "See ${event.card}"}`, ""},
		{whenDaily + `bot: agent`, ""},
		{whenDaily + `bot: agent, when: 'card.due == "today"'`, `card.due never matches "today"`},
		{whenDaily + `bot: agent, when: 'card.due == "2027-03-31"'`, ""},
		{whenCreated + `bot: agent, args: {message: Hello}`, "args.message: is not sent"},
		{whenCreated + `bot: agent, args: {text: "{{ card.title }}"}`, "stays as it is"},
		{whenCreated + `do: {comment: "Thanks, {{issue.reporter}}"}`, "stays as it is"},
		{whenCreated + `do: {comment: "Set {{ .Values.image }}", add_labels: [me]}`, ""},
		{whenCreated + `do: {assign: ["@me"]}`, "${actor.login}"},
		{unlabeled + `if: {labels_all: [blocked]}`, `"blocked" in event.removed`},
		{unlabeled + `if: {labels_none: [blocked]}`, ""},
		{unlabeled + `if: {labels_all: [bug]}, when: '"blocked" in event.removed'`, ""},
		{`on: {kinds: [card.unassigned]}, bot: agent, if: {assignees: [ana]}`, `"ana" in event.removed`},
		{`on: {kinds: [card.assigned]}, bot: agent, if: {assignees: [ana, bo]}`, ""},
		{`on: {kinds: [card.assigned]}, bot: agent, if: {assignees: [ana]}, when: '"ana" in event.added'`, ""},
	} {
		got := strings.Join(objections(refs, specOfYAML(t, c.spec)), "\n")
		assert.Contains(t, got, c.want, c.spec)
		assert.Equal(t, c.want == "", got == "", "%s: %s", c.spec, got)
	}
}
