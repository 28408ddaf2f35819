package rules

import (
	"encoding/json"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func newLocalWorld(t *testing.T) *world {
	t.Helper()
	return newSite(t, boardmem.New(), local).newWorld(t, "home", local)
}

// The first attempt at each of the other thirteen rules gets an error or a warning that names the field. Rule 40
// works only where the tracker has priorities.
func TestUnsupportedRulesAreNotSilentlyWrong(t *testing.T) {
	t.Parallel()
	w := newLocalWorld(t)
	const done = "on: {board: work, to: done}, "
	for number, c := range map[int]struct{ fields, named string }{
		9:  {done + "do: {move: inbox}", "do.move"},
		12: {done + "do: {move: todo, position: top}", "position"},
		14: {done + "do: {checklist: [Test]}", "checklist"},
		17: {done + "do: {email: ann@example.com}", "email"},
		24: {done + "for: 14d, do: {archive: true}", "archive"},
		40: {`when: 'card.priority == "urgent"', for: 24h, do: {comment: Late}`, "priority"},
		41: {done + "for: 3 working days, do: {comment: Late}", "].for"},
		43: {"on: {board: work}, if: {labels_all: [epic]}, wait_for_blockers: true, do: {move: done}", "has no blockers yet"},
		46: {"on: {kinds: [card.priority_changed]}, do: {comment: Critical}", "on.kinds"},
		48: {done + "do: {parent: {move: doing}}", "parent"},
		49: {done + "do: {children: {move: done}}", "children"},
		58: {done + "when: column.cards > 3, do: {comment: Full}", "].when"},
		60: {done + "do: {linked: {add_labels: [ready]}}", "linked"},
	} {
		body, err := json.Marshal(api.ApplyBody{File: "triggers: [{name: rule, " + c.fields + "}]", DryRun: true})
		require.NoError(t, err)
		got := w.client.Send(t, w.admin, http.MethodPost, w.path("apply"), "", string(body))
		require.True(t, got.Status >= 400 || strings.Contains(got.Body, `"warnings"`), "rule %d: %s", number, got.Body)
		require.Contains(t, got.Body, c.named, "rule %d", number)
	}
}

func TestTheManualsParentFinishesAfterItsChildren(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/reference/limits.md")
	require.NoError(t, err)
	_, example, _ := strings.Cut(string(page), "```yaml")
	example, _, _ = strings.Cut(example, "```")
	w := newLocalWorld(t)
	w.save(example)
	parent, first, second := w.open("Parent", "epic"), w.open("First"), w.open("Second")
	w.call(mona, http.MethodPatch, "cards/"+parent.id, object{"blocked_by": []string{first.id, second.id}})
	parent.move(mona, "doing")
	first.close(ann)
	parent.is("doing +epic")
	second.close(ann)
	parent.becomes("done +epic")
}

func TestW13_SlackMessagesHaveALimitOnlyIfItIsSet(t *testing.T) {
	t.Parallel()
	w := newLocalWorld(t)
	const file = `
bots:
  - {name: slack, kind: slack, url: "https://example.com/services/${secret}", secret: {env: SECRET}}
triggers:
  - name: tell
    on: {board: work, kinds: [card.commented]}
    bot: slack`
	w.save(file)
	c := w.open("Crash")
	for range 7 {
		c.comment(ann, "Again").request()
	}
	w.save(file + "\n    max_per_card: 5")
	w.send(w.admin, http.MethodPost, w.path("cards/"+c.id+"/comments"), object{"body": "Once more"}, &object{})
	wait.Until(t, "the eighth row", func() bool {
		rows := w.rows()
		return len(rows) == 8 && !rows[7].State.Live()
	})
	require.Equal(t, trigger.ReasonCardLimit, w.rows()[7].Reason)
}
