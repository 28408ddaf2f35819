package web

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// auditLog is a page of an audit log.
type auditLog struct {
	Filter  form
	Changes []changeRow
	// Older is the address of the next page.
	Older string
}

// auditLog reads the page that the request's query selects.
func (c *call) auditLog() (auditLog, error) {
	asked := c.URL.Query()
	log := auditLog{Filter: form{Values: asked, Errors: map[string]string{}}}
	// The form for invitations has an input named person.
	query := url.Values{"limit": {"50"}, "steps": {"false"}, "person": {asked.Get("who")}}
	for _, name := range []string{"object", "since", "until", "after"} {
		query.Set(name, asked.Get(name))
	}
	path := c.path("audit")
	if asked.Get("log") == "fleet" {
		path = client.Path("audit")
	}
	var entries api.Page[api.AuditEntry]
	_, err := c.api.Get(c.Context(), path, query, &entries)
	if rejected, ok := errors.AsType[*client.Error](err); ok && rejected.Status == http.StatusUnprocessableEntity {
		for _, f := range rejected.Fields {
			input, ok := auditInputs[f.Field]
			if !ok {
				return log, err
			}
			log.Filter.Errors[input] = f.Message
		}
		return log, nil
	}
	for i := range entries.Items {
		log.Changes = append(log.Changes, changeOf(&entries.Items[i]))
	}
	if entries.Next != "" {
		older := maps.Clone(asked)
		older.Set("after", entries.Next)
		log.Older = c.to("settings") + "?" + older.Encode() + "#audit"
	}
	return log, err
}

// auditInputs has the form's input for each parameter of the API.
var auditInputs = map[string]string{"query.person": "who", "query.object": "object", "query.since": "since", "query.until": "until"}

// changeRow is an entry of the audit log in the words of the pages.
type changeRow struct {
	At             time.Time
	Who, What, End string
	// Of names what was changed: the first three, and the number of the others.
	Of []string
}

// auditNamesMax is how many changed objects a row names.
const auditNamesMax = 3

var pageWords = strings.NewReplacer(
	"run-bulk-fleet", "fleet-wide", "prepare-bulk", "prepare", "run-bulk", "bulk", "stop-bulk", "stop",
	"-", " ", "subscription", "trigger", "effect", "launch", "hook", "connection")

func changeOf(e *api.AuditEntry) changeRow {
	row := changeRow{At: e.At, Who: e.TokenName, What: pageWords.Replace(e.Operation), End: string(e.Outcome)}
	for _, c := range e.Changes[:min(auditNamesMax, len(e.Changes))] {
		name := c.Name
		if c.Kind == "pause" && c.ID == "fleet" && e.TenantID == "" { // the operation has that word
			name = ""
		}
		if c.Kind == "effect" && name == c.ID { // the launch has no card
			name = trigger.ShortID(c.ID)
		}
		if text := strings.TrimSpace(name + detailsOf(&c)); text != "" {
			row.Of = append(row.Of, text)
		}
	}
	if e.Object != nil && e.Object.Name != "" {
		row.Of = append(row.Of, e.Object.Name)
	}
	if more := len(e.Changes) - auditNamesMax; more > 0 {
		row.Of = append(row.Of, fmt.Sprintf("and %d more", more))
	}
	return row
}
