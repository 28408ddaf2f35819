package web

import (
	"fmt"
	"html"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// codes returns the values of a type's constants from the source, so that a new one is tested too.
func codes[T ~string](t *testing.T, dir, typeName string) (values []T) {
	t.Helper()
	files, err := filepath.Glob(dir + "/*.go")
	require.NoError(t, err)
	constant := regexp.MustCompile(`(?m)^\s*(?:const )?\w+ +` + typeName + ` += "(\w+)"`)
	for _, name := range files {
		source, err := os.ReadFile(name)
		require.NoError(t, err)
		for _, found := range constant.FindAllSubmatch(source, -1) {
			values = append(values, T(found[1]))
		}
	}
	require.Greater(t, len(values), 5, typeName)
	return values
}

var (
	// notSentences matches the technical details of a run, commands to copy, and markup.
	notSentences = regexp.MustCompile(`(?s)<details class="raw">.*?</details>|<code[^>]*>triggerd bots run.*?</code>|<[^>]*>`)
	// forMachines matches a timestamp, a field's name or path, a kind of event, a placeholder and ids.
	forMachines = regexp.MustCompile(`\d{4}-\d\d-\d\dT|\b[a-z]+_[a-z_]+\b|\b(on|if|do|then|args|card|run|effect|github)\.[a-z]+|\{\w+\}|[\s(]\d+[/|][a-z]+|0000\d|the-id`)
)

func checkPlain(t *testing.T, where, page string) {
	t.Helper()
	assert.Empty(t, forMachines.FindAllString(html.UnescapeString(notSentences.ReplaceAllString(page, " ")), -1), where)
}

// everyRow returns a change of a row for each state, reason and outcome, and for the variants of a state.
func everyRow(t *testing.T, later time.Time) map[string]func(*trigger.Effect) {
	t.Helper()
	const dir = "../../pkg/trigger"
	deferral := func(failsAt time.Time) func(*trigger.Effect) {
		return func(e *trigger.Effect) {
			e.Errors = nil
			e.Run = &trigger.Run{Text: "Usage limit", Deferral: &trigger.Deferral{Since: e.CreatedAt, Until: later, FailsAt: failsAt}}
		}
	}
	rows := map[string]func(*trigger.Effect){
		"deferred": deferral(time.Time{}),
		"expiring": deferral(later),
		"rerunning": func(e *trigger.Effect) {
			e.Errors = nil
			e.Retries = 1
		},
		"taken back": func(e *trigger.Effect) {
			e.State = trigger.StateRunning
			e.Left = &trigger.Departure{Stops: true}
		},
	}
	for _, state := range codes[trigger.State](t, dir, "State") {
		rows["state "+string(state)] = func(e *trigger.Effect) { e.State = state }
	}
	for _, outcome := range codes[trigger.Outcome](t, dir, "Outcome") {
		rows["outcome "+string(outcome)] = func(e *trigger.Effect) {
			e.State = trigger.StateDone
			e.Outcome = outcome
			e.Run = nil
		}
	}
	for _, reason := range codes[trigger.Reason](t, dir, "Reason") {
		rows["reason "+string(reason)] = func(e *trigger.Effect) {
			e.State = trigger.StateHeld
			e.Reason = reason
			switch wording.Of(e).Status {
			case wording.Failed:
				e.State = trigger.StateFailed
			case wording.Waiting:
				e.State = trigger.StateWaiting
			}
		}
	}
	return rows
}

func TestNoPageSpeaksToMachines(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	token := s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"finish","bot":"implementer","on":{"board":"issues","kinds":["pull_request.merged"]}}`, nil)
	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"nudge","bot":"implementer","for":"3d","on":{"board":"issues"},"if":{"columns":["done"]}}`, nil)
	v := s.as(t, trigger.RoleEditor)
	check := func(name, path string) {
		page := v.get(t, "/w/acme/"+path)
		require.Equal(t, http.StatusOK, page.Status, name+": "+path)
		checkPlain(t, name+": "+path, page.Body)
	}
	check("a new card", "cards/"+s.cardIn(t, token, "One", "todo"))

	later := s.Mem.Now().Add(3 * time.Hour)
	seq := int64(100)
	for name, change := range everyRow(t, later) {
		seq++
		s.effect(t, seq, trigger.StatePending, func(e *trigger.Effect) {
			e.Event.BoardID = "issues"
			e.NotBefore = later
			e.RunID = "the-id"
			e.Worker = "the-id"
			e.Behind = trigger.EffectID(trigger.EventID("acme", 1), "greet")
			e.Errors = []trigger.AttemptError{{At: e.CreatedAt, Message: "rate limited until " + wording.Time(later)}}
			e.Run = &trigger.Run{Text: "Working"}
			change(e)
		})
		check(name, fmt.Sprint("cards/card-", seq))
		check(name, fmt.Sprintf("runs/%d,greet", seq))
	}
	for _, path := range []string{"boards/issues", "attention", "attention?replay=chosen", "runs?all=1", "runs?state=waiting", "overview", "bots", "bots/implementer"} {
		check("all rows", path)
	}
}

func TestNoWaitSpeaksToMachines(t *testing.T) {
	t.Parallel()
	now := wording.Time(time.Now())
	args := []string{"due", now, "until", now, "seen", now, "launch", "12/ship", "behind", "the launch 12/ship"}
	for _, name := range []string{"by", "note", "limit", "bot", "person", "blockers", "cycle", "trigger", "rival", "label", "text", "repository", "served", "budget", "used", "every", "error"} {
		args = append(args, name, "some")
	}
	for _, code := range append(codes[wording.WaitCode](t, "../model/waitcause", "Code"), wording.WaitOrder) {
		w := wording.NewWait(code, args...)
		checkPlain(t, string(code), string(waitWords(string(code), w.String())))
		_, words := waitVerdict(&ops.Foreseen{Why: ops.Answer(w.Answer), Wait: string(code), Short: w.Text})
		checkPlain(t, string(code), string(words.html()))
		answer := (&whyNot{call: &call{}, x: &ops.Explanation{Answer: ops.Answer(w.Answer), Wait: string(code), Short: w.Text, Next: w.More}}).plain()
		checkPlain(t, string(code), string(coded(answer.String())))
	}
}
