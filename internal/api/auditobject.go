package api

import (
	"context"
	"encoding/json"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// AuditObject is what a call was about, although it has changed nothing.
type AuditObject struct {
	Kind string `json:"kind"`
	Name string `json:"name,omitempty" doc:"absent if the call was to create the object, and its body was invalid"`
}

// noteNewName records the name of the object that the call creates, in case the call fails.
func noteNewName(ctx context.Context, name string) {
	if e, ok := ctx.Value(entryKey{}).(*trigger.AuditEntry); ok {
		e.NewName = redact.Secrets(name)
	}
}

// objectKinds has the kind of the objects in each of the API's collections.
var objectKinds = map[string]string{
	"tenants": "tenant", "tokens": "token", "boards": "board", "bots": "bot", "cards": "card", "effects": "effect",
	"hooks": "hook", "projections": "projection", "subscriptions": "subscription",
}

// objectOf returns what the path of an entry without changes names; nil if it names nothing.
func objectOf(e *trigger.AuditEntry) *AuditObject {
	if len(e.Changes) > 0 {
		return nil
	}
	segments := strings.Split(strings.TrimPrefix(e.Path, "/v1/"), "/")
	if len(segments) > 2 && segments[0] == "tenants" && objectKinds[segments[2]] != "" {
		segments = segments[2:]
	}
	object := &AuditObject{Kind: objectKinds[segments[0]], Name: e.NewName}
	if object.Kind == "" {
		return nil
	}
	if len(segments) > 1 {
		object.Name, _ = url.PathUnescape(segments[1]) // a cut path may end within an escape
	}
	return object
}

// subjectsOf returns what the filter `object` finds an entry by. A pause also counts as its bot or its tenant.
func subjectsOf(e *trigger.AuditEntry) (subjects []trigger.Change) {
	if object := objectOf(e); object != nil {
		return []trigger.Change{{Kind: object.Kind, ID: object.Name}}
	}
	for _, c := range e.Changes {
		subjects = append(subjects, c)
		var pause Pause
		if c.Kind == "pause" && json.Unmarshal([]byte(c.After+c.Before), &pause) == nil { // it has one of them
			c.Kind = pause.Scope
			subjects = append(subjects, c)
		}
	}
	return subjects
}
