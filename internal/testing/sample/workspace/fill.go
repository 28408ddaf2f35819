package workspace

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
)

// The sample's tenant and board.
const (
	Tenant = "octo-org"
	Board  = "hello-world"
)

const (
	hookSecret = "sample-sample-sample"
)

// triggers describes the workspace. %s is where the bots are.
const triggers = `
tenants:
  - id: octo-org
    boards:
      - {name: hello-world, columns: [{id: backlog, name: Backlog}, {id: ready, name: Ready}, {id: doing, name: In progress}, {id: review, name: In review}, {id: done, name: Done, terminal: true}]}
    hooks:
      - {name: github, provider: github, board: hello-world, link_pull_requests: true, columns: {open: backlog, closed: done}, secret: {env: HOOK}}
    bots:
      - {name: triage, url: "%[1]s/triage", reports: true, secret: {env: BOT}}
      - {name: implementer, url: "%[1]s/implementer", reports: true, max_running: 4, secret: {env: BOT}}
      - {name: reviewer, url: "%[1]s/reviewer", reports: true, secret: {env: BOT}}
      - {name: docs-writer, url: "%[1]s/docs-writer", secret: {env: BOT}}
      - {name: deployer, url: "%[1]s/deployer", replay: unsafe, secret: {env: BOT}}
      - {name: release-notes, url: "%[1]s/triage", reports: true, secret: {env: BOT}}
      - {name: planner, kind: pull}
    subscriptions:
      - {name: triage-new, on: {board: hello-world, kinds: [card.created]}, bot: triage, outsiders: allow}
      - name: implement
        on: {board: hello-world}
        if: {columns: [ready], labels_all: [ship-it], labels_none: [wip]}
        bot: implementer
        consume: [ship-it]
        wait_for_blockers: true
        then:
          started: {move: doing}
          succeeded: {move: review, comment: "Ready for review: ${run.url}"}
          failed: {move: backlog, add_labels: [agent-failed]}
      - {name: plan, on: {board: hello-world}, if: {columns: [ready], labels_all: [plan]}, bot: planner, consume: [plan]}
      - {name: review, on: {board: hello-world, to: review}, bot: reviewer}
      - {name: preview, on: {board: hello-world}, if: {columns: [review], labels_all: [preview]}, bot: deployer, consume: [preview]}
      - {name: write-docs, on: {board: hello-world, kinds: [card.labeled]}, if: {labels_all: [docs]}, bot: docs-writer}
      - {name: release-notes, on: {board: hello-world, from: review, to: done}, bot: release-notes}
      - {name: digest, on: {schedule: "0 7 * * 1-5", zone: Europe/Berlin}, bot: planner}
`

// issue is an issue on GitHub, and what people do with its card: steps of "+label" and columns.
type issue struct {
	number int
	title  string
	labels string
	who    string
	steps  string
}

var issues = []issue{
	{1, "Greeting is empty without a name", "bug", "maintainer", "ready doing review done"},
	{7, "Greet without a trailing space", "bug", "monalisa", "review PAUSE done"},
	{8, "Say which languages are spoken", "enhancement", "maintainer", "review done"},
	{9, "Move the tests to the new runner image", "maintenance", "octocat", "review done"},
	{12, "Greeting ignores the Accept-Language header", "bug", "maintainer", "+ship-it ready"},
	{14, "Describe the greeting file", "", "octocat", "ready +docs"},
	{16, "Try the new greeting on a preview server", "", "octocat", "review +preview"},
	{18, "Good morning uses the server’s time zone", "bug", "maintainer", "+ship-it ready"},
	{19, "Flaky test: greets 100 people at once", "bug wip", "octocat", "doing"},
	{21, "README badge shows the wrong branch", "", "monalisa", "review"},
	{23, "Let the command line take a name", "enhancement", "monalisa", "ready"},
	{27, "Say hello in Spanish and Portuguese", "enhancement", "maintainer", "+ship-it ready"},
	{29, "Add a dark theme to the demo page", "enhancement", "octocat", ""},
	{31, "Explain how to run it behind a proxy", "", "octocat", "ready +docs"},
	{33, "Answer 400 when a name is too long", "bug", "octocat", "+ship-it ready"},
	{35, "Cache translations between requests", "performance", "octocat", "+ship-it"},
	{37, "Show the version in the footer", "good-first-issue", "monalisa", ""},
	{38, "Drop support for Node 18", "maintenance", "octocat", ""},
	{40, "Names with accents are cut in half", "bug", "monalisa", ""},
	{41, "Say good evening after 18:00", "enhancement", "maintainer", ""},
}

// texts are those of some issues.
var texts = map[int]string{
	12: "With `Accept-Language: es` the server still says “Hello”. The header is read, but the default wins. It worked in 2.3.\n\nTo see it: `curl -H 'Accept-Language: es' localhost:8080/greet`",
	23: "`greet Mona` should say “Hello, Mona”. Without a name it stays as it is.",
	27: "Two more languages, with a test each.",
	31: "Say which headers the proxy has to pass on, with an example for nginx.",
}

// Fill makes the workspace and its history. bots is the URL of Bots.
func Fill(ctx context.Context, server, token, bots string) error {
	admin, err := client.New(client.Params{URL: server, Token: token})
	if err != nil {
		return err
	}
	err = admin.Post(ctx, client.Path("apply"), api.ApplyBody{
		File: fmt.Sprintf(triggers, bots), Secrets: []api.ApplySecret{{Env: "HOOK", Text: hookSecret}, {Env: "BOT", Text: secret}},
	}, nil)
	if err != nil {
		return fmt.Errorf("apply: %w", err)
	}
	people := make(map[string]*client.Client)
	for _, name := range []string{"maintainer", "octocat", "monalisa"} {
		var made api.MadeToken
		if err := admin.Create(ctx, client.Path("tokens"), api.NewTokenBody{Name: name, Role: "editor", Tenant: Tenant}, &made); err != nil {
			return err
		}
		if people[name], err = client.New(client.Params{URL: server, Token: made.Text}); err != nil {
			return err
		}
	}
	for _, i := range issues {
		if err := i.open(ctx, server); err != nil {
			return err
		}
		for step := range strings.FieldsSeq(i.steps) {
			if err := i.step(ctx, people[i.who], step); err != nil {
				return fmt.Errorf("card %d, %s: %w", i.number, step, err)
			}
		}
	}
	return nil
}

func (i *issue) step(ctx context.Context, who *client.Client, step string) error {
	card := []string{"tenants", Tenant, "cards", fmt.Sprintf("acme/greeter#%d", i.number)}
	switch label, labels := strings.CutPrefix(step, "+"); {
	case step == "PAUSE":
		return who.Post(ctx, client.Path("tenants", Tenant, "subscriptions", "release-notes", "pause"), api.NoteBody{Note: "the release is postponed"}, nil)
	case labels:
		return who.Post(ctx, client.Path(append(card, "labels")...), api.NamesBody{Add: []api.NameText{api.NameText(label)}}, nil)
	}
	return who.Post(ctx, client.Path(append(card, "move")...), api.MoveBody{Column: step}, nil)
}

// open delivers the webhook of the new issue, as GitHub does.
func (i *issue) open(ctx context.Context, server string) error {
	payloads, err := githubsync.Payloads()
	if err != nil {
		return err
	}
	var delivery map[string]any
	for _, p := range payloads {
		if p.Name == "issues.opened" {
			if err := json.Unmarshal(p.Body, &delivery); err != nil {
				return err
			}
		}
	}
	login := func(who string) map[string]any { return map[string]any{"login": who, "id": len(who), "type": "User"} }
	var labels []any
	for l := range strings.FieldsSeq(i.labels) {
		labels = append(labels, map[string]any{"name": l, "id": len(labels) + 1})
	}
	of := delivery["issue"].(map[string]any)
	of["number"] = i.number
	of["node_id"] = fmt.Sprintf("I_greeter%d", i.number)
	of["title"] = i.title
	of["body"] = texts[i.number]
	of["labels"] = labels
	of["user"] = login(i.who)
	of["assignees"] = []any{login(i.who)}
	delivery["sender"] = login(i.who)
	body, err := json.Marshal(delivery)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, server+"/v1/tenants/"+Tenant+"/hooks/github", bytes.NewReader(body))
	if err != nil {
		return err
	}
	mac := hmac.New(sha256.New, []byte(hookSecret))
	_, _ = mac.Write(body)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("X-Github-Event", "issues")
	req.Header.Set("X-Github-Delivery", uuid.NewString())
	req.Header.Set("X-Hub-Signature-256", "sha256="+hex.EncodeToString(mac.Sum(nil)))
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("the delivery of issue %d: %s", i.number, resp.Status)
	}
	return nil
}
