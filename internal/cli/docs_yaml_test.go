package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// readersTenant is what a reader has after the tutorials, and what the examples may refer to.
const readersTenant = `tenants:
  - id: home
    boards:
      - {name: work, columns: [{id: todo}, {id: ready}, {id: doing}, {id: done, terminal: true}, {id: dropped, terminal: true}]}
      - {name: hello, columns: [{id: backlog}, {id: ready}, {id: in-progress}, {id: review}, {id: done, terminal: true}]}
    bots: [{name: agent, kind: pull}]
`

// readersConnection is the connection that `triggerd init` has created for the board hello.
const readersConnection = `connections:
  - name: gitea-hello
    provider: gitea
    repositories: [https://git.example.com/octo/hello]
    board: hello
    columns: {open: backlog, closed: done}
    comments: true
    blockers: true
    link_pull_requests: true
    secret: {env: GITEA_WEBHOOK_SECRET}
    token: {env: GITEA_TOKEN}
`

// readersPayloads is a connection that gives the events of the board work their payloads.
const readersPayloads = `connections:
  - name: jira-eng
    provider: jira
    server: https://acme.atlassian.net
    repositories: [ENG]
    board: work
    columns: {open: todo, closed: done}
    payload: true
    secret: {env: JIRA_WEBHOOK_SECRET}
`

// readersPulls gives pull requests cards on the board work, and their events payloads.
const readersPulls = `connections:
  - name: github-work
    provider: github
    repositories: [octo/work]
    board: work
    columns: {open: todo, closed: done}
    comments: true
    pull_requests: true
    payload: true
    writes: {close_pull_requests: on}
    secret: {env: GITHUB_WEBHOOK_SECRET}
    token: {env: GITHUB_TOKEN}
`

type exampleStore struct {
	*boardmem.Store
	sealer trigger.Sealer
}

// applyExample applies a triggers.yaml, and returns the triggers that it stored. It must cause no error, and no warning
// but those that the manual announces: for reading a payload, and for the local card of the nightly chore.
func applyExample(t *testing.T, store exampleStore, text string) (triggers []*trigger.Subscription) {
	t.Helper()
	file, err := apply.Parse("triggers.yaml", []byte(text))
	require.NoError(t, err, text)
	const secret = "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz"
	result, err := apply.Apply(t.Context(), file, apply.Params{
		Store: store.Store, Clock: store.Store, Sealer: store.sealer,
		Getenv:   func(string) (string, bool) { return secret, true },
		ReadFile: func(string) ([]byte, error) { return []byte(secret), nil },
	})
	require.NoError(t, err, text)
	for _, change := range result.Changes {
		stored, ok := change.After.(*trigger.Subscription)
		if ok {
			triggers = append(triggers, stored)
		}
		switch {
		case ok && stored.PayloadField() != "":
			require.Len(t, change.Warnings, 1, text)
			require.Contains(t, fmt.Sprint(change.Warnings[0]), "An event that polling found", text)
		case ok && stored.Name() == "nightly":
			require.Len(t, change.Warnings, 1, text)
			require.Contains(t, fmt.Sprint(change.Warnings[0]), "the card stays local", text)
		default:
			require.Empty(t, change.Warnings, text)
		}
	}
	return triggers
}

// Every YAML block of every page is valid. A page's triggers files are applied in order to the reader's tenant.
func TestDocsYAML(t *testing.T) {
	t.Parallel()
	checked := 0
	for _, page := range manual.Pages(t) {
		blocks := slices.DeleteFunc(page.Blocks, func(block manual.Block) bool {
			language := strings.ToLower(block.Language)
			return language != "yaml" && language != "yml"
		})
		if len(blocks) == 0 {
			continue
		}
		checked += len(blocks)
		t.Run(page.Path, func(t *testing.T) {
			t.Parallel()
			store := exampleStore{boardmem.New(), clitest.NewSealer(t)}
			applyExample(t, store, readersTenant)
			applyExample(t, store, readersConnection)
			if page.Path == "docs/trackers.md" {
				applyExample(t, store, readersPayloads)
			}
			if page.Path == "docs/pull-request-rules.md" || page.Path == switchPage {
				applyExample(t, store, readersPulls)
			}
			if page.Path == "docs/automations.md" { // it asks for its board and its connection first
				connection := slices.IndexFunc(blocks, func(block manual.Block) bool { return strings.HasPrefix(block.Text, "connections:") })
				require.Positive(t, connection)
				applyExample(t, store, blocks[0].Text)
				applyExample(t, store, blocks[connection].Text)
			}
			var triggers []*trigger.Subscription
			for _, block := range blocks {
				var keys map[string]yaml.Node
				require.NoError(t, yaml.Unmarshal([]byte(block.Text), &keys), block.Text)
				switch {
				case path.Dir(block.Title) == ".github/workflows":
					checkWorkflow(t, store, triggers, block.Text)
				case block.Title == "alertmanager.yml": // TestSoakAlertmanager runs it
				case block.Title == ".git/triggerd.yaml":
					checkRunnerFile(t, block.Text)
				case block.Title == "draft.yaml":
					checkDraft(t, store, block.Text)
				case keys["spec"].Kind == yaml.MappingNode:
					checkPod(t, block.Text)
				default:
					triggers = applyExample(t, store, block.Text)
				}
			}
		})
	}
	require.Greater(t, checked, 25)
}

func checkRunnerFile(t *testing.T, text string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "triggerd.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	c, _ := parse(t, []string{"bots", "run", "--config", file})
	require.NoError(t, c.Bots.Run.CheckSandboxFlags())
	require.NoError(t, c.Bots.Run.CheckWorktreeFlags())
}

// checkDraft checks one trigger, as `triggers dry-run -f` reads it.
func checkDraft(t *testing.T, store exampleStore, text string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "draft.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	body, err := resource.SubscriptionResource.BodyOf(file)
	require.NoError(t, err)
	draft, err := json.Marshal(body)
	require.NoError(t, err)
	applyExample(t, store, `{"tenants": [{"id": "home", "subscriptions": [`+string(draft)+`]}]}`)
}

// checkWorkflow checks that a GitHub workflow declares exactly the inputs that the preceding trigger sends, and
// has the launch's id in the name of its runs.
func checkWorkflow(t *testing.T, store exampleStore, triggers []*trigger.Subscription, text string) {
	t.Helper()
	var workflow struct {
		RunName string `yaml:"run-name"`
		On      struct {
			Dispatch struct{ Inputs map[string]yaml.Node } `yaml:"workflow_dispatch"`
		}
		Jobs map[string]yaml.Node
	}
	require.NoError(t, yaml.Unmarshal([]byte(text), &workflow))
	require.NotEmpty(t, workflow.Jobs)
	require.Len(t, triggers, 1)
	bot, err := store.Bots().Get(t.Context(), triggers[0].TenantID, triggers[0].BotID)
	require.NoError(t, err)
	sent := append(slices.Collect(maps.Keys(triggers[0].Args)), bot.GitHub.IDInput)
	require.ElementsMatch(t, sent, slices.Collect(maps.Keys(workflow.On.Dispatch.Inputs)))
	require.Contains(t, workflow.RunName, "inputs."+bot.GitHub.IDInput)
	for _, used := range regexp.MustCompile(`inputs\.(\w+)`).FindAllStringSubmatch(text, -1) {
		require.Contains(t, sent, used[1])
	}
}

// checkPod checks the arguments and variables of the containers in a Kubernetes pod.
func checkPod(t *testing.T, text string) {
	t.Helper()
	var pod struct {
		Spec struct {
			Containers []struct {
				Args []string
				Env  []struct{ Name string }
			}
		}
	}
	require.NoError(t, yaml.Unmarshal([]byte(text), &pod))
	require.NotEmpty(t, pod.Spec.Containers)
	parser, err := newParser(&cli{}, nil)
	require.NoError(t, err)
	for _, container := range pod.Spec.Containers {
		require.NoError(t, parseCall(parser, container.Args))
		for _, variable := range container.Env {
			require.NoError(t, checkEnvironment(parser.Model, []string{variable.Name + "=x"}))
		}
	}
}
