package main

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

// tenantFile describes a customer to triggerd: the feed, the offered actions, and the trigger that reports problems.
const tenantFile = `{"tenants": [{
  "id": ${id},
  "name": ${name},
  "bots": [
    {"name": "app", "url": ${feed_url}, "secret": {"env": "SECRET"}},
    {"name": "create-card", "title": "Create a card", "for_members": true,
     "url": ${actions_url}, "secret": {"env": "SECRET"},
     "inputs": [
       {"name": "title", "title": "Title"},
       {"name": "board", "title": "Board", "type": "board"},
       {"name": "list", "title": "List", "type": "column"}
     ]},
    {"name": "archive-card", "title": "Archive the card", "for_members": true,
     "url": ${actions_url}, "secret": {"env": "SECRET"}}
  ],
  "triggers": [
    {"name": "sync", "feed": true, "compact": true, "bot": "app"},
    {"name": "problems", "title": "Report problems", "bot": "app",
     "on": {"kinds": ["triggerd.problem_opened", "triggerd.problem_cleared"]},
     "when": "event.problem.by_member"}
  ]
}]}`

var errBadSignature = errors.New("the launch has no valid signature")

// object is the JSON body of a request to triggerd.
type object map[string]any

// openAutomations leads a user to the team's triggers. A team costs triggerd nothing before its first click.
func (a *app) openAutomations(w http.ResponseWriter, r *http.Request) error {
	u, err := a.userOf(r)
	if err != nil {
		return err
	}
	if err := a.provisionOnce(r.Context(), u.team); err != nil {
		return err
	}
	response, err := a.post(r.Context(), "/v1/tokens", object{
		"name": u.id, "tenant": u.team, "role": "member", "invitation": true, "ttl": "5m", "session_ttl": "1h",
	})
	if err != nil {
		return err
	}
	var invitation struct {
		Link string `json:"link"`
	}
	if err := json.Unmarshal(response, &invitation); err != nil {
		return err
	}
	http.Redirect(w, r, invitation.Link, http.StatusFound)
	return nil
}

// provisionOnce creates the team's tenant, and imports its boards and cards. After a failure, the next click repeats both steps.
func (a *app) provisionOnce(ctx context.Context, team string) error {
	var name string
	var hasAutomations bool
	err := a.db.QueryRow(ctx, "select name, has_automations from team where id = $1", team).Scan(&name, &hasAutomations)
	if err != nil || hasAutomations {
		return err
	}
	values := map[string]string{"id": team, "name": name, "feed_url": a.url + "/feed/" + team, "actions_url": a.url + "/actions/" + team}
	file := os.Expand(tenantFile, func(key string) string { return strconv.Quote(values[key]) })
	secret := object{"env": "SECRET", "text": a.secretOf(team)}
	if _, err := a.post(ctx, "/v1/apply", object{"file": file, "secrets": []object{secret}}); err != nil {
		return err
	}
	// Of two simultaneous clicks, only one updates the row, and imports.
	_, err = a.db.Exec(ctx, `
		with first as (update team set has_automations = true where id = $1 and not has_automations returning id)
		select triggerd.import(id) from first`, team)
	return err
}

// post sends a request to triggerd's API, and returns the response's body.
func (a *app) post(ctx context.Context, path string, body object) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, a.triggerdURL+path, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+a.triggerdToken)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	text, err = io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		return nil, fmt.Errorf("post %s to triggerd: %s: %s", path, response.Status, text)
	}
	return text, err
}

// secretOf derives a tenant's secret from the master secret.
func (a *app) secretOf(team string) string {
	mac := hmac.New(sha256.New, []byte(a.masterSecret))
	mac.Write([]byte(team))
	return "whsec_" + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// verifiedBody returns the body of a launch that has the signature of the team in the path.
func (a *app) verifiedBody(r *http.Request) ([]byte, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	webhook, err := standardwebhooks.NewWebhook(a.secretOf(r.PathValue("team")))
	if err != nil {
		return nil, err
	}
	if err := webhook.Verify(body, r.Header); err != nil {
		return nil, fmt.Errorf("%w: %w", errBadSignature, err)
	}
	return body, nil
}
