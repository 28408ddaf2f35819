package application

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// stage is a world with the declared board tasks, whose label completed is terminal. It sends changes as JSON.
type stage struct {
	*world
	versions map[string]int
	// seen is how many of the agent's launches launched has returned.
	seen int
}

func onStage(t *testing.T, test func(t *testing.T, s *stage)) {
	t.Helper()
	virtual(t, "  []\n", func(t *testing.T, w *world) {
		w.call("POST board-changes", `{"board": "tasks", "version": 1, "time_zone": "Pacific/Auckland",
			"columns": [{"id": "todo"}, {"id": "doing"}, {"id": "done", "terminal": true}],
			"labels": [{"id": "urgent"}, {"id": "blocked"}, {"id": "waiting"}, {"id": "stale"}, {"id": "completed", "terminal": true}]}`)
		test(t, &stage{world: w, versions: make(map[string]int)})
	})
}

// triggerFile returns a file with triggers, each of which is one line of YAML.
func triggerFile(triggers ...string) string {
	return "triggers:\n  - " + strings.Join(triggers, "\n  - ") + "\n"
}

// save applies triggers, which must get no warning, and returns the response.
func (s *stage) save(triggers ...string) string {
	s.t.Helper()
	response := s.apply(triggerFile(triggers...))
	require.NotContains(s.t, response, "warnings")
	time.Sleep(moment)
	return response
}

// changeAs sends an actor's change of a card, and waits for its consequences.
func (s *stage) changeAs(actor, key, fields string) {
	s.t.Helper()
	s.versions[key]++
	s.call("POST card-changes", fmt.Sprintf(`{"key": %q, "version": %d, "actor": %q, %s}`, key, s.versions[key], actor, fields))
	time.Sleep(moment)
}

func (s *stage) change(key, fields string) {
	s.t.Helper()
	s.changeAs("ann", key, fields)
}

// create creates a card in todo. fields is empty, or begins with a comma.
func (s *stage) create(key, fields string) {
	s.t.Helper()
	s.change(key, `"create": {"board": "tasks", "column": "todo"`+fields+`}`)
}

// launched lets time pass, and returns "trigger key" for each further attempt to launch the agent, followed by args.text.
func (s *stage) launched(after time.Duration) (lines []string) {
	s.t.Helper()
	time.Sleep(after)
	all := s.agentLaunches()
	for _, body := range all[s.seen:] {
		launch := decode[struct {
			Subscription struct{ Name string }
			Card         struct{ Key string }
			Args         struct{ Text string }
		}](s.t, body)
		lines = append(lines, strings.Join(strings.Fields(launch.Subscription.Name+" "+launch.Card.Key+" "+launch.Args.Text), " "))
	}
	s.seen = len(all)
	return lines
}

func (s *stage) labelsOf(key string) []string {
	s.t.Helper()
	card, err := tracker.CardGet(s.t.Context(), s.store, tenant, tracker.KeyedCardID(key))
	require.NoError(s.t, err)
	return card.Labels
}

func TestACardWithoutADueDateIsNotLate(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		s.create("undated", "")
		s.create("late", `, "due": "1999-12-01"`)
		s.create("early", `, "due": "2001-01-01"`)
		s.save(`{name: late, on: {board: tasks, schedule: "0 * * * *"}, when: 'card.due < date(event.at, "%F")', bot: agent}`)
		require.Equal(t, []string{"late late"}, s.launched(time.Hour))
	})
}

func TestDatesAreInTheTriggersZone(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		const args = `args: {text: '${date(event.at, "%F")} ${event.at.getHours()}'}, bot: agent}`
		// Virtual time begins at 2000-01-01 00:00 in UTC.
		s.save(`{name: daily, on: {schedule: "0 20 * * *", zone: America/New_York}, `+args,
			`{name: of-board, on: {board: tasks, kinds: [card.created]}, `+args,
			`{name: named, on: {board: tasks, kinds: [card.created], zone: Pacific/Honolulu}, `+args)
		s.create("a", "")
		require.ElementsMatch(t, []string{"of-board a 2000-01-01 13", "named a 1999-12-31 14", "daily 1999-12-31 20"}, s.launched(time.Hour))
	})
}

func TestAnAssignmentFiresOnlyForTheNamedPerson(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		s.save(`{name: mona, on: {kinds: [card.assigned]}, if: {assignees: [Mona]}, bot: agent}`,
			`{name: helper, on: {kinds: [card.assigned]}, if: {assignees: [mona]}, when: '"cy" in event.added', bot: agent}`)
		s.create("a", "")
		s.change("a", `"assign": ["mona"]`)
		require.Equal(t, []string{"mona a"}, s.launched(0))
		s.change("a", `"assign": ["bo"]`)
		require.Empty(t, s.launched(0))
		s.change("a", `"assign": ["cy"], "add_labels": ["urgent"]`)
		require.Equal(t, []string{"helper a"}, s.launched(0))
	})
}

func TestARemovalFiresOnlyForTheNamedLabel(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		s.save(`{name: unblocked, on: {kinds: [card.unlabeled]}, if: {labels_none: [blocked]}, bot: agent}`,
			`{name: calm, on: {kinds: [card.unlabeled]}, if: {labels_none: [blocked]}, when: '"urgent" in event.removed', bot: agent}`)
		s.create("a", `, "labels": ["blocked", "urgent", "waiting"]`)
		s.change("a", `"remove_labels": ["blocked"], "add_labels": ["stale"]`)
		require.Equal(t, []string{"unblocked a"}, s.launched(0))
		s.change("a", `"remove_labels": ["waiting"]`)
		require.Empty(t, s.launched(0))
		require.Contains(t, s.call("POST subscriptions/unblocked/dry-run?last=1", ""), "blocked was not removed by this event")
		s.change("a", `"remove_labels": ["urgent"]`)
		require.Equal(t, []string{"calm a"}, s.launched(0))
	})
}

func TestOnlyAPersonsCommentFiresByDefault(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		s.save(`{name: ask, on: {board: tasks, to: doing}, do: {add_labels: [waiting], comment: "/ask Which version?"}}`,
			`{name: answered, on: {board: tasks, kinds: [card.commented]}, do: {remove_labels: [waiting]}}`,
			`{name: by-rules, on: {board: tasks, kinds: [card.commented]}, when: 'actor.kind != "human"', bot: agent}`,
			`{name: command, on: {board: tasks, command: ask}, bot: agent}`)
		s.create("a", "")
		s.change("a", `"move": "doing"`)
		require.ElementsMatch(t, []string{"by-rules a", "command a"}, s.launched(time.Minute))
		require.Equal(t, []string{"waiting"}, s.labelsOf("a"))
		s.change("a", `"comment": "The latest."`)
		require.Empty(t, s.launched(time.Minute))
		require.Empty(t, s.labelsOf("a"))
	})
}

// post sends a body to a hook with auth bearer or hmac, and returns the response's status.
func (s *stage) post(hook, body string) string {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.url+"/v1/tenants/"+tenant+"/hooks/"+hook, strings.NewReader(body))
	require.NoError(s.t, err)
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(body))
	request.Header.Set("Authorization", secret)
	request.Header.Set("X-Hub-Signature-256", hex.EncodeToString(mac.Sum(nil)))
	response, err := s.client.Do(request)
	require.NoError(s.t, err)
	defer func() { _ = response.Body.Close() }()
	read, err := io.ReadAll(response.Body)
	require.NoError(s.t, err)
	require.Equal(s.t, http.StatusOK, response.StatusCode, string(read))
	return decode[struct{ Status string }](s.t, string(read)).Status
}

func TestE7_EqualContentIsARepeatForTenMinutes(t *testing.T) {
	const job = `{"job": "backup", "host": "db1"}`
	for name, c := range map[string]struct {
		hook, body string
		hasID      bool
	}{
		"bearer":     {hook: `auth: bearer, event: {kind: job.failed}`, body: job},
		"hmac":       {hook: `auth: hmac, event: {kind: job.failed}`, body: job},
		"each":       {hook: `auth: bearer, event: {each: data.all, kind: job.failed}`, body: `{"all": [` + job + `]}`},
		"with links": {hook: `auth: bearer, event: {kind: job.failed, card: "job:${data.job}"}`, body: job},
		"with an id": {hook: `auth: hmac, event: {kind: job.failed, id: "${data.job}"}`, body: job, hasID: true},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(t *testing.T, s *stage) {
				s.apply(`hooks: [{name: jobs, provider: webhook, secret: {env: SECRET}, ` + c.hook + "}]\n" +
					triggerFile(`{name: page, on: {kinds: [job.failed]}, bot: agent}`))
				time.Sleep(7 * time.Minute) // the repeats cross the tens of minutes
				fired := 0
				for i, step := range []struct {
					after time.Duration
					isNew bool
				}{
					{0, true},
					{0, false},
					{9 * time.Minute, false},
					{2 * time.Minute, true},
					{time.Second, false},
					{9 * time.Minute, false},
					{time.Minute, true},
					{time.Hour, true},
					{5 * time.Minute, false},
				} {
					time.Sleep(step.after)
					want := "duplicate"
					if i == 0 || (step.isNew && !c.hasID) {
						want = "accepted"
						fired++
					}
					require.Equal(t, want, s.post("jobs", c.body), "request %d", i+1)
				}
				require.Len(t, s.launched(time.Minute), fired)
			})
		})
	}
}

// refusal applies a file that must be rejected, and returns the response.
func (s *stage) refusal(file string) string {
	s.t.Helper()
	status, text := s.request("POST /v1/apply", asJSON(s.t, api.ApplyBody{File: file}))
	require.Equal(s.t, http.StatusUnprocessableEntity, status, text)
	return text
}

func TestA6_ApplyRefusesToDoubleATrigger(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		const (
			deploy  = `{name: deploy, on: {board: tasks, to: done}, if: {labels_none: [blocked, stale]}, bot: agent}`
			renamed = `{name: deploy-prod, title: Deploy, on: {board: tasks, to: done}, if: {labels_none: [stale, blocked]}, bot: agent}`
		)
		s.save(deploy)
		for _, policy := range []string{"", "policy: other\n"} {
			refusal := s.refusal(policy + triggerFile(renamed))
			require.Contains(t, refusal, "the trigger deploy does the same")
			require.Contains(t, refusal, "triggerd triggers delete deploy")
			require.Contains(t, refusal, "To keep both, add deploy to this file")
		}
		s.create("a", "")
		s.change("a", `"move": "done"`)
		require.Equal(t, []string{"deploy a"}, s.launched(0))

		s.save(strings.Replace(renamed, "deploy-prod,", "other-args, args: {text: prod},", 1))
		s.save(deploy, strings.Replace(renamed, "deploy-prod", "both", 1))
		s.call("POST subscriptions/both/disable", "")
		s.apply("policy: mine\n" + triggerFile(deploy))
		s.apply("policy: mine\n" + triggerFile(renamed)) // its twins are disabled, or removed by the policy
	})
}

func TestSavingRejectsAScheduleThatAlwaysFails(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		s.apply(`
bots:
  - {name: by-url, url: "https://app.example/${args.job}", secret: {env: SECRET}}
  - {name: by-body, url: "https://app.example/", secret: {env: SECRET}, body: {job: "${args.job}", host: '${has(args.host) ? args.host : "db1"}'}}`)
		for fields, field := range map[string]string{
			`"do": {"create": {"board": "work", "title": "${card.title} ${actor.name}"}}`: "do.create.title",
			`"bot": "by-url"`: "args.job",
			`"bot": "by-body", "args": {"host": "db2"}`: "args.job",
		} {
			status, text := s.request("POST subscriptions", `{"name": "nightly", "on": {"schedule": "@daily"}, `+fields+`}`)
			require.Equal(t, http.StatusUnprocessableEntity, status, fields)
			require.Contains(t, text, field)
		}
		s.save(`{name: a, on: {schedule: "@daily"}, do: {create: {board: work, title: '${date(event.at, "%F")}'}}}`,
			`{name: b, on: {schedule: "@daily"}, bot: by-body, args: {job: backup}}`)
	})
}
