package web

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// cardOfBody lets a request name its card, as the example does.
const cardOfBody = `${has(data.card) ? data.card : ""}`

// webhookNew asks for a connection that turns another system's requests into custom events.
func (p *Pages) webhookNew(c *call) (*page, error) {
	if !c.canEdit() {
		return readOnly(), nil
	}
	return &page{Template: "new-webhook", Title: "Receive custom events", Main: "page narrow", Data: c.URL.Query().Get("kind")}, nil
}

func (p *Pages) webhookCreate(c *call) (string, error) {
	var hook api.Hook
	hook.Name = typedName(c.PostForm.Get("name"))
	hook.Provider = trigger.ProviderWebhook
	hook.Auth = trigger.HookAuth(c.PostForm.Get("auth"))
	hook.Event = trigger.HookEvent{Kind: strings.TrimSpace(c.PostForm.Get("event.kind")), Card: cardOfBody}
	err := c.api.Create(c.Context(), c.path("hooks"), hook, &hook)
	if err == nil {
		c.answer, err = p.hookPage(c, &connectedHook{Hook: hook, Secret: hook.Secret, Address: p.server(c) + hook.Path})
	}
	return "", err
}

// Example returns shell commands that send an event; "" if the authentication needs a library.
func (h *connectedHook) Example() string {
	var header string
	switch h.Auth {
	case trigger.AuthBearer:
		header = cmp.Or(h.AuthHeader, "Authorization") + ": Bearer $SECRET"
	case trigger.AuthHMAC:
		header = cmp.Or(h.AuthHeader, "X-Hub-Signature-256") + `: sha256=$(printf %s "$BODY" | openssl dgst -sha256 -hmac "$SECRET" | sed 's/.* //')`
	default:
		return ""
	}
	// The time makes each body a new event.
	const example = `SECRET='%s'
BODY='{"message": "Hello", "time": '$(date +%%s)'}'
curl '%s' \
  -H "%s" \
  -H 'Content-Type: application/json' -d "$BODY"`
	return fmt.Sprintf(example, cmp.Or(h.Secret, "the secret"), strings.ReplaceAll(h.Address, "'", "%27"), header)
}

// FixedKind returns the kind of the connection's events; "" if that depends on the request.
func (h *connectedHook) FixedKind() string {
	if strings.Contains(h.Event.Kind, "${") {
		return ""
	}
	return h.Event.Kind
}

// ReadsCard reports whether the field card of a request's body names the event's card.
func (h *connectedHook) ReadsCard() bool { return h.Event.Card == cardOfBody }
